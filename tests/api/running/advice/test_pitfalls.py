"""Advice and verdicts that must not mislead the author of a first spec."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from quorate.api.running.follow_ups import bounds
from quorate.support.limits import Deadline
from quorate.tests.depth import when_deep

from .test_advice_followed import write

ENGINES = ["explore", "python"]
VERSIONS = """
servers: Nodes = parameter(3)
max_version: int = parameter(3)
hasty: bool = flaw("from version 4 on, a server does not wait for the others")
version: dict[Node, int] = each(0)

@action
def upgrade(self, s: Node) -> None:
    require(self.version[s] == min(self.version.values()) or (self.hasty and self.version[s] >= 4))
    within(self.version[s] < self.max_version, "more versions")
    self.version[s] += 1

@invariant
def two_at_most(self) -> bool:
    return len(set(self.version.values())) <= 2
"""
MANIFEST = """
[model]
name = "versions"
title = "Versions"
spec = "{module}:Model"

[[instances]]
name = "three"
parameters = {{ servers = 3 }}
symmetry = true
distinct = {distinct}
provenance = "counted"
"""


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_check_says_that_a_flaw_breaks_nothing(quorate, engine):
    command = "check", write(VERSIONS), "--engine", engine, "--json", "-"
    ran = quorate(*command, "--flaw", "hasty")
    assert ran.status == 0
    (subject,) = ran.omissions("harmless_flaw")
    assert "hasty" in subject
    assert "more versions" in subject
    raised = quorate(*command, "--flaw", "hasty", "--set", "max_version=5")
    assert raised.status == 1
    assert raised.omissions("harmless_flaw") == quorate(*command).omissions("harmless_flaw") == []


@pytest.mark.slow
@pytest.mark.parametrize(("most", "is_harmless"), [(3, True), *when_deep((5, False))])
def test_review_says_that_a_flaw_breaks_nothing(quorate, most, is_harmless):
    ran = quorate("review", write(VERSIONS), "--set", f"max_version={most}", "--json", "-")
    assert ran.status == 0
    harmless = [one for one in ran.json["findings"] if one["kind"] == "harmless_flaw"]
    assert [one["subject"] for one in harmless] == ["hasty"] * is_harmless
    assert all(one["text"].endswith("more versions (max_version=3)") for one in harmless)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("distinct", "status", "is_noted"), [(10, 0, False), (22, 0, True), (21, 1, False)]
)
def test_a_count_from_a_search_without_symmetry_passes(quorate, distinct, status, is_noted):
    module = Path(write(VERSIONS)).stem
    Path("manifest.toml").write_text(MANIFEST.format(module=module, distinct=distinct))
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]')
    for _ in ("searched", "from the cache"):
        ran = quorate("ci", "--json", "-")
        noted = ["symmetry of servers" in subject for subject in ran.omissions("other_counts")]
        assert (ran.status, noted) == (status, [True] * is_noted), ran


def test_a_recount_gets_only_the_time_that_is_left(quorate, monkeypatch):
    monkeypatch.setattr("quorate.api.running.check.Deadline", lambda _: Deadline(60, spent=60))
    module = Path(write(VERSIONS)).stem
    Path("manifest.toml").write_text(MANIFEST.format(module=module, distinct=22))
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]')
    ran = quorate("ci", "--no-cache", "--json", "-")
    assert (ran.status, ran.omissions("other_counts")) == (1, []), ran


def test_two_plain_sets_of_nodes_are_named_with_the_typed_form(quorate):
    body = """
    workers: Nodes = parameter(2)
    endpoints: Nodes = parameter(2)
    busy: set[Node] = set()
    @action
    def pick_up(self, worker: Node) -> None:
        self.busy.add(worker)
    @invariant
    def two(self) -> bool:
        return len(self.busy) <= 2
    """
    ran = quorate("check", write(body), "--json", "-")
    assert ran.status == 1
    (subject,) = ran.omissions("shared_node_class")
    assert "workers and endpoints" in subject
    assert "`endpoints: Nodes[Endpoint]`" in subject
    typed = Path(write(body.replace("endpoints: Nodes", "endpoints: Nodes[Endpoint]")))
    typed.write_text(
        typed.read_text().replace("class Model", "class Endpoint(Node): ...\nclass Model")
    )
    again = quorate("check", str(typed), "--json", "-")
    assert (again.status, again.omissions("shared_node_class")) == (0, [])


LOG = """
most: int = parameter(500)
log: list[int] = []
seen: int = 0
clock: int = 0
spare: int = 12

@action
def write(self) -> None:
    GUARD
    self.log.append(len(self.log))

@action
def read(self) -> None:
    require(self.seen < len(self.log))
    self.seen += 1

@action
def tick(self) -> None:
    self.clock += 1
"""


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize(
    ("guard", "growing"),
    [
        ("within(len(self.log) < self.most)", ["clock"]),
        ("require(self.spare); self.spare -= 1", ["clock"]),
        *when_deep(("require(len(self.log) >= 0)", ["clock", "log", "seen"])),
    ],
)
def test_no_bound_is_proposed_for_what_has_one(quorate, engine, guard, growing):
    spec = write(LOG.replace("GUARD", guard))
    ran = quorate("check", spec, "--engine", engine, "--max-depth", 9, "--json", "-")
    assert ran.json["growing"] == growing


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_a_bound_admits_witnesses_and_saved_counterexamples(quorate, monkeypatch, engine):
    spec = write("""
    late: bool = flaw("the clock may not pass 19")
    clock: int = 0
    @action
    def tick(self) -> None:
        self.clock += 1
    @witness
    def six(self) -> bool:
        return self.clock == 6
    @invariant
    def in_time(self) -> bool:
        return not self.late or self.clock < 20
    """)
    command = "check", spec, "--engine", engine, "--max-depth", 12, "--json", "-"
    assert quorate(*command).json["growth_limits"] == {"clock": "self.clock < 7"}
    assert quorate("check", spec, "--engine", engine, "--flaw", "late").status == 1
    assert quorate(*command).json["growth_limits"] == {"clock": "self.clock < 21"}
    for limit in ("_SECONDS", "_MOST_BYTES"):
        with monkeypatch.context() as patch:
            patch.setattr(bounds, limit, 0)
            unread = quorate(*command).json
        assert (unread["growing"], unread["growth_limits"]) == (["clock"], {})


@pytest.mark.parametrize("ceiling", ["self.most - 498", *when_deep("2")])
def test_a_guard_of_another_step_is_no_bound(quorate, ceiling):
    spec = write(LOG.replace("GUARD", f"require(not self.log and self.clock < {ceiling})"))
    assert quorate("check", spec, "--max-depth", 9, "--json", "-").json["growing"] == ["clock"]


def test_review_calls_no_flaw_harmless_that_a_check_would_not(quorate):
    spec = write("""
    idle: bool = flaw("changes nothing")
    stuck: bool = flaw("keeps the witness out of reach")
    ruled_out: bool = flaw("needs other parameters")
    shares: bool = flaw("stores the list without a copy")
    log: list[int] = []
    backup: list[int] = []
    @assume
    def usual(self) -> bool:
        "The flaw is off."
        return not self.ruled_out
    @action
    def write(self) -> None:
        require(not self.log and not self.stuck)
        if self.shares:
            self.backup = self.log
        self.log.append(1)
    @invariant
    def untouched(self) -> bool:
        return not self.backup
    @witness
    def written(self) -> bool:
        return bool(self.log)
    """)
    assert re.findall(r"(\w+) breaks nothing", quorate("review", spec).out) == ["idle"]


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize(("items", "rounds"), [("self.stored", 1), ("local", 3)])
def test_only_a_stored_seq_gives_a_loop_a_snapshot(quorate, engine, items, rounds):
    spec = write(f"""
    stored: Seq[int] = [1]
    rounds: int = 0
    @action
    def go(self) -> None:
        require(self.rounds == 0)
        local = Seq([1])
        for _ in {items}:
            self.rounds += 1
            if len({items}) < 3:
                {items}.append(1)
    @invariant
    def counted(self) -> bool:
        return self.rounds in (0, {rounds})
    """)
    assert quorate("check", spec, "--engine", engine).status == 0
