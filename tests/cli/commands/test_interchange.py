"""`quorate export` and `quorate import`: the manual's lease in both directions, and wrong use."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.documents import OUTPUTS, block
from quorate.tests.cli.specs import write

TRANSCRIPT = OUTPUTS.read_text(encoding="utf-8")
LEASE = ("lease.py:Lease", "--set", "clients=3", "--flaw", "impatient")


@pytest.fixture(autouse=True)
def files(quorate: Quorate) -> None:
    """The manual's spec and a trace of Quint, in the folder that the test is in."""
    write(Path(), *block("spec"))
    (found,) = re.findall(r"<!-- file: (\S+) -->\n```json\n(.*?)```", TRANSCRIPT, re.DOTALL)
    write(Path(), *found)


def test_a_model_is_written_as_the_page_says(quorate: Quorate) -> None:
    ran = quorate("export", *LEASE, "--to", "tla")
    assert (ran.status, ran.out, ran.err) == (0, "Lease.tla\nLease.cfg\n", "")
    (name, part), *_ = re.findall(r"<!-- part of (\S+) -->\n```\n(.*?)```", TRANSCRIPT, re.DOTALL)
    assert part in Path(name).read_text()
    assert "exclusive" in Path("Lease.cfg").read_text()


@pytest.mark.slow
def test_a_refined_spec_comes_with_it_and_what_is_left_out_is_said(quorate: Quorate) -> None:
    ran = quorate("export", "voting", "--to", "tla", "--out", "new/folder")
    assert ran.status == 0
    assert ran.out.split() == [
        f"new/folder/{one}" for one in ("Consensus.tla", "Voting.tla", "Voting.cfg")
    ]
    assert "left out, as TLA+ cannot express it: can-choose" in ran.err


WAITING = """
from quorate.language import *

class Waiting(Spec):
    log: list[bool] = []
    goes_on = weak_fairness("add")

    @action
    def add(self):
        within(len(self.log) < 3, "longer logs")
        self.log.append(True)

    @eventually
    def long(self):
        return len(self.log) > 3
"""


@pytest.mark.parametrize(("states", "warned"), [(100, False), (2, True)])
def test_an_inconclusive_claim_is_no_incomplete_search(quorate, monkeypatch, states, warned):
    monkeypatch.setattr("quorate.api.functions.export._SIZING", states)
    write(Path(), "waiting.py", WAITING)
    ran = quorate("export", "waiting.py", "--to", "tla")
    assert (ran.status, "incomplete search" in ran.err) == (0, warned)


def test_traces_are_read_as_the_page_says(quorate: Quorate) -> None:
    pattern = r"<!-- output of import: (.*?) -->\n```\n(.*?)```"
    (words, output), (without, refusal) = re.findall(pattern, TRANSCRIPT, re.DOTALL)
    ran = quorate("import", *words.split())
    assert (ran.status, ran.out) == (0, output)
    again = quorate("replay", "quorate-traces/found.itf.json", "--json", "-")
    assert again.status == 0
    assert (again.replayed["outcome"], again.replayed["property"]) == ("reproduced", "exclusive")
    refused = quorate("import", *without.split(), "--out", "no.itf.json")
    assert (refused.status, refused.err) == (2, refusal)
    assert not Path("no.itf.json").exists()


def test_a_trace_goes_out_and_comes_back(quorate: Quorate) -> None:
    trace = "quorate-traces/found.itf.json"
    assert quorate("import", "found.itf.json", "--model", *LEASE).status == 0
    assert (
        quorate("export", trace, "--to", "tlc", "--model", LEASE[0], "--out", "tlc.json").status
        == 0
    )
    assert quorate("import", "tlc.json", "--model", *LEASE, "--out", "again.itf.json").status == 0
    first, again = (json.loads(Path(name).read_text()) for name in (trace, "again.itf.json"))
    assert first["states"] == again["states"]
    assert quorate("export", trace, "--to", "shiviz").out.startswith('lend(client1)\nclient1 {"cl')


def test_a_trace_is_drawn_with_or_without_its_spec(quorate: Quorate) -> None:
    lines = quorate("export", "found.itf.json", "--to", "mermaid").out.splitlines()
    assert lines[0] == "sequenceDiagram"
    assert any("1. step()" in line for line in lines)
    assert quorate("import", "found.itf.json", "--model", *LEASE).status == 0
    drawn = quorate("export", "quorate-traces/found.itf.json", "--to", "mermaid").out
    assert "participant p1 as client1" in drawn
    assert "2. give_up" in drawn


def test_traces_go_to_stdout_alone(quorate: Quorate) -> None:
    ran = quorate("import", "found.itf.json", "--model", *LEASE, "--out", "-")
    assert len(ran.json["states"]) == 4
    Path("quorate-traces").mkdir()
    Path("quorate-traces/a.b.itf.json").write_text(ran.out)
    drawn = quorate("export", "quorate-traces/a.b.itf.json", "--to", "mermaid", "--out", "-")
    assert drawn.out.startswith("sequenceDiagram")
    assert not Path("-").exists()


def test_a_pipe_is_written_to_and_not_replaced(quorate: Quorate) -> None:
    os.mkfifo("pipe")
    reader = os.open("pipe", os.O_RDONLY | os.O_NONBLOCK)
    try:
        assert quorate("import", "found.itf.json", "--model", *LEASE, "--out", "pipe").status == 0
        assert Path("pipe").is_fifo()
        assert len(json.loads(os.read(reader, 1 << 16))["states"]) == 4
    finally:
        os.close(reader)


def test_an_import_keeps_the_name_and_spares_the_file(quorate: Quorate) -> None:
    Path("found.itf.json").rename("run.2.json")
    assert "quorate-traces/run.2.itf.json" in quorate("import", "run.2.json", "--model", *LEASE).out
    ran = quorate("import", "quorate-traces/run.2.itf.json", "--model", *LEASE)
    assert (ran.status, "would be overwritten" in ran.err) == (2, True)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "told"),
    [
        (("export", "found.itf.json", "--to", "png"), "allowed are tla for a model, and mermaid"),
        (("export", "found.itf.json", "--to", "tlc"), "written by Quint, not by Quorate"),
        (("export", "nothing", "--to", "mermaid"), "cannot read the trace nothing"),
        (("export", "lease.py:Lease", "--to", "mermaid"), "for a model, allowed is --to tla"),
        (("export", "lease.py:Lease", "--to", "tla", "--out", "-"), "name a folder"),
        (("import", "found.itf.json", "--model", *LEASE, "--out", "no/x"), "does not exist"),
        (("export", "found.itf.json", "--to", "mermaid", "--set", "a=1"), "apply only to a model"),
        (
            ("export", "lease.py:Lease", "--set", "clients=1", "--to", "tla", "--out", "lease.py"),
            "not a folder",
        ),
        (("export", "found.itf.json", "--to", "mermaid", "--out", "no/x"), "does not exist"),
        (("import", "lease.py", "--model", *LEASE), "not JSON"),
    ],
)
def test_wrong_use_is_told_in_a_sentence(
    quorate: Quorate, words: tuple[str, ...], told: str
) -> None:
    ran = quorate(*words)
    assert (ran.status, ran.out) == (2, "")
    assert told in ran.err


def test_a_violation_before_the_end_of_a_trace_is_said(quorate: Quorate) -> None:
    found = json.loads(Path("found.itf.json").read_text())
    assert "before the end" not in quorate("import", "found.itf.json", "--model", *LEASE).out
    found["states"].append(found["states"][2])  # bob gives the lock back
    Path("longer.itf.json").write_text(json.dumps(found))
    ran = quorate("import", "longer.itf.json", "--model", *LEASE)
    assert ran.status == 0
    assert "exclusive is violated after 3 steps, before the end" in ran.out


@pytest.mark.slow
def test_an_export_says_when_a_check_of_the_flaw_has_other_bounds(quorate: Quorate) -> None:
    export = ("export", "raft", "--to", "tla", "--flaw", "vote_not_persisted")
    assert "raft --instance R01-vote-not-persisted" in quorate(*export).err
    assert "may hide" not in quorate(*export, "--instance", "R01-vote-not-persisted").err
