"""Renames the words of a project, in all its files alike. It imports nothing of Quorate.

Spellings of one stem stay related, since an adapter may call `label.action.lower()`: `Item`, `item`
and `item1` become `Bako`, `bako` and `bako1`.
"""

from __future__ import annotations

import ast
import itertools
import json
import re
import tomllib
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path
from random import Random

from .words import WORD, Use, Vocabulary

NEUTRAL = "neutral"
MISLEADING = "misleading"

_SUFFIXES = ".py", ".tla", ".cfg", ".toml"
_SUGGESTIVE = {
    Use.NUMBER: "max_size max_retries max_term size_limit upper_bound",
    Use.SET: "clients servers replicas workers procs peers",
    Use.VARIABLE: "network msgs old_messages inbox channels requests in_flight history up pc",
    Use.CLAIM: "type_ok type_invariant type_correct",
    Use.FIELD: "kind mtype tag to dst target src sender",
    Use.ACTION: "crash restart lose drop duplicate deliver timeout tick terminating",
    Use.PARAMETER: "node client replica pid receiver source msg",
    Use.STRING: "nil null nothing no_quorum no_value nobody undefined",
    Use.OTHER: "lossy duplicating info debug error exists fetchone mock test_data max_count",
}
_OF_OWN_KEYS = "parameters", "kinds", "actors", "flaws", "no_code", "derives"
_OF_FIXED_VALUES = "kinds", "kind", "expected", "tool", "engine", "replay"


def read_project(folder: Path) -> dict[Path, str]:
    """The sources directly in a folder."""
    paths = sorted(path for path in folder.iterdir() if path.suffix in _SUFFIXES)
    return {Path(path.name): path.read_text(encoding="utf-8") for path in paths}


def new_names(files: Mapping[Path, str], style: str, seed: int = 0) -> dict[str, str]:
    """A new word for each that the project has chosen. No new word occurs in it already."""
    vocabulary = Vocabulary(files)
    uses = vocabulary.uses
    spellings = defaultdict(list)
    for word in sorted(uses, key=lambda word: (uses[word], word)):
        spellings[_stem(word)].append(word)
    random = Random(seed)
    taken = {*spellings, *map(_stem, vocabulary.foreign)}
    neutral = _neutral_words(random)
    groups = random.sample(list(spellings.values()), len(spellings))
    names: dict[str, str] = {}
    for words in groups:
        if not vocabulary.foreign.isdisjoint(words):
            continue
        suggestive = _SUGGESTIVE[uses[words[0]]].split() if style == MISLEADING else []
        random.shuffle(suggestive)
        new = next(x for x in itertools.chain(suggestive, neutral) if _stem(x) not in taken)
        taken.add(_stem(new))
        for word in words:
            spelled = _spelled_like(word, new, words)
            while spelled in names.values():
                spelled += "_"
            names[word] = spelled
    return names


def _stem(word: str) -> str:
    return word.replace("_", "").lower().rstrip("0123456789")


def _neutral_words(random: Random) -> Iterator[str]:
    while True:
        yield "".join(map(random.choice, ("bfgkvz", "aeiou", "bfgkvz", "aiou")))


def _spelled_like(old: str, new: str, spellings: Collection[str]) -> str:
    """Give a word the case of another, its leading underscores and its number."""
    underscores, letters, number = re.fullmatch(r"(_*)(.*?)(\d*)", old).groups()
    if letters.isupper():
        new = new.upper()
    elif letters[0].isupper():
        new = new.title().replace("_", "")
    elif any(old == other.lower() and not other.isupper() for other in spellings if other != old):
        new = new.replace("_", "")
    return underscores + new + number


def renamed(files: Mapping[Path, str], names: Mapping[str, str]) -> dict[Path, str]:
    """The files with other words. Those in Python and TOML lose their comments and layout."""
    found = {}
    for path, text in files.items():
        if path.suffix == ".toml":
            found[path] = "\n".join(_entries(tomllib.loads(text), names, ""))
        else:
            rename = _in_python if path.suffix == ".py" else in_text
            found[path.with_stem(in_text(path.stem, names))] = rename(text, names)
    return found


def in_text(text: str, names: Mapping[str, str]) -> str:
    return WORD.sub(lambda word: names.get(word[0], word[0]), text)


def _in_python(text: str, names: Mapping[str, str]) -> str:
    tree = ast.parse(text)
    for node in ast.walk(tree):
        for field, value in ast.iter_fields(node):
            if isinstance(value, str):
                setattr(node, field, in_text(value, names))
            elif isinstance(value, list):
                value[:] = [in_text(x, names) if isinstance(x, str) else x for x in value]
    return ast.unparse(tree) + "\n"


def _entries(table: dict, names: Mapping[str, str], heading: str) -> Iterator[str]:
    for key, value in table.items():
        new_key = in_text(key, names) if heading in _OF_OWN_KEYS else key
        is_fixed = heading in _OF_FIXED_VALUES
        yield f"{json.dumps(new_key)} = {_in_toml(value, {} if is_fixed else names, key)}"


def _in_toml(value: object, names: Mapping[str, str], key: str) -> str:
    match value:
        case dict():
            return f"{{{', '.join(_entries(value, names, key))}}}"
        case list():
            return f"[{', '.join(_in_toml(item, names, key) for item in value)}]"
        case str() if key not in _OF_FIXED_VALUES and not value.startswith(("/", "-")):
            value = in_text(value, names)
    return json.dumps(value)
