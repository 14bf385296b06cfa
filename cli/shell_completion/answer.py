"""Completes the last word of a command line."""

from __future__ import annotations

import contextlib
import io
import re
import shlex
import sys
from collections.abc import Iterator

from . import known
from .known import CompletableParameter, Words

FILES = ":files"
"""Tells the shell to offer files."""
_NAMED = {
    "--instance": "instances",
    "--flaw": "flaws",
    "--property": "properties",
    "--set": "settings",
    "--against": "implementations",
    "--map": "logs",
}
"""Options that take a name of the model on the line, and the field of `ModelCompletions` for it."""
_PATH = re.compile("FILE|DIR|PATH|TRACE|LOG|FOLDER|TARGET|PROTOCOL|COMMAND")
_PLAIN = re.compile(r"[\w.@/=+-]+")
"""A word that needs no quotes in any shell. A manifest may have others, which are not offered."""


def answer(shell: str, line: str) -> None:
    """Print each completion and its description. Whatever fails, there are then none."""
    with contextlib.suppress(Exception):
        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
            found = completions(line)
        # Bash replaces only what follows the last `=`.
        cut = _split(line)[-1].rfind("=") + 1 if shell == "bash" else 0
        for word, about in found.items():
            about = " ".join("".join(filter(str.isprintable, about)).split())
            sys.stdout.write(f"{word if word == FILES else word[cut:]}\t{about}".rstrip() + "\n")


def completions(line: str) -> Words:
    """The words that the last one of the line may become, or else perhaps `FILES`."""
    _, *before, last = _split(line)
    if not before:
        return _matching(last, _options(last, known.parameters("")) or known.commands())
    name, *given = before if before[0] in known.commands() else ["", *before]
    parameters = known.parameters(name)
    head, equals, rest = last.partition("=")
    if head.startswith("--") and equals:
        found = _value(parameters, [*given, head], rest)
        return {one if one == FILES else f"{head}={one}": about for one, about in found.items()}
    return _value(parameters, given, last)


def _split(line: str) -> list[str]:
    """The words of an unfinished line. After a space, the last is empty."""
    for closing in ("", "'", '"'):
        with contextlib.suppress(ValueError):
            *words, last = shlex.split(f"{line}\0{closing}")
            return [*words, last[:-1]]
    return ["", ""]


def _options(last: str, parameters: list[CompletableParameter]) -> Words:
    wanted = parameters if last.startswith("-") else []
    return {name: one.about for one in wanted for name in one.names}


def _matching(last: str, words: Words) -> Words:
    return {one: words[one] for one in words if one.startswith(last) and _PLAIN.fullmatch(one)}


def _value(parameters: list[CompletableParameter], given: list[str], last: str) -> Words:
    *filled, (current, _) = _assigned(parameters, given)
    if current is None or (not current.names and last.startswith("-")):
        return _matching(last, _options(last or "-", parameters))
    if "MODEL" in current.metavar:
        found = _matching(last, known.models())
        return found | {FILES: ""} if not found or "TRACE" in current.metavar else found
    if family := next((_NAMED[name] for name in current.names if name in _NAMED), None):
        model = next((word for one, word in filled if one and "MODEL" in one.metavar), "")
        found = _matching(last, getattr(known.names(model), family) if model else {})
        if family == "settings":  # first the name, then its values
            found = {one: found[one] for one in found if one.endswith("=") != ("=" in last)}
        return found or ({FILES: ""} if family in ("implementations", "logs") else {})
    found = _matching(last, dict.fromkeys(current.choices, ""))
    return found or ({FILES: ""} if _PATH.search(current.metavar) else {})


def _assigned(
    parameters: list[CompletableParameter], given: list[str]
) -> Iterator[tuple[CompletableParameter | None, str]]:
    """Yield each value with its parameter, and last the parameter of the next word."""
    options = {name: one for one in parameters if one.metavar for name in one.names}
    arguments = [one for one in parameters if not one.names]
    waiting = None
    for word in given:
        name, equals, value = word.partition("=")
        if waiting is not None:
            yield waiting, word
            waiting = None
        elif word.startswith("-"):
            if equals:
                yield options.get(name), value
            else:
                waiting = options.get(name)
        elif arguments:
            yield arguments[0] if arguments[0].metavar.endswith("...") else arguments.pop(0), word
    yield waiting or next(iter(arguments), None), ""
