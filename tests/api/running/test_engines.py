"""The symbolic engines at the command line: options, statuses, objects, traces."""

from __future__ import annotations

import json
import signal
from pathlib import Path

import pytest

from quorate.checkers.specs.symbolic.queries import SmtSolver
from quorate.tests.cli.commands.test_check import COUNTER
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, write
from quorate.tests.cli.terminal.test_interrupts import interrupted, write_long_search
from quorate.tests.depth import when_deep


@pytest.mark.slow
def test_a_counterexample_is_a_trace_like_any_other(quorate: Quorate, lock: str) -> None:
    ran = quorate("check", lock, "--flaw", "steal", "--engine", "bmc", "--json", "-")
    found = ran.json
    assert (ran.status, found["engine"], found["verdict"]) == (1, "bmc", "violated")
    (violation,) = found["violations"]
    assert (violation["property"], violation["length"]) == ("exclusive", 3)
    assert violation["trace"].endswith(".steal.bmc.exclusive.itf.json")
    assert quorate("replay", violation["trace"]).status == 0
    assert "--engine bmc" in found["command"]
    again = quorate(*found["command"].split()[1:], "--json", "-")
    assert again.json["violations"] == found["violations"]


@pytest.mark.slow
def test_an_engine_that_counts_no_states_says_so(quorate: Quorate, lock: str) -> None:
    ran = quorate("check", lock, "--engine", "bmc", "--json", "-")
    found = ran.json
    assert (ran.status, found["verdict"], found["witnesses"]) == (0, "holds", {"held": 2})
    nothing = ("distinct_states", "generated_states", "states_per_second")
    assert [found[key] for key in nothing] == [None, None, None]
    assert {query["answer"] for query in found["queries"]} == {"sat", "unsat"}
    assert all(query["seconds"] >= 0 and query["purpose"] for query in found["queries"])
    shown = quorate("check", lock, "--engine", "bmc").out
    assert "no run of different states is longer than 2" in shown
    assert "queries" in shown
    assert "distinct states" not in shown


@pytest.mark.slow
def test_a_limit_is_inconclusive_and_no_pass(quorate: Quorate, lock: str) -> None:
    ran = quorate("check", lock, "--engine", "bmc", "--max-depth", "1", "--json", "-")
    assert (ran.status, ran.json["verdict"], ran.json["depth"]) == (3, "inconclusive", 1)
    assert "depth 1" in ran.json["reason"]
    assert ran.json["reason"].endswith(" 0 steps")


@pytest.mark.slow
def test_without_a_limit_there_is_one_of_time(quorate, tmp_path, monkeypatch) -> None:
    monkeypatch.setattr("quorate.checkers.specs.symbolic.bmc.SECONDS", 0.05)
    path = write(tmp_path, "counter.py", COUNTER)
    ran = quorate("check", f"{path}:Many", "--set", "nodes=12", "--engine", "bmc", "--json", "-")
    assert (ran.status, ran.json["verdict"]) == (3, "inconclusive")
    assert ran.json["reason"].startswith("the limit of 0.05 seconds was reached")


@pytest.mark.slow
def test_an_invariant_is_proved(quorate: Quorate, lock: str) -> None:
    words = "check", lock, "--engine", "induction", "--json", "-"
    ran = quorate(*words, "--property", "exclusive")
    found = ran.json
    assert (ran.status, found["verdict"], found["properties"]) == (
        0,
        "holds",
        {"exclusive": "holds"},
    )
    assert [(o["action"], o["answer"]) for o in found["obligations"]] == [
        ("", "proved"),
        ("take", "proved"),
        ("release", "proved"),
    ]
    whole = quorate(*words)
    (doubt,) = whole.json["doubts"]
    assert (whole.status, doubt["text"]) == (3, "claims that this engine cannot judge: held")


# The lock looks at a flag that says what `holds` says; nothing says that it does.
LOOSE = (
    LOCK.replace("not any(self.holds[c] for c in self.clients)", "not self.taken")
    .replace("] = each(False)\n", "] = each(False)\n    taken: bool = False\n")
    .replace("self.holds[client] = True", "self.holds[client] = True\n        self.taken = True")
    .replace("self.holds[client] = False", "self.holds[client] = False\n        self.taken = False")
)


def test_what_is_not_inductive_is_shown_by_a_step(quorate: Quorate, tmp_path: Path) -> None:
    path = write(tmp_path, "loose.py", LOOSE)
    ran = quorate("check", f"{path}:Lock", "--engine", "induction", "--json", "-")
    found = ran.json
    assert (ran.status, found["reason"]) == (3, "not inductive: exclusive")
    assert found["violations"] == []
    (step,) = found["unproved"]
    assert (step["kind"], step["length"]) == ("inductive", 2)
    assert "take breaks" in step["message"]
    assert "is not reachable" in step["message"]
    replayed = quorate("replay", step["trace"], "--json", "-")
    assert replayed.status == 0
    assert "whether the first state is reachable" in replayed.replayed["reason"]
    shown = quorate("check", f"{path}:Lock", "--engine", "induction", "-v").out
    assert "broken by take" in shown
    assert "out of a state that need not be reachable" in shown


@pytest.mark.slow
def test_a_step_out_of_a_reachable_state_is_a_violation(quorate: Quorate, lock: str) -> None:
    ran = quorate("check", lock, "--flaw", "steal", "--engine", "induction", "--json", "-")
    assert (ran.status, ran.json["verdict"]) == (1, "violated")
    assert [(v["property"], v["kind"]) for v in ran.json["violations"]] == [("exclusive", "always")]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        (["--engine", "bmc", "--workers", "2"], "--engine bmc has no --workers; it has: --max"),
        (["--engine", "bmc", "--symmetry"], "--engine bmc has no --symmetry"),
        (["--engine", "bmc", "--no-symmetry"], "--engine bmc has no --no-symmetry"),
        (["--engine", "bmc", "--max-states", "9"], "--engine bmc has no --max-states"),
        (["--engine", "bmc", "--k", "2"], "--engine bmc has no --k"),
        (["--engine", "bmc", "--property", "deadlock"], "does not look for deadlocks"),
        (["--engine", "bmc", "--max-depth", "0"], "is not a whole number from 1"),
        (["--engine", "induction", "--max-depth", "9"], "has no --max-depth; it has: --k"),
        (["--engine", "induction", "--k", "0"], "is not a whole number from 1"),
        (["--engine", "induction", "--property", "held"], "cannot check held, of the kind some"),
        (["--engine", "explore", "--k", "2"], "--engine explore has no --k"),
        (["--engine", "bcm"], "did you mean 'bmc'?"),
    ],
)
def test_options_that_an_engine_does_not_have(
    quorate: Quorate, lock: str, words: list[str], complaint: str
) -> None:
    ran = quorate("check", lock, *words)
    assert (ran.status, ran.out) == (2, "")
    assert complaint in " ".join(ran.err.split())


def test_a_manifest_says_what_is_inductive(quorate: Quorate, tmp_path: Path) -> None:
    path = write(tmp_path, "lock.py", LOCK)
    title = 'title = "A lock"'
    said = MANIFEST.replace(title, f'{title}\ninductive = ["exclusive"]')
    write(tmp_path, "manifest.toml", said)
    words = ("check", f"{path}:Lock", "--engine", "induction")
    ran = quorate(*words, "--json", "-")
    assert (ran.status, ran.json["properties"]) == (0, {"exclusive": "holds"})
    write(tmp_path, "manifest.toml", said.replace('["exclusive"]', '["exclusiv"]'))
    assert "[model] inductive: unknown claim" in " ".join(quorate(*words).err.split())
    write(tmp_path, "manifest.toml", said.replace('["exclusive"]', '["held"]'))
    assert "held (sometimes) is not an invariant" in quorate(*words).err


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, *when_deep(signal.SIGTERM)])
def test_an_interrupt_while_the_solver_works(tmp_path: Path, number: int) -> None:
    write_long_search(tmp_path, SmtSolver.ask)
    words = ["check", "counter.py:Many", "--set", "nodes=12", "--engine", "bmc", "--json", "-"]
    status, out, err = interrupted(tmp_path, *words, number=number)
    found = json.loads(out)
    assert (status, found["engine"], found["verdict"]) == (3, "bmc", "inconclusive")
    assert found["reason"].startswith("interrupted")
    assert "internal" not in err


ODD = """
from typing import Annotated
from quorate.language import *

class Nothing(Spec):
    pass

class Queue(Spec):
    nodes: Nodes
    waiting: Annotated[Seq[Node], at_most(3)] = empty()

    @action
    def wait(self, node: Node) -> None:
        require(len(self.waiting) < 3)
        self.waiting.append(node)

    @invariant
    def short(self) -> bool:
        return len(self.waiting) <= 3

class Unborn(Spec):
    nodes: Nodes
    there: Set[Node] = empty()

    @start
    def begin(self) -> None:
        require(len(self.there) > 0)

    @action
    def leave(self, node: Node) -> None:
        require(node in self.there)
        self.there.remove(node)

    @invariant
    def fine(self) -> bool:
        return all(node in self.there for node in self.there)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "status", "said"),
    [
        (["Nothing", "--engine", "prove"], 2, "there is no invariant to prove"),
        (["Nothing", "--engine", "induction"], 2, "there is no invariant to prove"),
        (
            ["Queue", "--set", "nodes=2", "--engine", "prove"],
            2,
            "cannot express sequences (in waiting)",
        ),
        (
            ["Queue", "--set", "nodes=2", "--engine", "prove"],
            2,
            "odd.py:10); --engine induction may prove it for the given sizes",
        ),
        (["Queue", "--set", "nodes=2", "--engine", "induction"], 0, "holds"),
        (["Unborn", "--set", "nodes=2", "--engine", "induction"], 2, "has no initial state"),
        (["Unborn", "--set", "nodes=2", "--engine", "prove"], 3, "there is no initial state"),
    ],
)
def test_odd_specs(
    quorate: Quorate, tmp_path: Path, words: list[str], status: int, said: str
) -> None:
    path = write(tmp_path, "odd.py", ODD)
    ran = quorate("check", f"{path}:{words[0]}", *words[1:])
    assert (ran.status, said in " ".join((ran.out + ran.err).split())) == (status, True)


@pytest.mark.slow
def test_a_failed_proof_is_shown_by_an_instance_of_its_own_size(quorate: Quorate) -> None:
    words = ("check", "two-phase-commit", "--engine", "prove", "--property", "AC1")
    ran = quorate(*words, "--json", "-")
    assert (ran.status, ran.json["verdict"], ran.json["parameters"]) == (
        3,
        "inconclusive",
        {"rms": 3},
    )
    (step,) = ran.json["unproved"]
    assert (step["kind"], step["length"]) == ("inductive", 2)
    assert ".rms-1.prove.AC1." in step["trace"]
    assert quorate("replay", step["trace"]).status == 0
    again = quorate(*words)
    assert "with rms=1\n" in again.out
    assert "every question is in the decidable fragment" in again.err


@pytest.mark.slow
def test_random_runs_find_what_is_saved_replayed_and_told_again(
    quorate: Quorate, lock: str
) -> None:
    options = ("--flaw", "steal", "--engine", "stateful", "--seed", "7", "--json", "-")
    found = quorate("check", lock, *options).json
    assert (found["engine"], found["verdict"]) == ("stateful", "violated")
    (violation,) = found["violations"]
    assert (violation["property"], violation["length"]) == ("exclusive", 3)
    assert quorate("replay", violation["trace"]).status == 0
    assert "--seed 7" in found["command"]
    again = quorate(*found["command"].split()[1:], "--json", "-").json
    assert (again["violations"], again["reach"]) == (found["violations"], found["reach"])


@pytest.mark.slow
def test_random_runs_that_find_nothing_prove_nothing(quorate: Quorate, lock: str) -> None:
    options = ("--engine", "stateful", "--runs", "30", "--max-depth", "5")
    ran = quorate("check", lock, *options, "--json", "-")
    assert ran.status == 3
    assert ran.json["reason"].startswith("the limit of 30 runs")
    reach = ran.json["reach"]
    assert (reach["runs"], reach["states"], reach["branches"]) == (30, 2, 0)
    assert not Path(".hypothesis").exists()


@pytest.mark.slow
def test_random_runs_are_taken_by_an_implementation_too(
    quorate: Quorate, lock: str, tmp_path: Path
) -> None:
    adapter = f"{write(tmp_path, 'adapter.py', ADAPTER)}:Adapter"
    options = ("--engine", "stateful", "--runs", "20", "--max-depth", "6")
    assert quorate("check", lock, *options, "--against", adapter).status == 3
    flawed = quorate("check", lock, "--flaw", "steal", "--property", "held", *options)
    assert flawed.status == 0
    parted = quorate(
        "check", lock, "--flaw", "steal", "--property", "held", *options,
        "--against", f"{adapter}/correct", "--json", "-",
    )  # fmt: skip
    assert parted.status == 1
    assert list(parted.violations) == ["conformance"]
    assert "step refused on the implementation" in parted.json["violations"][0]["message"]
    (trace,) = Path("quorate-traces").glob("*conformance*")
    assert quorate("replay", trace, "--against", f"{adapter}/correct").status == 1
    assert quorate("replay", trace, "--against", adapter).status == 0


def test_options_of_random_runs_are_no_others(quorate: Quorate, lock: str) -> None:
    for option in ("--runs", "--seed"):
        ran = quorate("check", lock, option, "3")
        assert (ran.status, ran.out) == (2, "")
        assert f"--engine explore has no {option}" in ran.err
    unknown = quorate("check", lock, "--engine", "stateful", "--against", "nobody")
    assert unknown.status == 2
    assert "nobody" in unknown.err
