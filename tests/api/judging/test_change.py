"""A review names each way to weaken a promise, and checks the old promise on the new design."""

from __future__ import annotations

import json
import sys
import time
from pathlib import Path

import pytest

from quorate.api.catalog.configuration import CiConfiguration
from quorate.api.catalog.manifest import load
from quorate.api.catalog.registry import manifests
from quorate.api.judging.change.review import EarlierProject, outlines_of, review_change
from quorate.reports.changes import change_text, promise_text
from quorate.tests.cli.commands.test_report import git
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, quick_cases, when_deep
from quorate.tests.docs.test_pages import write
from quorate.tests.reports.pages import Page

__all__ = ["own_imports", "quorate"]

FILES = {
    "pyproject.toml": '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1\n',
    "manifest.toml": """
[model]
name = "door"
title = "A door"
spec = "door:Door"

[[instances]]
name = "small"
parameters = { clients = 2 }
""",
    "door_limits.py": """
from dataclasses import dataclass
from enum import Enum, IntEnum
from functools import cache, wraps

MOST = 1
TESTS = {"few": lambda count: count <= 1, "any": lambda count: True}

class Seats(IntEnum):
    ALL = 1

class Use(Enum):
    FREE = 0
    SHARED = 1

@dataclass(frozen=True)
class Room:
    seats: int

    def takes(self, count):
        return count <= self.seats

    def __contains__(self, count):
        return self.seats >= count

ROOM = Room(1)

@cache
def is_few(count, most=1):
    return count <= most

def exactly(function):
    @wraps(function)
    def wrapper(spec):
        return function(spec)
    return wrapper
""",
    "door_claims.py": """
from quorate.language import *

@named("Alone")
@invariant
def alone(spec) -> bool:
    return spec.inside() in (0, 1)
""",
    "door.py": '''
from quorate.language import *
import door_limits
from door_limits import *

class Base(Spec):
    clients: Nodes
    holders: set[Node] = set()
    SEATS = 1

    def inside(self) -> int:
        return len(self.holders)

class Door(Base):
    @action
    def enter(self, client: Node) -> None:
        require(len(self.holders) < 1)
        self.holders.add(client)

    @invariant
    def exclusive(self) -> bool:
        """One client at a time."""
        return self.inside() <= 1
''',
}
CONFIGURATION = CiConfiguration((), workers=1)
BUG = "holders) < 1", "holders) < 2"
CLAIM = "return self.inside() <= 1"
WEAKER = CLAIM, "return self.inside() <= 2"
HALVED = "return len(self.holders)", "return len(self.holders) // 2"
INVARIANTS = 'door:Door"', 'door:Door"\ninvariants = ["door_claims"]'
FAILS = "the old one now fails"


def member(text):
    return "class Door(Base):\n", f"class Door(Base):\n    {text}\n"


def claim(condition):
    return CLAIM, f"return {condition}"


def instance(text):
    return "2 }", f"2 }}\n{text}"


def put(*edits):
    files = FILES
    for old, new in edits:
        assert any(old in text for text in files.values()), old
        files = {name: text.replace(old, new) for name, text in files.items()}
    for name, text in files.items():
        write(name, text)


def reviewed(before, after):
    put(*before)
    earlier = EarlierProject(outlines_of([load(Path("manifest.toml"))], CONFIGURATION))
    put(*before, *after)
    today = [load(Path("manifest.toml"))]
    return review_change("then", earlier, today, CONFIGURATION, time.perf_counter())


def words(review):
    changes = (change_text(change, with_models=False) for change in review.changes)
    return "\n".join([*map(promise_text, review.promises), *changes])


OTHER = member("@invariant\n    def other(self): return True")
NEVER_SHARED = [
    member("use: Use = Use.FREE"),
    ("add(client)", "add(client)\n        self.use = Use(len(self.holders) - 1)"),
    claim("self.use is not Use.SHARED"),
]
PROCESS = [
    ("@action\n    def", "@process\n    async def"),
    ("add(client)", "add(client)\n        await point()"),
]
WEAKENINGS = {
    "base class": ([], [HALVED], "through Base.inside"),
    "parameter": ([], [("clients = 2", "clients = 1")], "with clients=1, not clients=2"),
    "constraint": (
        [],
        [member("@constraint\n    def few(self): return not self.holders")],
        "another constraint",
    ),
    "constant": ([claim("self.inside() <= MOST")], [("MOST = 1", "MOST = 2")], "through MOST"),
    "module": ([claim("self.inside() <= door_limits.MOST")], [("MOST = 1", "MOST = 2")], "MOST"),
    "local import": (
        [(CLAIM, "from door_limits import MOST as M; return self.inside() <= M")],
        [("MOST = 1", "MOST = 2")],
        "through M",
    ),
    "class constant": (
        [claim("self.inside() <= self.SEATS")],
        [("SEATS = 1", "SEATS = 2")],
        "SEATS",
    ),
    "computed": (
        [
            ("SEATS = 1", "size: int = parameter(2)\n    most = size - 1"),
            claim("self.inside() <= self.most"),
        ],
        [("size - 1", "size - 0")],
        "was changed",
    ),
    "override": ([], [member("def inside(self): return 0")], "was changed"),
    "super": ([member("def inside(self): return super().inside()")], [HALVED], "Base.inside"),
    "property": (
        [("def inside", "@property\n    def inside"), ("inside()", "inside")],
        [HALVED],
        "Base.inside",
    ),
    "default": ([claim("is_few(self.inside())")], [("most=1", "most=2")], "a default of is_few"),
    "lambda": ([claim("TESTS['few'](self.inside())")], [("count <= 1", "count <= 2")], "lambda"),
    "object": ([claim("ROOM.takes(self.inside())")], [("Room(1)", "Room(2)")], "Room"),
    "method": ([claim("ROOM.takes(self.inside())")], [("<= self.seats", "<= 9")], "Room.takes"),
    "value": ([claim("self.inside() <= Seats.ALL.value")], [("ALL = 1", "ALL = 2")], "Seats.ALL"),
    "decorator": (
        [("def exclusive", "@exactly\n    def exclusive")],
        [("function(spec)", "True")],
        "was changed",
    ),
    "enumeration": (NEVER_SHARED, [("is not Use.SHARED", "in list(Use)")], "was changed"),
    "process": (PROCESS, [WEAKER], "was changed"),
    "assert": (
        [(CLAIM, "assert self.inside() <= 1"), ("(self) -> bool", "(self)")],
        [("() <= 1", "() <= 2")],
        "was changed",
    ),
    "step property": (
        [
            ("@invariant\n    def exclusive(self", "@step_property\n    def exclusive(self, after"),
            claim("after.inside() <= 1"),
        ],
        [HALVED],
        "Base.inside",
    ),
    "witness": ([], [("@invariant\n    def", "@witness\n    def")], "was changed"),
    "invariants": ([INVARIANTS], [("(0, 1)", "(0, 1, 2)")], "Alone was changed"),
    "without": ([INVARIANTS], [('claims"]', 'claims"]\nwithout = ["Alone"]')], "Alone was removed"),
    "removed": ([], [("    @invariant\n", "")], "was removed"),
    "renamed": ([], [("exclusive", "few"), WEAKER], "was removed"),
    "not listed": ([OTHER], [instance('properties = ["other"]')], "no longer checked in small"),
    "expected": (
        [],
        [instance('expected = "violated"\nviolates = "exclusive"')],
        "expected to fail",
    ),
    "slow": ([], [instance("fast = false")], "only with --slow"),
    "instance": (
        [],
        [("small", "tiny"), ("clients = 2", "clients = 1")],
        "lost its instance small",
    ),
    "model renamed": ([], [('name = "door"', 'name = "gate"'), WEAKER], "was changed"),
}


@pytest.mark.slow
@pytest.mark.parametrize("has_bug", [True, *when_deep(False)])
@pytest.mark.parametrize("name", by_depth(list(WEAKENINGS)[:3], list(WEAKENINGS)))
def test_an_old_promise_fails_exactly_if_the_design_has_the_bug(quorate, name, has_bug):
    before, after, expected = WEAKENINGS[name]
    review = reviewed(before, [*after, BUG] if has_bug else after)
    (text,) = map(promise_text, review.promises)
    assert expected in text
    assert (FAILS if has_bug else "the old one still holds") in text, text
    assert ("after 2 steps" in text) == ("Step changed: enter" in words(review)) == has_bug


PROGRESS = [
    member("@action\n    def kick(self): self.holders = set()"),
    member('enters = weak_fairness("enter")'),
    member("@always_eventually\n    def used(self): return bool(self.holders)"),
]
OPENS = [
    member("is_open: bool = False\n    @request\n    def open(self): self.is_open = True"),
    ("require(", "require(self.is_open and "),
    member("opens = weak_fairness(request)"),
]
REFINES = [
    (
        "class Door(",
        "class Flag(Spec):\n    n: int = 0\n    @action\n    def up(self): self.n = 1\nclass Door(",
    ),
    member("@refines(Flag)\n    def flag(self) -> Flag: return Flag(n=self.inside())"),
]
OTHERS = {
    "variable": ([], [("holders", "owners")], "it reads holders, which the design no longer has"),
    "same claim": ([], [("exclusive", "few")], "(exclusive) was renamed to few.\n"),
    "within": (
        [("add(client)", "add(client); within(self.inside() <= MOST)")],
        [("MOST = 1", "MOST = 0")],
        "The bound `within(self.inside() <= MOST) with MOST = 0` was",
    ),
    "fairness": (
        PROGRESS,
        OPENS,
        f"used was changed through the fairness that it assumes, and {FAILS}",
    ),
    "spare fairness": (PROGRESS, [("weak_", "strong_")], "it assumes; the old one still holds"),
    "fair kind": (
        [*PROGRESS, *OPENS],
        [("weak_", "strong_")],
        "it assumes; the old one still holds",
    ),
    "when": (
        [
            *PROGRESS,
            ("always_eventually", 'leads_to(when="asked")'),
            member("def asked(self): return True"),
        ],
        [*OPENS[:2], ("asked(self): return True", "asked(self): return self.is_open")],
        f"through Door.asked, and {FAILS}",
    ),
    "mapping": (REFINES, [BUG, ("n=self.inside()", "n=0")], f"flag was changed, and {FAILS}"),
    "abstract": (REFINES, [("self.n = 1", "self.n += 1")], "it depends on the old Flag"),
    "operator": (
        [claim("self.inside() in ROOM")],
        [("self.seats >=", "9 >=")],
        "the old Room.__contains__",
    ),
    "number": (
        [claim("self.inside() <= Seats.ALL")],
        [("ALL = 1", "ALL = 2")],
        "the old Seats.ALL",
    ),
    "getattr": ([claim("getattr(self, 'inside')() <= 1")], [HALVED], "depends on the old inside"),
    "table": (
        [member("most = {'seats': 1}"), claim("self.inside() <= self.most['seats']")],
        [("'seats': 1", "'seats': 2")],
        "the old most",
    ),
    "constructor": (
        [member("def __init__(self): self.most = 1"), claim("self.inside() <= self.most")],
        [("most = 1", "most = 2")],
        "the old most",
    ),
    "old constraint": (
        [member("@constraint\n    def few(self): return self.inside() <= MOST")],
        [BUG, ("MOST = 1", "MOST = 0")],
        FAILS,
    ),
    "raises": (NEVER_SHARED, [("SHARED", "BOTH")], "could not be checked"),
    "type": (
        NEVER_SHARED,
        [BUG, ("Use = Use.FREE", "int = 0"), ("= Use(", "= ("), ("is not Use.SHARED", "< 2")],
        "the type of use has changed",
    ),
    "assertion": (
        [("add(client)", "add(client); assert self.holders")],
        [("; assert self.holders", "")],
        "`assert self.holders` was changed or removed",
    ),
    "deadlock": (
        [instance('properties = ["deadlock"]')],
        [("deadlock", "exclusive")],
        f"(deadlock) is no longer checked in small, and {FAILS}",
    ),
    "step": (
        [("holders) < 1", "holders) < MOST")],
        [("MOST = 1", "MOST = 0")],
        "Step changed: enter, through MOST",
    ),
    "initial value": (NEVER_SHARED, [("= Use.FREE", "= Use.SHARED")], "Declaration changed: use"),
    "was broken": (
        [("import door_limits", "import missing")],
        [("import missing", "")],
        "door may have changed; the old one could not be checked",
    ),
}


@quick_cases("fairness")
@pytest.mark.parametrize("name", by_depth(list(OTHERS)[:4], list(OTHERS)))
def test_a_change_is_named(quorate, name):
    before, after, expected = OTHERS[name]
    review = reviewed(before, after)
    assert expected in words(review), words(review)
    assert bool(doubts_of(review)) == ("could not be checked" in words(review))


@pytest.mark.slow
def test_an_instance_that_is_gone_is_one_change(quorate):
    second = '[[instances]]\nname = "second"\nparameters = { clients = 1 }'
    review = reviewed([instance(second)], [(second, "")])
    assert [(change.topic, change.word) for change in review.changes] == [("Instance", "gone")]


@pytest.mark.slow
def test_layout_comments_and_the_names_of_helpers_are_no_change(quorate):
    review = reviewed(
        [(CLAIM, "total = self.inside(); return total <= MOST")],
        [
            ("total", "n"),
            ("; return", "  # so far\n\n        return"),
            ("inside", "count"),
            ("MOST", "LIMIT"),
            (" -> int:", ':\n        """The holders."""'),
        ],
    )
    assert words(review) == ""


def test_a_built_in_model_is_the_same_as_itself():
    known = manifests()
    chosen = [known[name] for name in by_depth(["transaction-commit"], known)]
    earlier = EarlierProject(outlines_of(chosen, CONFIGURATION))
    assert words(review_change("", earlier, chosen, CONFIGURATION, time.perf_counter())) == ""


def doubts_of(review):
    return [promise for promise in review.promises if promise.is_undecided]


def commit():
    git("init", "-q")
    git("add", ".")
    git("commit", "-qm", "A door", "--allow-empty")


@pytest.mark.slow
def test_every_summary_begins_with_the_old_promise(quorate, monkeypatch):
    put(('["manifest.toml"]', '["manifest.toml", "gate.toml"]'))
    write("gate.toml", FILES["manifest.toml"].replace('"door"', '"gate"'))
    commit()
    put(BUG, WEAKER)
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", "summary.md")
    monkeypatch.delenv("GITHUB_ACTIONS", raising=False)
    ran = quorate("ci", "--since", "HEAD", "--json", "ci.json")
    assert ran.status == 3
    for text in (ran.out, Path("summary.md").read_text()):
        assert "1 earlier claim now fails" in text.splitlines()[0]
        assert "passed" not in text.splitlines()[0]
        for part in ("enter(client2)", "Step changed: enter", "gate is no longer checked"):
            assert part in text
    first, _ = json.loads(Path("ci.json").read_text())["since"]["promises"]
    assert first["counterexample"]["steps"] == ["enter(client1)", "enter(client2)"]
    # Today's verdict now comes from the cache.
    page = quorate("report", "--since", "HEAD", "--trials", "0", "--out", "-").out
    assert "1 earlier claim now fails</b>" in page
    assert "#door/earlier/1" in Page(page).values("href")
    assert "door/earlier/1" in Page(page).values("id")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "kind"),
    [([BUG, WEAKER], "broken_promise"), ([("holders", "owners")], "unchecked_promise")],
)
def test_an_earlier_claim_stops_every_output_until_it_is_accepted(quorate, edits, kind):
    def outputs():
        files = "--junit", "ci.xml", "--sarif", "ci.sarif", "--markdown", "ci.md"
        ran = quorate("ci", "--since", "HEAD", *files, "--json", "out.json")
        page = quorate("report", "--since", "HEAD", "--trials", "0", "-v")
        assert page.status == ran.status
        stops = {
            'errors="0"' not in Path("ci.xml").read_text(),
            '"level": "warning"' in Path("ci.sarif").read_text(),
            "inconclusive" in Path("ci.md").read_text().splitlines()[0],
            "1 earlier claim" in Path("quorate-report.html").read_text(),
        }
        assert stops == {ran.status == 3}
        return ran, page

    put()
    commit()
    put(*edits)
    entry = f'[[accepted_doubts]]\nkind = "{kind}"\nsubjects = ["exclusive"]\nbecause = ""'
    for ran in outputs():
        assert ran.status == 3
        assert entry in ran.out
    write("manifest.toml", FILES["manifest.toml"] + entry.replace('""', '"Two fit now."'))
    ran, page = outputs()
    assert ran.status == 0
    assert ran.omissions(kind, "accepted") == ["Two fit now."]
    assert "unneeded_acceptances" not in ran.json
    assert "Two fit now." in page.out
    assert "no longer needed" not in page.out
    assert "unneeded_acceptances" not in quorate("ci", "--json", "-").json
    commit()
    assert "unneeded_acceptances" in quorate("ci", "--since", "HEAD", "--json", "-").json


def test_the_reason_of_a_failure_may_have_values_of_the_users_classes(quorate):
    typed = [
        ("Node]", "Client]"),
        ("client: Node", "client: Client"),
        ("clients: Nodes", "clients: Nodes[Client]"),
        ("class Base", "class Client(Node): ...\n\nclass Base"),
        claim("all(a == b for a in self.holders for b in self.holders)"),
    ]
    (promise,) = reviewed(typed, [BUG, ("a == b", "True")]).promises
    assert promise.old.why[0] == "false for client1, client2 because"
    assert "door" not in sys.modules


def test_a_shallow_clone_is_told_to_fetch(quorate, monkeypatch):
    put()
    commit()
    commit()
    git("clone", "-q", "--depth=1", Path.cwd().as_uri(), "clone")
    monkeypatch.chdir("clone")
    ran = quorate("ci", "--since", "HEAD^")
    assert ran.status == 2
    assert "--unshallow" in ran.err
