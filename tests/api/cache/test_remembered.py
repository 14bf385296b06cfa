"""One change at a time to what a verdict can depend on: what is remembered is never another's.

In a process of its own, each change is looked up as `quorate ci` does, and translated anew: where
something was remembered, it has to be what the model means now. That is what `--no-cache` judges.
"""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from quorate.api.cache import entries as cache_entries
from quorate.api.catalog.manifest import load
from quorate.api.catalog.registry import from_manifest
from quorate.api.catalog.settings import resolve_settings
from quorate.api.judging.cached_verdicts import VerdictCacheQuery, cached_digests, store_digests
from quorate.api.running.engines import CheckLimits
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer.compiled import restricted_to
from quorate.checkers.specs.explorer.queries.structure import SpecDigests, spec_digests
from quorate.support import lifeline
from quorate.tests.cli.specs import write
from quorate.tests.depth import sample

pytestmark = pytest.mark.slow

SPEC = '''
from __future__ import annotations

from enum import Enum
from typing import Annotated

import mailbox
import numbers_of as sizes
from pkg.inner import Pair, lowest, made, marked
from quorate.language import Nodes, Spec, action, between, flaw, invariant, parameter, require

STEP = 1
__START = sizes.START
ONE, TWO = (lambda x: x + 1), (lambda x: x + 2)


class Colour(Enum):
    RED = 1
    BLUE = 2


class Counter(Spec):
    """Counts."""

    nodes: Nodes = parameter(2)
    most: int = parameter(3)
    wild: bool = flaw("goes on")
    lazy: bool = flaw("does not go on")

    x: Annotated[int, between(0, sizes.highest())] = 0
    y: Annotated[int, between(lowest(), 9)] = made(1).low
    colour: Colour = Colour.RED

    @action
    def up(self) -> None:
        """Count."""
        require(self.wild or mailbox.below(self.x, self.most))
        require(not self.lazy or self.x < 1)
        self.x += STEP

    @action
    def paint(self) -> None:
        require(self.x == marked(2))
        self.colour = Colour.BLUE


class Other(Counter):
    @action
    def reset(self) -> None:
        self.x = 0


@invariant
def small(spec: Counter) -> bool:
    return spec.x < 4 + __START


@invariant
def tiny(spec: Counter) -> bool:
    return spec.x < 2
'''
BOX = "def below(x: int, most: int) -> bool:\n    return x < most\n"  # Python has a mailbox, too
FILES = {
    "one.py": SPEC,
    "two.py": SPEC,
    "mailbox.py": BOX,
    "numbers_of.py": "import os\nSTART = int(os.environ.get('START', 0))\nMOST = [7]\n\n"
    "def highest():\n    return MOST[0]\n",
    "pkg/__init__.py": "LOW = 0\n",
    "pkg/marks.py": "import functools\nADDED = 0\n\ndef mark(function):\n    return function\n",
    "pkg/inner.py": "from pathlib import Path\nfrom types import SimpleNamespace\n"
    "from typing import NamedTuple\n"
    "from pkg import LOW\nfrom pkg.marks import mark\n\n"
    "DATA = int((Path(__file__).parent / 'data.txt').read_text())\n\n"
    "class Pair(NamedTuple):\n    low: int\n    high: int\n\n"
    "def made(low):\n    return Pair(low + DATA, 9)\n\n"
    "def lowest():\n    return LOW\n\n@mark\ndef marked(x: int) -> int:\n    return x\n",
    "pkg/data.txt": "0\n",
    "manifest.toml": """
[model]
name = "counter"
spec = "one:Counter"
title = "A counter"

[[properties]]
name = "Small"
target = "one:small"

[[properties]]
name = "Tiny"
target = "one:tiny"

[[instances]]
name = "first"
parameters = {}

[[instances]]
name = "plain"
parameters = { nodes = 2, most = 3 }
properties = ["Small"]
flaws = []
distinct = 5
provenance = "by hand"
""",
}
"""A project: sources, a package, data, a module that is called as one of Python's."""

Edits = dict[str, tuple[tuple[str, str], ...]]
ENVIRONMENT = "$"


def one(file: str, old: str, new: str) -> Edits:
    """An edit of a file; `$` is the environment, where `old` is a name."""
    return {file: ((old, new),)}


WILD = one("manifest.toml", "flaws = []", 'flaws = ["wild"]')
MORE = """def more(function):
    @functools.wraps(function)
    def other():
        return function() + ADDED
    return other

def mark("""
IN_ANNOTATION = "    return MOST[0]\n"
BY_CALL = "def highest():\n    return int({}('MOST', 7))\n"
HELD = {
    "in a dict": ("held = {'told': os.getenv}\n", "held['told']"),
    "in a class": ("class Held:\n    told = staticmethod(os.getenv)\n", "Held.told"),
    "in an object": ("from types import SimpleNamespace as N\nheld = N(a=os.getenv)\n", "held.a"),
    "in a partial": ("from functools import partial\nheld = partial(os.getenv)\n", "held"),
    "as a method": ("told = os.environ.get\n", "told"),
    "as a default": ("def told(name, low, read=os.getenv):\n    return read(name, low)\n", "told"),
    "by another module": ("from pkg import marks\n", "marks.told"),
    "by a module in a class": (
        "from pkg import marks\nclass Held:\n    of = marks\n",
        "Held.of.told",
    ),
    "by what a decorator of Python's wraps": (
        (
            "from contextlib import contextmanager\n"
            "@contextmanager\ndef held(*given):\n    yield os.getenv(*given)\n"
            "def told(*given):\n    with held(*given) as found:\n        return found\n"
        ),
        "told",
    ),
    "by a module that is handed on": ("from pkg import marks\n", "(lambda m: m.told)(marks)"),
}
"""Ways to the environment that the function which uses them does not name."""
READ = "int(os.environ.get('MOST', 7))"
PLACED = {
    "that a member of an enumeration has": "from enum import Enum\nclass Held(Enum):\n    A = 1\n"
    "Held.A.most = {}\ndef highest():\n    return Held.A.most",
    "that a record has beside its fields": "from dataclasses import dataclass\n"
    "@dataclass\nclass Held: ...\nheld = Held()\nheld.most = {}\n"
    "def highest():\n    return held.most",
    "that says how records compare": "from dataclasses import dataclass, field\n"
    "@dataclass\nclass Held:\n    low: int = field(compare={} == 7)\n"
    "def highest():\n    return 7 if Held(1) != Held(2) else 8",
    "that says which methods records have": "from dataclasses import dataclass\n"
    "@dataclass(order={} == 7)\nclass Held: ...\n"
    "def highest():\n    return 7 if '__lt__' in vars(Held) else 8",
    "that chooses a type": "from typing import NewType\n"
    "Held = NewType('Held', int if {} == 7 else str)\n"
    "def highest():\n    return 7 if Held.__supertype__ is int else 8",
    "that a named tuple has": "from collections import namedtuple\n"
    "class Held(namedtuple('Pair', 'low')): ...\nheld = Held(1)\nheld.most = {}\n"
    "def highest():\n    return held.most",
    "of a class of classes": "class Kind(type): ...\nKind.most = {}\n"
    "class Held(metaclass=Kind): ...\ndel Kind\ndef highest():\n    return Held.most",
    "of a class that a function made": "from dataclasses import make_dataclass\n"
    "Held = make_dataclass('Held', [('most', int, {})])\n"
    "def highest():\n    return Held().most",
    "that bounds a collection": "from collections import deque\nheld = deque([], {})\n"
    "def highest():\n    return held.maxlen",
}
"""Places in which a module can store a value from the environment for a function."""
MATTERS: dict[str, tuple[Edits, Edits]] = {
    # What the manifest chooses.
    "another function": ({}, one("manifest.toml", "one:small", "one:tiny")),
    "another class": ({}, one("manifest.toml", "one:Counter", "one:Other")),
    "two functions change places": (
        one("manifest.toml", '["Small"]', '["Small", "Tiny"]'),
        {"manifest.toml": (("one:small", "-"), ("one:tiny", "one:small"), ("-", "one:tiny"))},
    ),
    "another property": ({}, one("manifest.toml", '["Small"]', '["Tiny"]')),
    "a property more": ({}, one("manifest.toml", '["Small"]', '["Small", "Tiny"]')),
    "a flaw": ({}, WILD),
    "another flaw": (WILD, one("manifest.toml", '["wild"]', '["lazy"]')),
    "a parameter": ({}, one("manifest.toml", "most = 3", "most = 2")),
    "a number of nodes": (
        one("one.py", "marked(2)", "len(self.nodes)"),
        one("manifest.toml", "nodes = 2", "nodes = 3"),
    ),
    "another module": (
        one("two.py", "self.x += STEP", "self.x += 2"),
        one("manifest.toml", "one:Counter", "two:Counter"),
    ),
    "a property of another module": (
        one("two.py", "return spec.x < 4", "return spec.x < 3"),
        one("manifest.toml", "one:small", "two:small"),
    ),
    # What the spec is made from.
    "a guard": ({}, one("one.py", "self.x == marked", "self.x >= marked")),
    "a constant": ({}, one("one.py", "STEP = 1", "STEP = 2")),
    "a default": (
        one("manifest.toml", ", most = 3", ""),
        one("one.py", "parameter(3)", "parameter(4)"),
    ),
    "an initial value": ({}, one("one.py", "= Colour.RED", "= Colour.BLUE")),
    "an enumeration": ({}, one("one.py", "    BLUE = 2\n", "    BLUE = 2\n    GREEN = 3\n")),
    "a property's body": ({}, one("one.py", "spec.x < 4", "spec.x < 5")),
    "a base class": (
        one("manifest.toml", "one:Counter", "one:Other"),
        one("one.py", "self.x += STEP", "self.x += 2"),
    ),
    "a module called as one of Python's": ({}, one("mailbox.py", "x < most", "x <= most")),
    "a module of a package": ({}, one("pkg/inner.py", "return x\n", "return x + 1\n")),
    "a package": ({}, one("pkg/__init__.py", "LOW = 0", "LOW = -1")),
    "a constant of another module": ({}, one("numbers_of.py", "[7]", "[8]")),
    "a call in an annotation": ({}, one("numbers_of.py", "MOST[0]", "MOST[0] + 1")),
    "a file that a module reads": ({}, one("pkg/data.txt", "0", "1")),
    "a variable that a module reads": ({}, one(ENVIRONMENT, "START", "1")),
    "a module by another name": (
        {"mailbox.py": (), "other_box.py": (("", BOX.replace("<", "<=")),)},
        one("one.py", "import mailbox\n", "import other_box as mailbox\n"),
    ),
    # What functions read while the spec is translated.
    "a variable that a function reads": (
        one("numbers_of.py", IN_ANNOTATION, "    return int(os.environ.get('MOST', 7))\n"),
        one(ENVIRONMENT, "MOST", "8"),
    ),
    "a variable, read by an imported function": (
        {
            "numbers_of.py": (
                ("import os\n", "import os\nfrom os import getenv as told\n"),
                (IN_ANNOTATION, "    return int(told('MOST', 7))\n"),
            )
        },
        one(ENVIRONMENT, "MOST", "8"),
    ),
    "a variable, read by a lambda": (
        one(
            "numbers_of.py",
            IN_ANNOTATION,
            IN_ANNOTATION + "\nhighest = lambda: int(os.getenv('MOST', '7'))\n",
        ),
        one(ENVIRONMENT, "MOST", "8"),
    ),
    "a variable, read after an import": (
        one(
            "numbers_of.py",
            IN_ANNOTATION,
            "    import posix\n    return int(posix.environ.get(b'MOST', 7))\n",
        ),
        one(ENVIRONMENT, "MOST", "8"),
    ),
    "a variable that a property reads": (
        one(
            "numbers_of.py",
            "def highest",
            "class Told:\n    @property\n    def most(self):\n"
            "        return int(os.getenv('MOST', '7'))\n\ntold = Told()\n\ndef highest",
        )
        | one("one.py", "sizes.highest()", "sizes.told.most"),
        one(ENVIRONMENT, "MOST", "8"),
    ),
    "a variable that a module's own getattr reads": (
        one(
            "numbers_of.py",
            "def highest",
            "def __getattr__(name):\n    return int(os.getenv(name, '7'))\n\ndef highest",
        )
        | one("one.py", "sizes.highest()", "sizes.MOSTLY"),
        one(ENVIRONMENT, "MOSTLY", "8"),
    ),
    **{
        f"a value {where}": (
            one("numbers_of.py", "def highest():\n    return MOST[0]", text.format(READ)),
            one(ENVIRONMENT, "MOST", "8"),
        )
        for where, text in PLACED.items()
    },
    **{
        f"a variable, read by what is held {how}": (
            one("numbers_of.py", f"def highest():\n{IN_ANNOTATION}", made + BY_CALL.format(name))
            | one(
                "pkg/marks.py",
                "import functools\n",
                "import functools\nfrom os import getenv as told\n",
            ),
            one(ENVIRONMENT, "MOST", "8"),
        )
        for how, (made, name) in HELD.items()
    },
    "a variable that an annotation reads": (
        one("one.py", "sizes.highest()", "int(sizes.os.getenv('MOST', '7'))"),
        one(ENVIRONMENT, "MOST", "8"),
    ),
    "a file that a function reads": (
        one(
            "numbers_of.py",
            IN_ANNOTATION,
            "    return 7 + int(open(__file__.replace('numbers_of.py', 'pkg/data.txt')).read())\n",
        )
        | one("pkg/inner.py", "int((Path(__file__).parent / 'data.txt').read_text())", "0"),
        one("pkg/data.txt", "0", "1"),
    ),
    "a function of an installed package": (
        {
            "site-packages/bounds.py": (("", "def highest():\n    return 7\n"),),
            "numbers_of.py": (
                (
                    "import os\n",
                    "import os, sys\nsys.path.append(__file__[:-13] + 'site-packages')\n",
                ),
                ("def highest():\n    return MOST[0]", "from bounds import highest"),
            ),
        },
        one("site-packages/bounds.py", "7", "8"),
    ),
    # Values that look alike.
    "a value in a collection of Python's": (
        one(
            "numbers_of.py",
            "MOST = [7]",
            "from collections import deque\nMOST = deque([START + 7])",
        ),
        one(ENVIRONMENT, "START", "1"),
    ),
    "a value in a namespace": (
        one(
            "numbers_of.py",
            "MOST = [7]",
            "from types import SimpleNamespace as N\nheld = N(a=[START + 7])",
        )
        | one("one.py", "sizes.highest()", "sizes.held.a[0]"),
        one(ENVIRONMENT, "START", "1"),
    ),
    "a value with underscores": (
        one("numbers_of.py", "MOST = [7]", "__most__ = START + 7")
        | one("one.py", "sizes.highest()", "sizes.__most__"),
        one(ENVIRONMENT, "START", "1"),
    ),
    "a value of a class, with underscores": (
        one("numbers_of.py", "MOST = [7]", "class Held:\n    _most_ = START + 7\n")
        | one("one.py", "sizes.highest()", "sizes.Held._most_"),
        one(ENVIRONMENT, "START", "1"),
    ),
    "a list with a mind of its own": (
        one(
            "numbers_of.py",
            "MOST = [7]",
            "class Held(list):\n    most = 7\n\nMOST = Held([7])\nMOST.most += START",
        )
        | one("one.py", "sizes.highest()", "sizes.MOST.most"),
        one(ENVIRONMENT, "START", "1"),
    ),
    "one of two functions in a line": (
        one(
            "numbers_of.py",
            "def highest():\n    return MOST[0]",
            "highest = ((lambda: 7), (lambda: 8))[START]",
        ),
        one(ENVIRONMENT, "START", "1"),
    ),
    "one of two functions that a call makes": (
        one(
            "numbers_of.py",
            "def highest():\n    return MOST[0]",
            "def made(most):\n    return lambda: most\n\nhighest = made(START + 7)",
        ),
        one(ENVIRONMENT, "START", "1"),
    ),
    "a function that a text makes": (
        one(
            "numbers_of.py",
            "def highest():\n    return MOST[0]",
            "exec(f'def highest(): return {START + 7}')",
        ),
        one(ENVIRONMENT, "START", "1"),
    ),
    "a decorator of another module": (
        {
            "pkg/marks.py": (
                (
                    "def mark(",
                    MORE,
                ),
            ),
            "numbers_of.py": (
                ("import os\n", "import os\nfrom pkg.marks import more\n"),
                ("def highest", "@more\ndef highest"),
            ),
        },
        one("pkg/marks.py", "+ ADDED", "+ ADDED + 1"),
    ),
}
"""A project as it is at first, and a change after which a spec means something else."""
DECLARED = """
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import IntEnum
from typing import Generic, NamedTuple, Protocol, TypeVar

T = TypeVar("T", bound=datetime)

class Level(IntEnum):
    LOW = 1

@dataclass(frozen=True)
class Lease(Generic[T]):
    until: datetime
    level: Level = Level.LOW
    length: timedelta = timedelta(seconds=3)
    others: list[T] = field(default_factory=list)

class Pair(NamedTuple):
    low: datetime | None = None

class Timed(Protocol):
    def now(self, zone: type[datetime]) -> datetime: ...
"""
KEPT: dict[str, tuple[Edits, Edits]] = {
    "nothing": ({}, {}),
    "what is declared with a module that has the clock": (
        one("one.py", "STEP = 1\n", f"STEP = 1\n{DECLARED}"),
        {},
    ),
    "a file that nobody imports": ({}, one("two.py", "STEP = 1", "STEP = 2")),
    "a variable that nobody reads": ({}, one(ENVIRONMENT, "OTHER", "1")),
    "a title": ({}, one("manifest.toml", "A counter", "Counts")),
}
"""Changes after which a spec is not even translated."""


@pytest.fixture(autouse=True)
def own_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Nothing is remembered but by the test."""
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "cache"))
    monkeypatch.setattr(sys, "dont_write_bytecode", True)  # of files that change within a second


def edit(folder: Path, edits: Edits) -> None:
    """Change files, each edit of which finds something to change, and the environment."""
    for name, changes in edits.items():
        for old, new in changes:
            if name == ENVIRONMENT:
                os.environ[old] = new
                continue
            text = (folder / name).read_text() if (folder / name).exists() else ""
            assert old in text, (name, old)
            write(folder, name, text.replace(old, new) if old else new)


def looked_up(folder: Path) -> tuple[bool, str]:
    """Look up an instance's cached meaning, then compute and cache the current one."""
    manifest = load(folder / "manifest.toml")
    model = from_manifest(manifest)
    entry = manifest.instance("plain")
    question = VerdictCacheQuery(
        model, resolve_settings(model, instance="plain"), entry, CheckLimits()
    )
    source = cache_entries.source_digest(model)
    remembered = cached_digests(question, source)
    instance = build(model, question.settings.parameters, question.settings.flaws)
    now = spec_digests(restricted_to(instance.ir, question.settings.properties))
    assert remembered in (None, replace(now, places="")), "remembered is what it does not mean"
    store_digests(question, now, source)
    return remembered is not None, question.key(now)


def apart(folder: Path, work: Callable[[], object]) -> Any:
    """The answer of a process that has imported nothing of the folder yet."""
    cache_entries.engine_version()  # computed once, and inherited

    def answered() -> None:
        try:
            sys.path.insert(0, str(folder))  # as PYTHONPATH does
            answer: Any = work()
        except BaseException as error:  # noqa: BLE001 - told by the test
            answer = f"{type(error).__name__}: {error}"
        write(folder, "answer", json.dumps(answer))

    lifeline.start(answered, daemon=False).join()
    return json.loads((folder / "answer").read_text())


def before_and_after(
    folder: Path, monkeypatch: pytest.MonkeyPatch, first: Edits, then: Edits
) -> tuple[Any, Any]:
    """The cache lookups in a project before and after a change."""
    for name in ("START", "MOST", "MOSTLY", "OTHER"):
        monkeypatch.setenv(name, "0")  # so that it is put back
        monkeypatch.delenv(name)
    for name, text in FILES.items():
        write(folder, name, text)
    edit(folder, first)
    before = apart(folder, lambda: looked_up(folder))
    edit(folder, then)
    return before, apart(folder, lambda: looked_up(folder))


@pytest.mark.parametrize("what", sample(MATTERS, 32))
def test_what_has_changed_is_judged_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, what: str
) -> None:
    before, after = before_and_after(tmp_path, monkeypatch, *MATTERS[what])
    assert (before[0], after[0]) == (False, False)
    assert before[1] != after[1]  # the change is one


@pytest.mark.parametrize("what", KEPT)
def test_what_has_not_changed_is_remembered(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, what: str
) -> None:
    before, after = before_and_after(tmp_path, monkeypatch, *KEPT[what])
    assert (before[0], after[0]) == (False, True)
    assert before[1] == after[1]


PLAIN = SpecDigests("structure", "names", "places")


def test_the_question_belongs_to_the_key(tmp_path: Path) -> None:
    write(tmp_path, "one.py", "from quorate.language import Spec\n\nclass Counter(Spec): ...\n")
    text = '[model]\nname = "c"\nspec = "one:Counter"\ntitle = ""\n[[instances]]\nname = "plain"\n'
    model = from_manifest(load(write(tmp_path, "manifest.toml", text + "parameters = {}\n")))
    settings = resolve_settings(model)
    assert settings.entry is not None
    first = VerdictCacheQuery(model, settings, settings.entry, CheckLimits())
    expected = ({"expected": "violated"}, {"violates": "a"}, {"length": 3}, {"witnesses": ("a",)})
    counts = ({"distinct": 1}, {"generated": 1}, {"depth": 1})
    others = [replace(first, entry=replace(first.entry, **one)) for one in (*expected, *counts)]
    others += [replace(first, settings=replace(settings, symmetry=True))]
    others += [replace(first, settings=replace(settings, deadlock=True))]
    others += [
        replace(first, limits=few) for few in (CheckLimits(max_states=9), CheckLimits(max_depth=9))
    ]
    keys = {one.key(PLAIN) for one in (first, *others)}
    keys.add(first.key(replace(PLAIN, structure="another")))
    assert len(keys) == len(others) + 2


ADAPTER = """
import core

class Adapter:
    control = None

    def start(self, parameters, flaws):
        return core.start()
"""
CODE = {
    "nothing": ({}, True),
    "the core": (one("core.py", "1", "2"), False),
    "what the core imports": (one("inner.py", "1", "2"), False),
    "the spec": (one("one.py", "STEP = 1", "STEP = 2"), False),
    "another adapter": (one("manifest.toml", "code:Adapter", "code:Other"), False),
    "a clock": (one("core.py", "return 1", "import time; return time.time()"), None),
    "an installed package, which may read files": (
        one("inner.py", "ONE = 1", "import pytest\n\ndef read():\n    return pytest.main()"),
        None,
    ),
}


@pytest.mark.parametrize("what", CODE)
def test_code_is_known_by_all_that_it_imports(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, what: str
) -> None:
    change, same = CODE[what]
    monkeypatch.delenv("START", raising=False)
    added = '\n[[implementations]]\nname = "code"\nadapter = "code:Adapter"\n'
    files = FILES | {
        "code.py": ADAPTER,
        "core.py": "import inner\n\ndef start():\n    return 1\n",
        "inner.py": "ONE = 1\n",
        "manifest.toml": FILES["manifest.toml"] + added,
    }
    for name, text in files.items():
        write(tmp_path, name, text)

    def key() -> str | None:
        model = from_manifest(load(tmp_path / "manifest.toml"))
        found = cache_entries.code_key(model, "code")
        assert found is None or found != cache_entries.code_key(model, "code", "edges")
        return found

    before = apart(tmp_path, key)
    edit(tmp_path, change)
    after = apart(tmp_path, key)
    assert isinstance(before, str)
    assert len(before) == 64
    assert (None if after is None else after == before) is same
