"""Cached verdicts survive irrelevant changes; damaged ones are never used."""

from __future__ import annotations

import linecache
import sys
from pathlib import Path

import pytest

from quorate.api.catalog.manifest import load
from quorate.api.judging.specs import SpecCheckJob, cases_of, judge, recalled
from quorate.api.running.engines import CheckLimits
from quorate.checkers.specs.explorer.jit import kernel_code
from quorate.reports.judged import CiVerdict, JobResult
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import LOCK, MANIFEST, edited, write


@pytest.fixture(autouse=True)
def own_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Verdicts of this test alone; the kernels, which take long to make, are those of all."""
    for wide in (False, True):
        kernel_code.load_kernels(wide)
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "cache"))
    monkeypatch.setattr(sys, "dont_write_bytecode", True)  # of a file that changes within a second
    return tmp_path / "cache"


def cases(folder: Path, spec: str = LOCK, manifest: str = MANIFEST) -> dict[str, SpecCheckJob]:
    """The instances of a model as it is now, for a process that has not seen it before."""
    sys.modules.pop("lock", None)
    write(folder, "lock.py", spec)
    linecache.checkcache()
    known = load(write(folder, "manifest.toml", manifest))
    return {case.entry.name: case for case in cases_of([known])}


def judged(folder: Path, spec: str = LOCK, manifest: str = MANIFEST) -> dict[str, JobResult]:
    """Each instance."""
    given = cases(folder, spec, manifest)
    return {name: judge(case, CheckLimits(), folder / "traces") for name, case in given.items()}


def at_once(folder: Path, spec: str = LOCK, manifest: str = MANIFEST) -> set[str]:
    """The instances whose verdict is there before the spec is translated."""
    given = cases(folder, spec, manifest)
    found = recalled([*given.values()], CheckLimits(), folder / "traces")
    return {name for name, one in zip(given, found, strict=True) if one}


GREEDY = "require(self.steal or not any("
CHANGES = {
    "nothing": ([], set()),
    "a comment": ([("self.holds[client] = True", "self.holds[client] = True  # its own")], set()),
    "lines": ([("    @action\n    def take", "\n\n    @action\n    def take")], set()),
    "a local": ([("c in self.clients", "one in self.clients"), ("holds[c]", "holds[one]")], set()),
    # A counterexample shows the names of variables.
    "a variable": ([("holds", "has_it")], {"stolen"}),
    "a guard that a flaw opens": (
        [(GREEDY, "require((self.steal and not self.holds[client]) or not any(")],
        {"stolen"},
    ),
    "another flaw": (
        [
            ("    holds: Map", '    lazy: bool = flaw("never gives it back")\n    holds: Map'),
            ("require(self.holds[client])", "require(self.holds[client] and not self.lazy)"),
        ],
        {"stolen"},
    ),
    "a guard": ([("        require(self.holds[client])\n", "")], {"three", "stolen"}),
}


@pytest.mark.slow
@pytest.mark.parametrize("what", CHANGES)
def test_what_a_change_affects_is_judged_again(tmp_path: Path, what: str) -> None:
    changes, affected = CHANGES[what]
    before = judged(tmp_path)
    assert not any(one.cached for one in before.values())
    spec = edited(LOCK, *changes)
    assert at_once(tmp_path, spec) == (set() if changes else {"three", "stolen"})
    after = judged(tmp_path, spec)
    assert {name for name, one in after.items() if not one.cached} == affected
    assert at_once(tmp_path, spec) == {"three", "stolen"}
    if not affected:  # an earlier verdict is told as a new one would be
        assert {n: one.document for n, one in after.items()} == {
            n: one.document for n, one in before.items()
        }


COUNTED = edited(
    LOCK,
    ("from enum import Enum\n", "from enum import Enum\nfrom typing import Annotated\n"),
    ("Spec, action,", "Spec, action, between,"),
    ("    holds: Map", "    taken: Annotated[int, between(0, 1)] = 0\n    holds: Map"),
    ("self.holds[client] = True", "self.holds[client] = True\n        self.taken = self.taken + 1"),
)
LEAVES = (
    MANIFEST.partition("[[instances]]")[0]
    + """
[[instances]]
name = "counted"
parameters = { clients = 2 }
expected = "error"
violates = "bounds"
"""
)


def test_a_verdict_that_names_a_line_stands_while_the_line_does(tmp_path: Path) -> None:
    moved = edited(COUNTED, ("class Lock(", "# moved\nclass Lock("))
    for spec, cached in ((COUNTED, False), (COUNTED, True), (moved, False)):
        one = judged(tmp_path, spec, LEAVES)["counted"]
        assert (one.ci_verdict, one.cached) == (CiVerdict.EXPECTED, cached)


LAST = """
from quorate.language import Node, Nodes, Set, Spec, action, empty, invariant

class Lock(Spec):
    clients: Nodes
    asked: Set[Node] = empty()
    last: Node | None = None

    @action
    def ask(self, client: Node) -> None:
        self.asked.add(client)

    @action
    def choose(self) -> None:
        for client in self.clients:
            if client in self.asked:
                self.last = client

    @invariant
    def asked_before(self) -> bool:
        return self.last is None or self.last in self.asked
"""


@pytest.mark.slow
def test_why_nodes_are_not_interchangeable_is_said_of_the_line_of_today(tmp_path: Path) -> None:
    manifest = (
        MANIFEST.partition("[[instances]]")[0]
        + """
[[instances]]
name = "three"
parameters = { clients = 3 }
symmetry = true
"""
    )
    for spec, cached in ((LAST, False), (LAST, True), (f"\n{LAST}", False)):
        three = judged(tmp_path, spec, manifest)["three"]
        line = spec.splitlines().index("                self.last = client") + 1
        assert three.cached is cached
        assert f"lock.py:{line}: " in three.document["unreduced"][0]
    moved = tmp_path / "moved"
    assert not at_once(moved, spec, manifest)
    assert f"{moved}/lock.py:" in judged(moved, spec, manifest)["three"].document["unreduced"][0]


def test_what_is_told_of_an_earlier_verdict_is_of_today(tmp_path: Path) -> None:
    judged(tmp_path)
    spec = edited(LOCK, *CHANGES["another flaw"][0], ("\nclass Other", "\n\nclass Other"))
    three = judged(tmp_path, "\n\n" + spec)["three"]
    assert three.cached
    assert "the flaws: steal, lazy" in three.document["not_checked"]
    lines = (tmp_path / "lock.py").read_text().splitlines()
    places = [(claim.line, f"def {claim.name}(") for claim in three.claims]
    places += [(place.line, f"def {name}(") for name, place in three.actions.items()]
    assert all(lines[line - 1].strip().startswith(start) for line, start in places)
    assert len(places) == 4


@pytest.mark.slow
def test_a_counterexample_is_there_again(tmp_path: Path) -> None:
    (path,) = judged(tmp_path)["stolen"].traces.values()
    text = path.read_text()
    path.unlink()
    stolen = judged(tmp_path)["stolen"]
    assert (stolen.cached, dict(stolen.traces)) == (True, {"exclusive": path})
    assert path.read_text() == text


@pytest.mark.slow
def test_a_changed_expectation_is_tried(tmp_path: Path) -> None:
    judged(tmp_path)
    wrong = judged(tmp_path, manifest=edited(MANIFEST, ("length = 3", "length = 4")))
    assert [wrong[name].cached for name in ("three", "stolen")] == [True, False]
    assert wrong["stolen"].ci_verdict is CiVerdict.SURPRISING
    again = judged(tmp_path, manifest=edited(MANIFEST, ("length = 3", "length = 4")))
    assert not again["stolen"].cached


@pytest.mark.slow
def test_a_limit_is_no_verdict_to_keep(tmp_path: Path) -> None:
    case = cases(tmp_path)["three"]
    for _ in range(2):
        found = judge(case, CheckLimits(max_states=1), tmp_path / "traces")
        assert (found.ci_verdict, found.cached) == (CiVerdict.INCONCLUSIVE, False)


@pytest.mark.slow
def test_another_engine_answers_for_itself(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    judged(tmp_path)
    monkeypatch.setattr("quorate.api.cache.entries.engine_version", lambda: "another")
    assert not any(one.cached for one in judged(tmp_path).values())


@pytest.mark.slow
def test_a_damaged_entry_is_none(tmp_path: Path, own_cache: Path) -> None:
    before = judged(tmp_path)
    entries = {path: path.read_bytes() for path in own_cache.glob("*.verdict")}
    assert len(entries) == 4  # a verdict and a meaning each
    damages = (
        lambda content: b"",
        lambda content: content[: len(content) // 2],
        lambda content: content[:-2] + bytes([content[-2] ^ 1]) + content[-1:],
        lambda content: next(other for other in entries.values() if other != content),
    )
    for damage in damages:
        for path, content in entries.items():
            path.write_bytes(damage(content))
        after = judged(tmp_path)
        assert not any(one.cached for one in after.values())
        assert [one.ci_verdict for one in after.values()] == [
            one.ci_verdict for one in before.values()
        ]


CLASSES = """
[model]
name = "{name}"
spec = "one:{name}"
title = ""

[[instances]]
name = "plain"
parameters = {{}}
distinct = {distinct}
provenance = "by hand"
"""
TWO = """
from typing import Annotated
from quorate.language import Spec, action, between, invariant

class Three(Spec):
    x: Annotated[int, between(0, 5)] = 0

    @action
    def up(self) -> None:
        self.x = min(self.x + 1, 2)

    @invariant
    def small(self) -> bool:
        return self.x < 6

class Six(Spec):
    x: Annotated[int, between(0, 5)] = 0

    @action
    def up(self) -> None:
        self.x = min(self.x + 1, 5)

    @invariant
    def small(self) -> bool:
        return self.x < 6
"""


@pytest.mark.slow
def test_two_classes_of_a_file_do_not_answer_for_each_other(quorate: Quorate) -> None:
    write(Path("a"), "one.py", TWO)
    write(Path("b"), "one.py", TWO)
    write(Path("a"), "manifest.toml", CLASSES.format(name="Three", distinct=3))
    write(Path("b"), "manifest.toml", CLASSES.format(name="Six", distinct=6))
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["a", "b"]\n')
    for words, cached in (((), False), ((), True), (("--no-cache",), False)):
        ran = quorate("ci", "--json", "-", *words)
        assert ran.status == 0
        found = ran.json["instances"]
        assert [one["result"]["distinct_states"] for one in found] == [3, 6]
        assert {one["cached"] for one in found} == {cached}
    write(Path("b"), "manifest.toml", CLASSES.format(name="Three", distinct=6))
    write(Path("a"), "manifest.toml", CLASSES.format(name="Six", distinct=6))
    assert [quorate("ci", *words).status for words in ((), ("--no-cache",))] == [1, 1]
