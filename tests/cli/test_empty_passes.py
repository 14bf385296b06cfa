"""A check of nothing has a doubt and does not pass. A check of something has none."""

import json
from pathlib import Path

import pytest

from quorate.tests.cli.specs import write

pytest_plugins = "pytester"

SPECS = """
from quorate.harness import Control
from quorate.language import Spec, action, invariant, require


class Still(Spec):
    count: int = 0

    @invariant
    def small(self) -> bool:
        return self.count <= 2


class Idle(Still):
    @action
    def idle(self) -> None:
        pass


class Count(Still):
    @action
    def add(self) -> None:
        require(self.count < 2)
        self.count += 1


class Silent(Spec):
    count: int = 0

    @action
    def flip(self) -> None:
        self.count = 1 - self.count


class Session:
    def apply(self, label, before, after): ...

    def project(self):
        return {"count": 0}

    def close(self): ...


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""
MODULE = """---- MODULE Still ----
VARIABLE count
Init == count = 0
Next == UNCHANGED count
Small == count = 0
====
"""


@pytest.fixture
def doubts(quorate):
    write(Path(), "counts.py", SPECS)

    def of(*words):
        ran = quorate(*words, "--json", "-")
        found = ran.json["doubts"]
        assert ran.status == (0 if all(doubt.get("accepted") for doubt in found) else 3), ran
        return [doubt["kind"] for doubt in found]

    return of


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "rows", "expected"),
    [
        ("key-value", ["put,k,,", "get,k,,"], ["no_values"]),
        ("key-value", ["put,k,1,", "put,k,2,"], ["unobserved_writes"]),
        ("key-value", ["put,k,1,", "get,other,,"], ["unobserved_writes"]),
        ("key-value", ["get,k,,", "put,k,1,"], ["unobserved_writes"]),
        ("key-value", ["put,k,1,", "get,k,,1"], []),
        ("queue", ["enqueue,k,1,"], ["unobserved_writes"]),
        ("queue", ["enqueue,k,1,", "dequeue,k,,1"], []),
        ("counter", ["add,k,1,"], ["unobserved_writes"]),
        ("set", ["add,k,1,"], ["unobserved_writes"]),
        ("lock", ["acquire,k,,"], ["unobserved_writes"]),
        ("lock", ["acquire,k,,", "release,k,,"], []),
        ("counts.py:Count", ["add,,,"], ["unobserved_writes"]),
    ],
)
def test_a_history_in_which_no_answer_depends_on_another(doubts, model, rows, expected):
    lines = [f"ann,{row},{2 * at},{2 * at + 1}" for at, row in enumerate(rows)]
    write(Path(), "calls.csv", "\n".join(["client,op,key,value,result,start,end", *lines, ""]))
    assert doubts("histories", "calls.csv", "--model", model) == expected


def test_a_history_without_a_column_for_values(doubts):
    write(Path(), "calls.csv", "client,op,key,start,end\nann,put,a,1,2\nbob,get,a,5,6\n")
    assert doubts("histories", "calls.csv", "--model", "key-value") == ["no_values"]


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "python"])
def test_a_spec_that_never_moves(doubts, engine):
    assert doubts("check", "counts.py:Still", "--engine", engine) == ["no_step"]
    assert doubts("check", "counts.py:Idle", "--engine", engine) == ["no_step"]
    assert doubts("check", "counts.py:Count", "--engine", engine) == []


def test_a_module_that_never_moves(doubts):
    write(Path(), "Still.tla", MODULE)
    write(Path(), "Still.cfg", "INIT Init\nNEXT Next\nINVARIANT Small\n")
    assert doubts("check", "Still.tla") == ["no_step"]


def test_a_constraint_that_excludes_every_start(doubts):
    write(Path(), "Still.tla", MODULE.replace("====", "Late == count = 1\n===="))
    write(Path(), "Still.cfg", "INIT Init\nNEXT Next\nINVARIANT Small\nCONSTRAINT Late\n")
    assert "no_step" in doubts("check", "Still.tla")


@pytest.mark.slow
def test_a_review_without_claims(doubts):
    assert doubts("review", "counts.py:Silent") == ["no_claim"]


def test_a_trace_without_steps(doubts, quorate):
    write(Path(), "theirs.json", json.dumps({"vars": ["count"], "states": [{"count": 0}]}))
    quorate("import", "theirs.json", "--model", "counts.py:Count", "--out", "ours.itf.json")
    assert doubts("replay", "ours.itf.json", "--against", "counts:Adapter") == ["nothing_replayed"]


@pytest.mark.slow
def test_a_manifest_without_instances_among_others(doubts, quorate):
    model = '[model]\nname = "{0}"\nspec = "counts:{0}"\ntitle = "A count"\n'
    instance = '[[instances]]\nname = "small"\nparameters = {}\n'
    write(Path(), "a.manifest.toml", model.format("Count") + instance)
    write(Path(), "b.manifest.toml", model.format("Idle"))
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["."]\nworkers = 1\n')
    assert doubts("ci", "--junit", "u", "--sarif", "s", "--markdown", "m") == ["missing_instance"]
    assert quorate("ci").status == 3
    assert quorate("report", "--trials", 0).status == 3
    accepted = '[[accepted_doubts]]\nkind = "missing_instance"\nbecause = "It is only for logs."\n'
    write(Path(), "b.manifest.toml", model.format("Idle") + accepted)
    assert doubts("ci") == ["missing_instance"]
    assert quorate("ci").status == 0


@pytest.mark.slow
def test_fixtures_that_have_nothing_to_try(pytester):
    pytester.makepyfile(
        """
        import pytest

        @pytest.mark.interleave(schedules=3)
        async def test_alone():
            pass

        def test_no_trace(replay_corpus):
            replay_corpus()
        """
    )
    ran = pytester.runpytest_subprocess()
    ran.assert_outcomes(failed=2)
    ran.stdout.fnmatch_lines(["*doubt: all runs had the same schedule*", "*no trace was given*"])


def test_a_marked_test_says_that_it_had_fewer_runs_than_it_asked_for(pytester):
    pytester.makepyfile(
        """
        import asyncio
        import pytest
        from quorate.support import limits
        from quorate.tests.clock import ManualClock

        limits.time = ManualClock()

        @pytest.mark.interleave(schedules=10**9, time_limit=60, workers=1)
        async def test_sleepers():
            limits.time.advance(5)
            await asyncio.gather(asyncio.sleep(1), asyncio.sleep(1))
        """
    )
    ran = pytester.runpytest_subprocess()
    ran.stdout.fnmatch_lines(["*doubt: the time ran out after * of 1,000,000,000 schedules*"])


@pytest.mark.slow
def test_a_doubt_of_many_tests_is_listed_once(pytester):
    pytester.makepyfile(
        """
        import pytest

        @pytest.mark.parametrize("number", range(6))
        def test_no_trace(replay_corpus, number):
            replay_corpus()
        """
    )
    entry = '[[tool.quorate.accepted_doubts]]\nkind = "nothing_replayed"\nbecause = "None yet."'
    pytester.makepyprojecttoml(entry)
    brief = pytester.runpytest_subprocess().stdout.str()
    assert brief.count("no trace was given") == 1
    assert "PASSED 6 tests, which -v lists - accepted doubt: " in brief
    assert pytester.runpytest_subprocess("-v").stdout.str().count("no trace was given") == 6


APART = """
from typing import Annotated

from quorate.language import Bag, Spec, action, at_most, invariant, require


class Apart(Spec):
    left: int = 0
    right: int = 0
    unused: Annotated[Bag[bool], at_most(2)] = Bag()

    @action
    def add_left(self) -> None:
        require(self.left < 2)
        self.left += 1

    @action
    def add_right(self) -> None:
        require(self.right < 2)
        self.right += 1

    @invariant
    def empty(self) -> bool:
        return not self.unused
"""


def test_steps_that_a_reduction_skips_are_still_steps(quorate):
    write(Path(), "apart.py", APART)
    ran = quorate("check", "apart.py", "--partial-order", "--json", "-")
    assert (ran.status, ran.json["distinct_states"], ran.json["doubts"]) == (0, 1, []), ran
