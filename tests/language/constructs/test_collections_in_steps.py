"""Optional collections, records of several classes and removed entries mean what Python says."""

from __future__ import annotations

import pytest

from quorate.language import SpecErrors
from quorate.language.ir.verifier import verify
from quorate.language.values.labels import Trap
from quorate.tests.generated.sources import instance_of
from quorate.tests.language.constructs.test_untested import plainly, step

SOURCE = """
from collections import Counter
from dataclasses import dataclass
from quorate.language import *
@dataclass(frozen=True)
class Put:
    pos: int
@dataclass(frozen=True)
class Cut:
    pos: int
@dataclass
class Job:
    left: int
    log: list[int]
    def work(self):
        self.left -= 1
        self.log.append(1)
    @property
    def done(self):
        return self.left == 0
class Generated(Spec):
    out: int = -1
    nodes: Nodes = parameter(1)
    key: int = {0}
    n: int | None = {1}
    votes: dict[int, int] | None = {2}
    job: Job | None = {3}
    pairs: list[tuple[int, int] | None] = [(1, 1), {4}]
    rows: list[list[int] | None] = [[1], {5}]
    jobs: dict[int, Job] = {{1: Job(1, []), 2: Job(2, [])}}
    acks: dict[int, set[int]] = {{1: {{1}}}}
    tables: dict[int, dict[int, int]] = {{1: {{1: 2}}}}
    queue: list[Job] = [Job(1, []), Job(2, [])]
    items: list[int] = [1, 2]
    sent: set[Put | Cut] = set()
    puts: list[Put] = [Put(1)]
"""
FULL = SOURCE.format(1, 1, {1: 2}, "Job(1, [])", (1, 2), [2])
EMPTY = SOURCE.format(0, None, None, None, None, None)

OPTIONAL = [
    "len(set(self.votes))",
    "min(self.votes.values())",
    "sum(k + v for k, v in self.votes.items())",
    "t = 0; for k, v in self.votes.items(): t += v; t",
    "for k in self.votes: self.votes[k] += 1; self.votes[1]",
    "for k in list(self.votes): del self.votes[k]; len(self.votes)",
    "max(self.votes, key=self.votes.get)",
    "len(dict(self.votes))",
    "len({**self.votes, 3: 1})",
    "sum(self.tables.get(self.key).values())",
    "self.tables[1].update(self.votes); 1",
    "sum(a + b for a, b in self.pairs)",
    "self.rows[len(self.items) - 1][0] = 3; 1",
    "self.rows[len(self.items) - 1].append(3); 1",
    "max(x for x in [1, self.n])",
    "sorted([2, self.n])[0]",
    "for k in self.votes: pass; 1",
    "int(any(False for k in self.votes))",
    "for a, b in self.pairs: pass; 1",
    "len([1 for a, b in self.pairs])",
    "max([1, 2], key=lambda k: self.n)",
    "d = {1: self.pairs[1]}; sum(a for k, (a, b) in d.items())",
    "int(max([self.n]) is None)",
    "int(max({self.n}) is None)",
    "d = {1: self.n, 2: self.n}; int(max(d.values()) is None)",
    "d = {1: self.n, 2: 3}; min(d.values())",
    "d = {1: self.n}; min(d, key=lambda k: d[k])",
    "d = {1: self.n, 2: 3}; len(sorted(d.values()))",
    "len(sorted([self.n]))",
    "len(sorted({self.n, 5}))",
    "max(self.pairs)[1]",
    "self.rows[-1].pop()",
    "q = [None, Job(1, [])]; q[self.key % 2].left -= 1; q[1].left",
    "i = 0; self.rows[i + 0].append(1); i = 1; self.rows[i + 0].append(1); 1",
    "len(self.votes.keys() & [1])",
]
RECORDS = [
    "len([Put(k) for k in self.items] + [Cut(1)])",
    "len([Cut(1)] + self.puts)",
    "len({Put(k) for k in self.items} | {Cut(1)})",
    "b = [Put(1)]; b += [Cut(1)]; len(b)",
    (
        "b = []; b.append(Put(1)); b.extend(Cut(k) for k in self.items); self.sent.update(b); "
        "len(self.sent)"
    ),
    "int(Cut(1) in self.puts)",
    "int(self.puts == [Cut(1)])",
    "len([(1, Put(1))] + [(2, Cut(1))])",
    "len({Put(1)} - {Cut(1)})",
]
REMOVED = [
    (
        "j = self.jobs.get(self.key); assert j is not None; for _ in range(2):;  if j.done:; "
        "  del self.jobs[self.key];   break;  j.work(); len(self.jobs)"
    ),
    (
        "j = self.jobs[self.key]; for _ in range(2):;  if j.done:;   del self.jobs[self.key]; "
        "  break;  j.work(); len(self.jobs)"
    ),
    (
        "a = self.acks.setdefault(self.key, set()); a.add(2); "
        "if len(a) > 1: self.acks.pop(self.key); len(a)"
    ),
    (
        "j = self.queue[0]; while True:;  j.work();  if j.done:;   self.queue.pop(0); "
        "  break; len(self.queue)"
    ),
    (
        "k = 1; a = self.acks[k]; self.acks.pop(self.key, None); a.add(5); "
        "len(a) + len(self.acks.get(1, set()))"
    ),
    "d = self.tables[1]; self.tables[1].pop(1); len(d)",
]
REFUSED = [
    "for k in self.votes: del self.votes[k]; 1",
    "for k in self.votes.keys(): self.votes[k + 1] = 1; 1",
    "for k, v in self.votes.items(): self.votes = None; 1",
    "for k, v in self.tables.get(self.key).items(): del self.tables[1][k]; 1",
    "d = self.tables.get(self.key); for k in d: del self.tables[1][k]; 1",
    "for k in iter(self.votes.values()): self.votes[5] = 1; 1",
    "v = self.votes.values(); self.votes[1] = 5; sum(v)",
    "v = self.tables.get(self.key).values(); self.tables[1][1] = 5; sum(v)",
    (
        "j = self.jobs[1]; for _ in range(2):;  if j.done:;   del self.jobs[1];   break; "
        " j.work(); j.work(); j.left"
    ),
    (
        "j = self.jobs[1]; for _ in range(3):;  if j.done: del self.jobs[1];  j.work(); "
        "len(self.jobs)"
    ),
    "a = self.acks[1]; self.acks.pop(1).add(4); len(a)",
    "a = self.acks[1]; b = self.acks.pop(1); b.add(4); len(a)",
    "a = self.acks[1]; b = self.acks.pop(1); a.add(4); len(b)",
    "a = self.acks[1]; self.acks[2] = self.acks.pop(1); self.acks[2].add(4); len(a)",
    "a = self.jobs[1].log; b = self.jobs.pop(1); b.work(); len(a)",
    "for k in iter(self.tables[1].values()): self.tables[1][5] = 1; 1",
]


@pytest.mark.slow
@pytest.mark.parametrize("source", [FULL, EMPTY], ids=["values", "none"])
@pytest.mark.parametrize(
    "bodies", [OPTIONAL, RECORDS, REMOVED], ids=["optional", "records", "removed"]
)
def test_a_step_gives_the_result_of_python_or_traps_where_it_raises(
    source: str, bodies: list[str]
) -> None:
    made = instance_of(source + "".join(step(f"go{at}", body) for at, body in enumerate(bodies)), 1)
    assert not verify(made.ir)
    engine = made.evaluator()
    for body, taken in zip(bodies, engine.successors(engine.initial_states()[0]), strict=True):
        result = None if isinstance(taken.target, Trap) else taken.target[0]
        assert result == plainly(source, body), body


@pytest.mark.slow
@pytest.mark.parametrize("body", REFUSED)
def test_a_change_that_a_loop_or_a_second_name_would_miss_is_refused(body: str) -> None:
    with pytest.raises(SpecErrors, match="Q203"):
        instance_of(FULL + step("go", body), 1)


@pytest.mark.slow
@pytest.mark.parametrize("body", ["self.puts.append(Cut(1)); 1", "self.puts += [Cut(1)]; 1"])
def test_a_variable_takes_only_the_classes_that_it_declares(body: str) -> None:
    with pytest.raises(SpecErrors, match="Q401"):
        instance_of(FULL + step("go", body), 1)
