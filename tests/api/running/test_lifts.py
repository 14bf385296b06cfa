"""A user's abstract counterexample, lifted through a chain of two mappings and replayed on code."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.configuration import manifests_of, read_configuration
from quorate.api.catalog.manifest import RunEntry
from quorate.api.catalog.registry import find
from quorate.api.judging import report_data
from quorate.api.judging.scripted_runs import follow
from quorate.api.running import replay
from quorate.checkers.code.lifting.search import LiftingSearch
from quorate.checkers.errors import InternalDisagreement
from quorate.cli.manual.flaws import render
from quorate.tests.cli.specs import write
from quorate.tests.corpus.flaw_replays import replayed
from quorate.tests.depth import when_deep
from quorate.traces import itf

FILES = {
    "pyproject.toml": '[tool.quorate]\nmanifests = ["specs"]\nworkers = 1\n',
    "specs/room.py": """
from quorate.language import *

class Room(Spec):
    guests: Nodes
    seats: int = parameter(1)
    crowds: bool = flaw("nobody counts")
    inside: Set[Node] = empty()
    lit: bool = False

    @action
    def light(self):
        require(not self.lit)
        self.lit = True

    @action
    def enter(self, guest: Node):
        require(guest not in self.inside)
        require(self.crowds or len(self.inside) < self.seats)
        self.inside.add(guest)

    @invariant
    def fits(self):
        return len(self.inside) <= self.seats

    @step_property
    def will_fit(self, after):
        return self.lit or len(after.inside) <= self.seats

    @step_property
    def fills(self, after):
        return len(self.inside) < len(after.inside)
""",
    "specs/door.py": """
from quorate.language import *
from room import Room

class Badges(Spec):
    people: Nodes
    most: int = parameter(1)
    badge: Map[Node, bool] = each(False)

    @action
    def give(self, one: Node):
        require(len({p for p in self.people if self.badge[p]}) < self.most)
        self.badge[one] = True

    @refines(Room)
    def room(self):
        inside = {p for p in self.people if self.badge[p]}
        return Room(guests=self.people, seats=self.most, inside=inside)

class Door(Spec):
    callers: Nodes
    seats: int = parameter(3)
    ajar: bool = flaw("it does not close")
    loud: bool = flaw("harmless")
    rang: Set[Node] = empty()
    passed: Map[Node, bool] = each(False)

    @action
    def ring(self, one: Node):
        self.rang.add(one)

    @action
    def admit(self, one: Node):
        require(one in self.rang)
        require(self.ajar or len({c for c in self.callers if self.passed[c]}) < self.seats)
        self.passed[one] = True

    @refines(Badges)
    def badges(self):
        badge = {c: self.passed[c] for c in self.callers}
        return Badges(people=self.callers, most=self.seats, badge=badge)
""",
    "specs/porter.py": """
from quorate.harness import IGNORE, Control, StepRefused, any_of

class Session:
    def __init__(self, seats, ajar):
        self.seats, self.ajar, self.rang = seats, ajar, set()

    def begin(self, initial):
        self.passed = dict(initial["passed"])

    def apply(self, label, before, after):
        one = dict(label.parameters)["one"]
        if label.action == "ring":
            self.rang.add(one)
        elif one in self.rang and (self.ajar or sum(self.passed.values()) < self.seats):
            self.passed[one] = True
        else:
            raise StepRefused("full")

    def project(self):
        return {"rang": self.rang, "passed": self.passed}

    def close(self):
        pass

class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session(parameters["seats"], "ajar" in flaws)
""",
    "specs/door.manifest.toml": """
model = { name = "door", spec = "door:Door", title = "A door" }
implementations = [{ name = "porter", adapter = "porter:Adapter" }]
""",
    "specs/room.manifest.toml": """
model = { name = "room", spec = "room:Room", title = "A room" }

[[lifts]]
name = "real"
model = "door"
parameters = { callers = "guests" }
flaws = { crowds = "loud, ajar" }
# more

[[instances]]
name = "two"
parameters = { guests = 2 }
fast = false

[[instances]]
name = "crowded"
parameters = { guests = 2 }
flaws = ["crowds"]
properties = ["fits"]
expected = "violated"
violates = "fits"
implementation = "real"
replay = "reproduced"
""",
}
ENTER = ("enter(guest2)", "enter(guest1)")
LIGHT = ("enter(guest2)", "light()", "enter(guest1)")
TRACE = Path("run.itf.json")
SHOWN = '"passed": self.passed'

pytestmark = pytest.mark.usefixtures("quorate")


def project(old="", new=""):
    assert any(old in text for text in FILES.values())
    for name, text in FILES.items():
        write(Path(), name, text.replace(old, new))


def record(steps=ENTER, **claim):
    entry = RunEntry("run", {"guests": 2}, steps, "fits", ("crowds",))
    trace, instance = follow(find("room"), entry)
    trace = replace(trace, meta=replace(trace.meta, **claim))
    itf.write(trace, TRACE, instance.ir, instance.universe)
    return TRACE


def test_the_run_follows_the_trace_and_only_flawed_code_follows_the_run(quorate):
    project()
    (flawed,) = quorate("replay", record(), "--against", "real", "--json", "-").json["traces"]
    assert (flawed["outcome"], flawed["code"]) == ("reproduced", "good")
    lifted = flawed["lifted"]
    assert (lifted["through"], lifted["detour"]) == (["badges", "room"], False)
    assert [s for s in lifted["steps"] if "admit" in s] == ["admit(caller2)", "admit(caller1)"]
    correct = quorate("replay", TRACE, "--against", "real/correct", "--json", "out.json")
    assert correct.status == 1
    assert correct.ending == ("step_refused", "implementation", 4)
    assert "4 admit(caller1)  = enter(guest1)" in correct.out
    assert (correct.grade, correct.omissions("unreached_flaw")) == (("good", "correct"), ["loud"])
    assert "for replay only: real" in quorate("replay", TRACE, "--against", "reel").err
    # A report draws the abstract trace, which has two steps.
    drawn = report_data._shown(TRACE, "real", ()).lanes
    assert [(one.agreed, one.parts) for one in drawn] == [(2, None), (1, 2)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "steps", "code", "lifted"),
    [
        ('"ajar" in flaws', "True", ENTER, "bad", {}),
        ("self.ajar or", "True or", ENTER, "bad", {}),
        (
            'model = "door"',
            'model = "door.py:Door"',
            ENTER,
            "good",
            {"model": "specs/door.py:Door"},
        ),
        ('"rang": self.rang, ', "", ENTER, "good", {}),
        ("# more", 'ignore = ["lit"]', LIGHT, "good", {"ignored": ["lit"]}),
        ("# more", "detour = true", LIGHT, "good", {"detour": True, "follows": [0, 0, 1, 1]}),
    ],
)
def test_a_lifted_run_is_reproduced(quorate, old, new, steps, code, lifted):
    project(old, new)
    ran = quorate("replay", record(steps), "--against", "real", "--json", "out.json")
    assert (ran.status, ran.ending) == (0, ("reproduced", "implementation", 4))
    assert (ran.replayed["property"], ran.replayed["code"]) == ("fits", code)
    assert {key: ran.replayed["lifted"][key] for key in lifted} == lifted
    assert ("admit(caller1)  (detour)" in ran.out) is ("detour" in lifted)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "steps", "status", "told"),
    [
        ("c: self.passed[c]", "c: self.loud and c in self.rang", ENTER, 3, "without flaws too"),
        (SHOWN, "", ENTER, 3, "reads what the adapter does not show: passed"),
        (SHOWN, SHOWN + " | {min(self.passed): IGNORE}", ENTER, 3, "show: passed[caller1]"),
        (SHOWN, SHOWN + " | {min(self.passed): any_of(IGNORE)}", ENTER, 3, "show: passed[caller1]"),
        ("loud, ajar", "loud", ENTER, 3, "flaws, no run of door follows step 2 of the trace"),
        ("# more", "max_states = 1", ENTER, 3, "within max_states = 1, no run"),
        ("inside=inside", "inside=inside, lit=True", ENTER, 3, "no initial state of door"),
        ("", "", LIGHT, 3, "follows step 2 of the trace, light()"),
        (', ajar" }', '" }\ndetour = true', LIGHT, 3, "no run"),
        (', ajar" }', '" }\nignore = ["inside"]', ENTER, 3, "to where fits is violated"),
        ('"guests" }', '"guests", seats = 2 }', ENTER, 2, "seats = 2, but the trace has 1"),
    ],
)
def test_outcomes(quorate, old, new, steps, status, told):
    project(old, new)
    ran = quorate("replay", record(steps), "--against", "real", "--json", "out.json")
    assert ran.status == status
    if status == 2:
        assert told in ran.out + ran.err
    else:
        assert (ran.replayed["outcome"], ran.replayed["code"]) == ("inconclusive", "open")
        assert told in ran.replayed["reason"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "told"),
    [
        ('"guests" }', "3 }", "guests = 3, but the trace has 2"),
        ("# more", 'ignore = ["lid"]', "[[lifts]] 'real': unknown variable"),
        ("# more", 'through = ["room"]', "['badges', 'room']"),
        ("# more", 'implementation = "x"', "unknown implementation 'x' of door"),
        ('callers = "guests"', "", "door needs `parameters = { callers = ... }`"),
        ("{ callers =", "{ caller =", "did you mean 'callers'"),
        ("{ crowds =", "{ crowd =", "unknown flaw"),
        ("loud, ajar", "open", "Door has no flaw 'open'"),
        ("@refines(Room)", "", "Door has no @refines that leads to Room"),
        ('model = "door"', 'model = "room"', "room has no implementation"),
    ],
)
def test_a_wrong_lift_is_refused(quorate, old, new, told):
    test_outcomes(quorate, old, new, ENTER, 2, told)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("hidden", "steps", "name", "kind", "told"),
    [
        ("", ENTER, "will_fit", "step", "Room, will_fit is violated by the last step"),
        (SHOWN, ENTER, "will_fit", "step", "reads what the adapter does not show"),
        ("", LIGHT, "deadlock", "deadlock", "only a claim about the last state or step"),
        ("", ENTER, "deadlock", "deadlock", "light() is enabled in the last state"),
    ],
)
def test_kinds_of_claim(hidden, steps, name, kind, told):
    project(hidden)
    loaded = replay.load(record(steps, property=name, property_kind=kind))
    assert told in replay.run(loaded, "real").reason


@pytest.mark.parametrize(
    ("old", "new", "last", "told"),
    [
        ("require(guest not in self.inside)", "", ENTER[1], "its last step changes nothing"),
        ("# more", "detour = true", "light()", "no run of door"),
    ],
)
def test_a_step_that_the_mapping_hides_breaks_no_claim(old, new, last, told):
    project(old, new)
    loaded = replay.load(record((*ENTER, last), property="fills", property_kind="step"))
    assert told in replay.run(loaded, "real/correct").reason


@pytest.mark.slow
@pytest.mark.parametrize(
    "damage",
    [
        lambda found: replace(found, labels=found.labels[::-1]),
        lambda found: replace(found, stages=found.stages[::-1]),
        lambda found: type(found)(found.states[:-1], found.labels[:-1], found.stages[:-1]),
    ],
)
def test_a_wrong_run_is_an_internal_error(monkeypatch, damage):
    project()
    run = LiftingSearch.run
    monkeypatch.setattr(LiftingSearch, "run", lambda self, **_: damage(run(self)))
    with pytest.raises(InternalDisagreement):
        replay.run(replay.load(record()), "real")


@pytest.mark.parametrize(
    ("more", "told"),
    [
        ('[no_code]\ncrowds = " "', "crowds: must be its reason"),
        ('[no_code]\ncrowd = "why"', "[no_code]: unknown flaw"),
        ('[[implementations]]\nname = "real"', "taken by an implementation"),
    ],
)
def test_a_wrong_manifest_is_refused(quorate, more, told):
    project("# more", more)
    assert told in quorate("list", "specs/room.py").err


@pytest.mark.slow
@pytest.mark.parametrize("code", ["paxos", *when_deep("two-phase-commit")])
def test_the_code_conforms_to_the_built_in_targets(quorate, code):
    ran = quorate("conform", f"{code}-mapped", "--against", code, "--workers", 1)
    assert ran.status == 0, ran.out


@pytest.mark.slow
def test_a_chain_whose_ends_have_records_of_one_name_is_exported(quorate):
    ran = quorate("export", "paxos-mapped", "--to", "tla", "--out", "out")
    assert ran.status == 0
    assert {"out/Voting.tla", "out/Voting_2.tla", "out/Paxos.tla"} <= set(ran.out.split())


def test_the_table_shows_why_a_flaw_is_about_no_code():
    manifest = find("transaction-commit").manifest
    bare = tuple(replace(one, implementation=None) for one in manifest.instances)
    manifest = replace(manifest, instances=bare, no_code={"abort_after_yes": "a thought"})
    *_, explained, other = render([manifest], replayed).splitlines()
    assert "| about no code: a thought | none |" in explained
    assert "| - | - |" in other


def test_the_suggested_configuration_finds_several_manifests_in_a_folder(quorate):
    project()
    Path("pyproject.toml").write_text("")
    Path("pyproject.toml").write_text(quorate("ci").err.partition("for example:")[2])
    assert {one.name for _, one in manifests_of(*read_configuration(None))} == {"door", "room"}


def test_a_broken_manifest_is_reported_once(quorate, monkeypatch):
    project('implementation = "real"', 'implementation = "reel"')
    Path("specs/pyproject.toml").write_text('[tool.quorate]\nmanifests = ["."]')
    monkeypatch.chdir("specs")
    assert quorate("check", "room").err.count("unknown implementation 'reel'") == 1


@pytest.mark.slow
def test_ci_lifts_and_notices_a_change_to_the_code_or_a_mapping(quorate, monkeypatch):
    for name in ("GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY"):
        monkeypatch.delenv(name, raising=False)
    project()
    job = quorate("ci", "--json", "-").job("replay")
    assert (job["model"], job["implementation"]) == ("room", "real")
    assert (job["standing"], job["result"]["verdict"]) == ("expected", "correct")
    assert quorate("ci", "--json", "-").job("replay")["cached"]
    project('"ajar" in flaws', "True")
    ran = quorate("ci", "--json", "-")
    assert ran.status == 1
    assert ran.job("replay")["result"]["verdict"] == "mistaken"
    project("inside=inside", "inside=inside, lit=True")
    undecided = quorate("ci", "--json", "-").job("replay")["result"]
    assert undecided["verdict"] == "doubted"
    lifted = undecided["with_flaws"]
    assert (lifted["outcome"], "no initial state" in lifted["reason"]) == ("inconclusive", True)


@pytest.mark.slow
@pytest.mark.usefixtures("shared_instances")
def test_the_manual_shows_what_the_command_prints(quorate, monkeypatch):
    monkeypatch.delenv("COLUMNS")
    trace = CORPUS / "transaction-commit" / "C03-heuristic-commit.itf.json"
    printed = quorate("replay", trace, "--against", "two-phase-commit").out.partition("\n\n")[0]
    assert "lifted to" in printed
    page = (CORPUS.parents[1] / "docs/reference/campaign.md").read_text(encoding="utf-8")
    quoted = page.partition("--against two-phase-commit\n...\n")[2].partition("...")[0]
    assert quoted
    assert quoted in f"{printed}\n"
