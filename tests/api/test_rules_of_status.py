"""The rules of the status also hold for known bugs, small passes, pages and truth values."""

import re
from pathlib import Path

import pytest

from quorate import api
from quorate.api.running.conform import ConformRequest
from quorate.checkers.code.histories.specs import SpecModel
from quorate.checkers.code.interleaving.result import Interleaving
from quorate.checkers.code.stress.run import StressRunResult, StressVerdict
from quorate.support.omissions import INTERRUPTION, OmissionKind, Variant
from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]

SPEC = """
from quorate.language import Spec, invariant, request, require

class Pair(Spec):
    left: int = 0
    right: int = 0

    @request
    def add_left(self) -> None:
        require(self.left < {most})
        self.left += 1

    @request
    def add_right(self) -> None:
        require(self.right < {most})
        self.right += 1

    def begun(self) -> bool:
        return self.left > 0

    @invariant
    def small(self) -> bool:
        return self.left < 2 and self.right < 2
"""
MANIFEST = """
model = { name = "pair", spec = "pair:Pair", title = "A pair" }
[[instances]]
name = "only"
parameters = {}
"""
MEASURE = "measure --rates rates.toml --reach begun"


def write(most):
    Path("pair.py").write_text(SPEC.format(most=most))
    Path("manifest.toml").write_text(MANIFEST)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["review", "check --engine bmc", "mutate", MEASURE])
@pytest.mark.parametrize("most", [0, 1])
def test_a_spec_without_a_step_does_not_pass(quorate, command, most):
    write(most)
    Path("rates.toml").write_text('[rates]\nadd_left = "1 min"\nadd_right = "1 min"\n')
    ran = quorate(*command.split(), "pair.py", "--json", "-")
    assert ("no_step" in ran.doubts) == (most == 0)
    assert most or ran.status != 0


@pytest.mark.parametrize(
    ("omission", "stays"),
    [
        (OmissionKind.UNJUDGED_ANSWERS.of("no request was ever answered"), True),
        (Variant.NO_EFFECT_SEEN.of(), True),
        (OmissionKind.UNTESTED_GUARD.of("`take: self.holder is None`"), True),
        (OmissionKind.OVERRIDDEN_CODE.of("Store.save"), True),
        (OmissionKind.UNDRIVEN_ACTION.of("take"), False),
        (OmissionKind.UNREACHED_WITNESS.of("full"), False),
        (Variant.UNSTRUCK_FAULT.of("crash"), False),
    ],
)
def test_a_small_pass_explains_only_what_more_runs_might_reach(omission, stays):
    assert ConformRequest("code", quick=True).advised([omission])[-1].is_doubt == stays


@pytest.mark.parametrize(
    ("omission", "passes"),
    [
        (INTERRUPTION, False),
        (OmissionKind.UNSTARTED_TASK.of("worker"), False),
        (OmissionKind.UNREPEATED_FAILURE.of("a run"), False),
        (OmissionKind.ONE_SCHEDULE.of(), True),
    ],
)
def test_the_truth_of_an_interleaving(omission, passes):
    assert bool(Interleaving(schedules=2, different=2, omissions=(omission,))) == passes


@pytest.mark.parametrize(("lines", "verdict"), [(1, "inconclusive"), (4, "holds")])
def test_the_page_of_a_history_has_the_verdict_of_the_command(quorate, lines, verdict):
    events = [
        f'{{"process": 0, "type": "{kind}", "f": "{call}", "value": 1}}\n'
        for call in ("write", "read")
        for kind in ("invoke", "ok")
    ]
    Path("calls.jsonl").write_text("".join(events[:lines]))
    quorate("histories", "calls.jsonl", "--model", "register", "--html", "page.html")
    assert re.findall(r'"verdict":"(\w+)"', Path("page.html").read_text()) == [verdict]


@pytest.mark.slow
def test_the_page_of_stress_has_the_verdict_of_the_result(quorate, monkeypatch):
    def run(setup, faults, folder):
        (folder / "history.jsonl").touch()
        return StressRunResult(folder)

    def shown():
        result = api.stress("raft", html="page.html")
        page = Path("page.html").read_text()
        assert f"{result.outcome}: {result.reason}" in re.search(r'"headline":"(.*?)"', page)[1]
        return re.findall(r'"verdict":"(\w+)"', page), "it is a test" in page

    monkeypatch.setattr("quorate.checkers.code.stress.search.run", run)
    monkeypatch.setattr(
        StressRunResult, "verdict", next(one for one in StressVerdict if not one.status)
    )
    monkeypatch.setattr(StressRunResult, "reason", "in a sample")
    monkeypatch.setattr(StressRunResult, "omissions", (OmissionKind.NODE_EXIT.of("n1"),))
    assert shown() == (["inconclusive"], False)
    entry = '[[tool.quorate.accepted_doubts]]\nkind = "node_exit"\nbecause = "it is a test"\n'
    Path("pyproject.toml").write_text(entry)
    assert shown() == (["holds"], True)


@pytest.mark.slow
def test_a_spec_as_the_model_of_a_history_has_its_accepted_doubts(quorate):
    write(1)
    model = SpecModel(api.arguments.model_of("pair.py").spec)
    history = [{"process": 0, "type": "invoke", "f": "add_left"}]
    first = api.histories(history, model)
    assert not first
    kinds = {doubt.kind.name.lower() for doubt in first.doubts}
    entries = (f'[[accepted_doubts]]\nkind = "{kind}"\nbecause = "a test"\n' for kind in kinds)
    Path("manifest.toml").write_text(MANIFEST + "".join(entries))
    assert api.histories(history, model)


CODE = """
class Counts:
    left = right = 0

    def add_left(self):
        self.left += 1

    def add_right(self):
        self.right += 1
"""
ADAPTER = """
from counts import Counts
from quorate.harness import Control

class Session:
    def __init__(self):
        self.counts = Counts()

    def apply(self, label, before, after):
        getattr(self.counts, label.action)()

    def project(self):
        return {"left": self.counts.left, "right": self.counts.right}

    def close(self): ...

class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""
KNOWN = """
[[implementations]]
name = "counts"
adapter = "counts_adapter:Adapter"
expected = "diverges"
because = "it has no limits"
"""


@pytest.mark.slow
def test_code_with_two_listed_bugs_passes_ci(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,guard_steps=200")
    Path("pair.py").write_text(SPEC.replace("< {most}", "== 0"))
    Path("counts.py").write_text(CODE)
    Path("counts_adapter.py").write_text(ADAPTER)
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1')
    Path("manifest.toml").write_text(MANIFEST + KNOWN)
    ran = quorate("ci")
    line = " ".join(re.search(r"divergences = \[.*?\]", ran.out, re.DOTALL)[0].split())
    assert (ran.status, "add_left" in line, "add_right" in line) == (1, True, True)
    Path("manifest.toml").write_text(MANIFEST + KNOWN + line)
    assert quorate("ci").status == 0
    Path("manifest.toml").write_text(MANIFEST + KNOWN + line.partition(",")[0] + "]")
    assert quorate("ci").status == 1


STALE = """---- MODULE Once ----
(* --algorithm Once { variables x = 0; { set: x := 1; } } *)
Small == x # 2
====
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("section", "value", "kinds"),
    [
        ("INVARIANT", 1, []),
        ("PROPERTY", 1, ["module_warning"]),
        ("INVARIANT", 2, ["stale_translation"]),
    ],
)
def test_a_log_is_not_valid_for_a_module_that_is_in_doubt(quorate, section, value, kinds):
    module = Path("Once.tla")
    module.write_text(STALE)
    Path("Once.cfg").write_text(f"SPECIFICATION Spec\n{section} Small\n")
    quorate("translate", "Once.tla")
    module.write_text(module.read_text().replace("x := 1", f"x := {value}"))
    result = api.validate([{"event": "set", "global": {"x": 1, "pc": "Done"}}], "Once.tla")
    assert [doubt.kind.name.lower() for doubt in result.doubts] == kinds
    assert result.status == (3 if kinds else 0)
