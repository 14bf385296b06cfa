"""Fairness and claims of progress in TLA+: as written, and judged by TLC where it is installed."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import resolve_settings
from quorate.api.functions.export import export_model
from quorate.benchmarks import tlc
from quorate.benchmarks.agreement import compare_with_tlc
from quorate.checkers.errors import InternalDisagreement
from quorate.language.tla_export import enabled_values
from quorate.language.tla_export.module import TlaModule, TlcChecks, write_module
from quorate.tests.depth import by_depth
from quorate.tests.generated.ir.progress import HEAD, progress_instance
from quorate.tests.generated.sources import instance_of
from quorate.tests.reference_progress import Answer, Runs

from .test_tla import definition, syntax_errors

pytestmark = pytest.mark.filterwarnings("ignore:int argument support")
needs_tlc = pytest.mark.skipif(tlc.tlc_command() is None, reason=tlc.HOW)

POST = f"""{HEAD}
    sends = strong_fairness("send", per="node")
    arrives = weak_fairness(deliver, each=True)
    moves = weak_fairness("send", "receive")

    @action
    def send(self, node: Node, urgent: bool) -> None:
        within(len(self.mail) < 1, "more mail")
        self.mail.add(Note(node, 7))
    @deliver
    def receive(self, note: Note) -> None:
        require(note in self.mail)
        self.mail.remove(note)
        self.owner = note.to
    @drop
    def lose(self) -> None:
        self.mail.clear()

    def waits(self, node: Node) -> bool:
        return self.at[node] == 0
    def calm(self) -> bool:
        return self.flag
    @leads_to(when="waits", faults_stop=True)
    def served(self, node: Node) -> bool:
        return self.owner == node
    @eventually(once="calm")
    def begins(self) -> bool:
        return self.owner is not None
    @always_eventually(assuming=("arrives",))
    def drains(self) -> bool:
        return len(self.mail) == 0
    @eventually_always(assuming=())
    def rests(self) -> bool:
        return self.owner is None
"""


def post(*checked: str) -> TlaModule:
    return write_module(instance_of(POST).ir, TlcChecks(checked, symmetry=True))


def test_fairness_and_claims_read_as_one_would_write_them() -> None:
    text = post("served").text
    code = "\n".join(line for line in text.splitlines() if not line.startswith("\\*"))
    written = {
        "sends": r"\A node \in nodes : SF_vars(\E urgent \in BOOLEAN : send(node, urgent))",
        "arrives": r"\A note \in receive_note_values : WF_vars(receive(note))",
        "receive_note_values": "{[to |-> node1, number |-> 7], [to |-> node2, number |-> 7]}",
        "FairSpec": r"Spec /\ sends /\ arrives /\ moves",
        "FairSpec_drains": r"Spec /\ arrives",
        "served": r"<>[][NoFault]_vars => (\A node \in nodes : (at[node] = 0) ~> (owner = node))",
        "begins": "<>[]flag => <>(owner # None)",
        "drains": "[]<>(Cardinality(mail) = 0)",
        "rests": "<>[](owner = None)",
    }
    assert {name: definition(code, name) for name in written} == written
    assert definition(code, "moves") == f"WF_vars({definition(code, 'NoFault')})"
    assert text.count("is a guard here: it disables send.") == 2


def test_progress_is_never_checked_with_symmetry() -> None:
    assert "SYMMETRY" in post().configuration
    made = post("served", "drains")
    assert "SYMMETRY" not in made.configuration + made.further["Generated_drains"]


def test_each_claim_is_configured_with_its_own_fairness(tmp_path: Path) -> None:
    (tmp_path / "post.py").write_text(POST.replace("Nodes", "Nodes = parameter(2)"))
    model = find(str(tmp_path / "post.py"))
    export_model(model, resolve_settings(model), tmp_path)
    found = {path.stem: " ".join(path.read_text().split()) for path in tmp_path.glob("*.cfg")}
    for stem, specification, claims in [
        ("Generated", "FairSpec", "served begins"),
        ("Generated_drains", "FairSpec_drains", "drains"),
        ("Generated_rests", "Spec", "rests"),
    ]:
        assert f" {specification} INVARIANTS TypeOK PROPERTIES {claims} \\*" in found[stem]
        assert "node2 = node2" in found[stem]
    assert "-config Generated_rests.cfg" in found["Generated"]


def test_an_incomplete_list_of_values_is_said(monkeypatch: pytest.MonkeyPatch) -> None:
    assert not post("served").warnings
    monkeypatch.setattr(enabled_values, "MOST_STATES", 2)
    assert "incomplete search" in post("served").warnings[0]
    assert not post("rests").warnings


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_the_syntax_of_generated_claims_is_right(seed: int) -> None:
    ir = progress_instance(seed, claims=12).ir
    assert syntax_errors(write_module(ir, TlcChecks([p.name for p in ir.properties])).text) == []


@pytest.mark.slow
def test_only_the_same_verdict_counts_as_agreement() -> None:
    def compared(output: str) -> str:
        return next(compare_with_tlc(instance_of(POST), ["rests"], ["echo", output], 60))

    assert compared("Error: Temporal properties were violated.").endswith("TLC agrees")
    with pytest.raises(InternalDisagreement, match="the opposite"):
        compared("No error has been found.")
    with pytest.raises(InternalDisagreement, match="TLC fails"):
        compared("Error: Invariant TypeOK is violated.")


@pytest.mark.slow
@needs_tlc
@pytest.mark.parametrize("seed", range(by_depth(1, 24)))
def test_tlc_judges_generated_claims_as_the_twin_does(seed: int) -> None:
    """For TLC an empty claim holds. Claims that hold share a run, since Java starts slowly."""
    instance = progress_instance(seed, claims=8)
    answers = Runs(instance).answers()

    def holds(*names: str) -> bool:
        module = write_module(instance.ir, TlcChecks(names, symmetry=True))
        return tlc.progress_by_tlc(module, tlc.tlc_command() or [], 60)

    assert holds(*(name for name in answers if answers[name] in (Answer.HOLDS, Answer.EMPTY)))
    assert [name for name in answers if answers[name] is Answer.VIOLATED and holds(name)] == []
