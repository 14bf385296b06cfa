"""`quorate replay`: outcomes, exit statuses, JSON, and traces that cannot be used."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.settings import stored
from quorate.api.running.instances import build
from quorate.api.running.replay import load
from quorate.checkers.code.conformance.result import campaign_meta
from quorate.language.values.labels import Trap
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import ADAPTER, MANIFEST, write
from quorate.traces import Outcome, Trace, TraceMeta, itf

IMPLEMENTATION = '\n[[implementations]]\nname = "lock"\nadapter = "lock_adapter:Adapter"\n'


@pytest.fixture
def stolen(lock: str, tmp_path: Path) -> Path:
    """A trace in which two clients hold the lock; with an implementation beside the spec."""
    write(tmp_path, "lock_adapter.py", ADAPTER)
    write(tmp_path, "manifest.toml", MANIFEST + IMPLEMENTATION)
    return save(tmp_path / "stolen.itf.json", lock)


def save(path: Path, model: str, outcome: Outcome = Outcome.REPRODUCED) -> Path:
    """Take the lock twice, with the flaw; as a file."""
    instance = build(registry.find(model), {"clients": 2}, ("steal",))
    reference = instance.reference()
    (state,) = reference.initial_states()
    assert not isinstance(state, Trap)
    states = [state]
    labels = []
    for index in (0, 1):
        takes = [t for t in reference.successors(states[-1]) if t.label.action == "take"]
        step = takes[0] if index == 0 else takes[-1]
        assert not isinstance(step.target, Trap)
        states.append(step.target)
        labels.append(step.label)
    meta = TraceMeta(
        model=model,
        parameters=stored(instance.parameters),
        flaws=("steal",),
        property="exclusive",
        property_kind="always",
        outcome=outcome,
    )
    names = tuple(v.name for v in instance.ir.variables)
    trace = Trace(names, tuple(states), tuple(labels), meta)
    itf.write(trace, path, instance.ir, instance.universe)
    return path


@pytest.mark.slow
def test_a_pass_lists_what_was_not_checked_under_v(
    quorate: Quorate, stolen: Path, tmp_path: Path
) -> None:
    source = f"""{ADAPTER}
from quorate.harness.outside import note_omission
from quorate.support.omissions import OmissionKind

class Limited(Adapter):
    def start(self, parameters, flaws):
        note_omission(OmissionKind.OUT_OF_SCOPE.of("the weather"))
        return super().start(parameters, flaws)
"""
    limited = f"{write(tmp_path, 'limited.py', source)}:Limited"
    words = "replay", stolen, "--against", limited, "--fixed"
    assert "the weather" not in quorate(*words).out
    assert "the weather" in quorate(*words, "-v").out


@pytest.mark.slow
def test_fixed_fails_on_code_that_has_the_mistake(
    quorate: Quorate, stolen: Path, tmp_path: Path
) -> None:
    source = f"""{ADAPTER}
class Stealing(Adapter):
    def start(self, parameters, flaws):
        return super().start(parameters, ("steal",))
"""
    wrong = f"{write(tmp_path, 'stealing.py', source)}:Stealing"
    assert quorate("replay", stolen, "--against", wrong).status == 0
    assert quorate("replay", stolen, "--against", wrong, "--fixed").status == 1
    assert quorate("replay", stolen, "--against", "lock", "--fixed").status == 0
    assert quorate("replay", stolen, "--fixed").status == 0  # the only implementation
    assert "Exit status: 0" in quorate("replay", "--help").out


def test_on_the_spec(quorate: Quorate, stolen: Path) -> None:
    ran = quorate("replay", stolen, "--json", "-")
    assert (ran.status, ran.err) == (0, "")
    assert ran.ending == ("reproduced", "spec", 2)


def test_on_the_implementation_with_the_same_flaw(quorate: Quorate, stolen: Path) -> None:
    ran = quorate("replay", stolen, "--against", "lock", "--json", "-")
    assert ran.status == 0
    assert (ran.ending, ran.replayed["against"]) == (("reproduced", "implementation", 2), "lock")


def test_on_the_correct_implementation(quorate: Quorate, stolen: Path) -> None:
    ran = quorate("replay", stolen, "--against", "lock/correct", "--json", "-")
    assert ran.status == 1
    (document,) = ran.json["traces"]
    assert (document["outcome"], document["on"]) == ("step_refused", "implementation")
    assert (document["step"], document["reason"]) == (2, "taken")
    assert ran.json["status"] == 1


@pytest.mark.slow
def test_the_first_line_says_what_is_wrong_with_the_code(
    quorate: Quorate, stolen: Path, lock: str, tmp_path: Path
) -> None:
    """The same word, "reproduced", stands for a flaw that is switched on and for a mistake."""
    switched = "reproduced, as it should be"
    mistake = "the code has this mistake: it follows the flawed design to where exclusive fails"
    none = (
        "the code does not have this mistake: it diverges from the flawed design at step 2, take("
    )
    always = ADAPTER.replace('"steal" in flaws', "True")
    for name, code, with_flaw, without in (
        ("lock_adapter.py", ADAPTER, switched, none),
        ("always.py", always, mistake, mistake),
        ("never.py", ADAPTER.replace('"steal" in flaws', "False"), none, none),
    ):
        against = f"{write(tmp_path, name, code)}:Adapter"
        for told, behind in ((with_flaw, ""), (without, "/correct")):
            ran = quorate("replay", stolen, "--against", f"{against}{behind}")
            assert ran.out.splitlines()[0].startswith(told), ran.out
    closed = ADAPTER.replace("if self.holders and not self.steal", "if True")
    ran = quorate("replay", stolen, "--against", f"{write(tmp_path, 'closed.py', closed)}:Adapter")
    first = ran.out.splitlines()[0]  # not that it has no mistake: it never came to that step
    assert first.startswith("the code differs from the spec at step 1, take(")
    assert first.endswith("takes this step, too, so the code is not cleared of the mistake")
    refuses = ADAPTER.replace("if self.holders and not self.steal", "if self.holders or self.steal")
    against = f"{write(tmp_path, 'half.py', refuses)}:Adapter"
    ran = quorate("replay", stolen, "--against", against, "--json", "-")
    assert ran.json["traces"][0]["code"] == "bad"
    assert "not reproduced, though the flaw is switched on" in ran.json["traces"][0]["reading"]


def test_an_adapter_of_ones_own(quorate: Quorate, stolen: Path, tmp_path: Path) -> None:
    assert quorate("replay", stolen, "--against", f"{tmp_path}/lock_adapter.py:Adapter").status == 0


def test_another_outcome_than_expected(quorate: Quorate, lock: str, tmp_path: Path) -> None:
    path = save(tmp_path / "t.itf.json", lock, Outcome.STEP_REFUSED)
    ran = quorate("replay", path, "--json", "-")
    assert ran.status == 1
    assert (ran.replayed["expected"], ran.replayed["as_expected"]) == ("step_refused", False)


def test_an_adapter_that_breaks(quorate: Quorate, stolen: Path, tmp_path: Path) -> None:
    write(tmp_path, "bad.py", ADAPTER.replace("self.lock = RealLock", "self.lock = FakeLock"))
    ran = quorate("replay", stolen, "--against", f"{tmp_path}/bad.py:Adapter", "--json", "-")
    assert ran.status == 2
    assert ran.json["traces"][0]["outcome"] == "adapter_error"
    assert "FakeLock" in ran.json["traces"][0]["reason"]


def test_a_control_that_is_none_is_named(quorate: Quorate, stolen: Path, tmp_path: Path) -> None:
    text = ADAPTER.replace("control = Control.IN_PROCESS", "control = 'all'")
    write(tmp_path, "bad.py", text)
    ran = quorate("replay", stolen, "--against", f"{tmp_path}/bad.py:Adapter")
    assert (ran.status, "`control` is 'all'; allowed: Control.IN_PROCESS" in ran.err) == (2, True)


def test_a_folder_of_traces(quorate: Quorate, stolen: Path, tmp_path: Path) -> None:
    write(tmp_path, "more/deep/copy.itf.json", stolen.read_text())
    write(tmp_path, "more/other.json", "not a trace")
    ran = quorate("replay", tmp_path / "more", stolen, "--json", "-")
    assert ran.status == 0
    assert len(ran.json["traces"]) == 2


def test_the_spec_is_found_beside_the_trace(
    quorate: Quorate, lock: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as there:
        there.chdir(tmp_path)
        path = save(tmp_path / "t.itf.json", "lock.py:Lock")
    assert quorate("replay", path).status == 0
    (tmp_path / "quorate-traces" / "deeper").mkdir(parents=True)
    moved = path.rename(tmp_path / "quorate-traces" / path.name)
    assert quorate("replay", moved).status == 0
    ran = quorate("replay", moved.rename(tmp_path / "quorate-traces" / "deeper" / path.name))
    assert ran.status == 2
    assert (
        "its spec lock.py:Lock is neither here nor beside the trace, nor one folder up" in ran.err
    )


def test_one_bad_trace_does_not_hide_the_others(
    quorate: Quorate, stolen: Path, tmp_path: Path
) -> None:
    broken = write(tmp_path, "broken.itf.json", stolen.read_text()[:-50])
    ran = quorate("replay", broken, stolen, "--json", "-")
    assert ran.status == 2
    assert [d["outcome"] for d in ran.json["traces"]] == ["error", "reproduced"]
    assert str(broken) in ran.err


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edit", "complaint"),
    [
        (lambda d: d["#meta"].pop("format"), "not by Quorate"),
        (lambda d: d["#meta"].update(model="lok"), "unknown model 'lok'"),
        (lambda d: d["#meta"].update(flaws=["tseal"]), "has no flaw 'tseal'"),
        (lambda d: d["#meta"]["parameters"].update(clients=77), "out of range"),
        (lambda d: d["#meta"]["parameters"].update(size=1), "unknown parameter"),
        (lambda d: d["states"][1].pop("holds"), "holds"),
        (lambda d: d.pop("states"), "states"),
    ],
)
def test_a_damaged_or_foreign_trace(
    quorate: Quorate, stolen: Path, edit: object, complaint: str
) -> None:
    document = json.loads(stolen.read_text())
    assert callable(edit)
    edit(document)
    stolen.write_text(json.dumps(document))
    ran = quorate("replay", stolen)
    assert (ran.status, ran.out) == (2, "")
    assert complaint in ran.err
    assert str(stolen) in ran.err
    assert "Traceback" not in ran.err


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        (["{stolen}", "--against", "lokc"], "did you mean 'lock'?"),
        (["{stolen}", "--against", "{here}/lock_adapter.py:Nothing"], "allowed: "),
        (["{stolen}", "--against", "{here}/lock_adapter.py:RealLock"], "RealLock"),
        (["{here}/nothing.itf.json"], "cannot read the trace"),
        (["{here}/here"], "no traces (*.itf.json) in this folder"),
        ([], "Missing argument"),
        (["{stolen}", "--json", "{here}/no/where.json"], "does not exist"),
    ],
)
def test_wrong_usage(
    quorate: Quorate, stolen: Path, tmp_path: Path, words: list[str], complaint: str
) -> None:
    ran = quorate("replay", *(w.format(stolen=stolen, here=tmp_path) for w in words))
    assert ran.status == 2
    assert complaint in ran.err
    assert "Traceback" not in ran.err


@pytest.mark.slow
def test_what_the_adapter_hides_proves_nothing(quorate: Quorate, stolen: Path) -> None:
    """The second client is not seen, and what correct code refuses is swallowed."""
    hides = ADAPTER.replace("raise StepRefused", "return  # ").replace(
        "from quorate.harness import", "from quorate.harness import IGNORE,"
    )
    hides = hides.replace("in self.lock.holders", "in self.lock.holders if not c.index else IGNORE")
    write(stolen.parent, "lock_adapter.py", hides)
    ran = quorate("replay", stolen, "--against", "lock/correct", "--json", "-")
    assert (ran.replayed["outcome"], ran.grade) == ("reproduced", ("open", "not_shown"))
    assert ran.doubts == {"unshown_state": ["exclusive"]}
    assert "take(client2) changes: holds[client2]" in ran.replayed["reading"]


VOTE = """
from quorate.language import Spec, action, flaw, invariant, require
from quorate.harness import Control

class Vote(Spec):
    small: bool = flaw("one vote is a quorum")
    yes: int = 0

    @action
    def vote(self) -> None:
        require(self.yes < 1)
        self.yes += 1

    @invariant
    def undecided(self) -> bool:
        return self.yes < (1 if self.small else 2)

class Tally:
    control = Control.IN_PROCESS
    yes = 0

    def start(self, parameters, flaws):
        return Tally()

    def apply(self, label, before, after):
        self.yes += 1

    def project(self):
        return {"yes": self.yes}

    def close(self):
        pass
"""


def test_a_flaw_that_acts_only_in_the_property_proves_nothing(
    quorate: Quorate, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    write(tmp_path, "vote.py", VOTE)
    assert quorate("check", "vote.py:Vote", "--flaw", "small").status == 1
    ran = quorate("replay", "quorate-traces", "--against", "vote.py:Tally/correct", "--json", "-")
    assert (ran.replayed["outcome"], ran.grade) == ("reproduced", ("open", "not_shown"))
    assert "the same steps" in ran.replayed["reading"]  # It is not the adapter that hides it.


@pytest.mark.slow
@pytest.mark.parametrize("copies", [1, 2])
def test_a_failure_of_the_code_says_first_that_the_code_was_not_run(
    quorate: Quorate, stolen: Path, copies: int
) -> None:
    loaded = load(stolen)
    meta = replace(campaign_meta(loaded.instance, ""), model=loaded.trace.meta.model)
    instance = loaded.instance
    itf.write(replace(loaded.trace, meta=meta), stolen, instance.ir, instance.universe)
    ran = quorate("replay", *[stolen] * copies)
    assert ran.status == 0
    assert "the code was not run" in ran.out.splitlines()[0]
    assert "--against" in ran.out
    assert "no claim" not in ran.out
    assert quorate("replay", stolen).out.startswith("reproduced on spec")
    assert "not run" not in quorate("replay", *[stolen] * copies, "--against", "lock").out
