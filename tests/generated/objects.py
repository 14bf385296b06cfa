"""Code that picks mutable objects from the state and changes them, and its twin in plain Python."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterable, Iterator, Sequence
from textwrap import indent
from typing import Any

from quorate.language import Instance
from quorate.language.collections.frozen import freeze
from quorate.language.ir.verifier import verify
from quorate.tests.generated.ir.names import Below
from quorate.tests.generated.plain_lists import first_steps
from quorate.tests.generated.sources import instance_of

HEAD = """
import copy
from collections import defaultdict, deque
from dataclasses import dataclass, field
from itertools import chain, combinations, pairwise
from typing import Annotated, Literal
from quorate.language import *
@dataclass(order=True)
class Job:
    n: int
    log: list[int] = field(default_factory=list)
    def entries(self) -> list[int]:
        return self.log
    def bump(self):
        self.n += 1
    def take(self, other: "Job") -> None:
        self.n += other.n
        other.n = 0
class Generated(Spec):
    nodes: Nodes
    out: Annotated[list[int], at_most(40)] = []
    jobs: Annotated[list[Job], at_most(9)] = [Job(2), Job(1), Job(1)]
    done: Annotated[deque[Job], at_most(30)] = deque([Job(0)])
    table: dict[int, Job] = {0: Job(30), 1: Job(50)}
    rows: list[list[int]] = [[], [1]]
    one: Job = Job(1)
    cur: Job | None = Job(4)
    off: Job | None = None
    at: int = 0
    @property
    def head(self) -> Job:
        return self.jobs[self.at]
    def find(self, n) -> Job | None:
        for job in self.jobs:
            if job.n == n:
                return job
        return None
    def above(self, n) -> list[Job]:
        return [job for job in self.jobs if job.n > n]
    def every(self):
        yield self.one
        for job in self.jobs:
            yield job
    def turn(self) -> Job:
        job = self.jobs[self.at]
        self.at += 1
        return job
    def bump_all(self, jobs: list[Job]) -> None:
        for job in jobs:
            job.bump()
"""
ACTION = "    @action\n    def go{}(self, i: Literal[0, 1, 2]) -> None:\n{}\n"

_LOOK = "self.out += [int(self.off is None), int(not self.cur), int(a is None), int(not b)]"
_PARTS = {
    "O": "a|a|a|b|b|P",
    "P": "self.jobs[i]|self.jobs[-1]|self.one|self.head|self.turn()|min(L)|L[i]|g[0]|self.cur"
    "|max(L, key=lambda j: j.n)|self.find(i)|self.table[i]|self.table.get(i)|(self.cur or self.one)"
    "|next(j for j in L if j.n > i)|(self.one if i else self.done[0])|choose(L)"
    "|(self.off or self.one)|(self.one if i else self.off)",
    "L": "g|g|M",
    "M": "self.jobs|self.jobs[i:]|sorted(self.jobs)|self.above(i)|list(self.every())"
    "|[self.one, self.jobs[0]]|[*self.done, *self.jobs]|sorted(self.table.values())"
    "|[j for j in self.jobs if j.n != i]|list(reversed(self.jobs))|(self.jobs + [self.one])[1:]",
    "S": "O.n += 1|O.n += 2|O.bump()|O.take(O)|O.log = [i]|O.n = O.n + 3|a = O|b = O|a, b = b, a"
    "|self.out.append(O.n)|self.out.append(int(O is O))|self.out.append(int(O == O))|g = L"
    "|self.out.append(int(O in L))|self.bump_all(L)|g.append(O)|g.reverse()|g.sort()|a = g.pop()|C",
    "C": "self.jobs.pop(0)|self.jobs.remove(O)|self.jobs.append(Job(7))|self.jobs.reverse()"
    "|self.cur = None|self.one = Job(8)|self.done.append(O)|self.jobs = L|del self.table[i]"
    "|self.jobs[0] = Job(9)|self.at = 1|b = copy.deepcopy(O)|self.jobs += [Job(6)]|g.remove(O)"
    "|self.cur = O|self.table[0] = O|self.done.appendleft(Job(5))|del self.jobs[i]"
    "|self.jobs.insert(i - 1, Job(1))|self.jobs.pop()|self.jobs.remove(a)|self.table[i] = Job(40)"
    "|a = Job(3); self.jobs.append(a)|b = self.cur = Job(2)"
    "|c = self.jobs.pop(); self.one = c; c.bump()",
    "E": "e.bump()|e.n += 2|e.log.append(1)|self.done.append(e)|self.done.append(e)|self.cur = e"
    "|self.jobs.remove(e)|self.jobs[-1] = e|self.table[1] = e|a = e|self.one.log = e.log|S",
    "R": "e in self.jobs|e in list(self.jobs)|e in g|_, e in enumerate(self.jobs)",
    "B": "for R: E; E|for R:\n E\n if e.n > i: E; E|for _ in range(2):\n for R: E; E"
    "|for k in sorted(self.table): e = self.table[k]; E; E|g, self.jobs = self.jobs, []"
    "|c = self.table.get(i, Job(0)); S; c.bump(); self.table[i] = c"
    "|S|S|S|C|if i: S|if O.n > 1: S\nelse: S|for _ in range(2): S; S|for e in M: e.n += 1; S"
    "|for e in L:\n if e.n > i: a = e|for e, f in zip(L, L): e.take(f)"
    "|for e in (a, b): e.bump(); S|for e in (j for j in L if j.n > 1): e.bump(); S|C|C"
    "|for e in list(self.jobs):\n S\n if e.n == i: self.jobs.remove(e)\n e.bump()",
}


def object_body(below: Below) -> str:
    """Statements that pick, move and change objects. Many are refused."""

    def filled(text: str) -> str:
        def one(hole: re.Match[str]) -> str:
            options = _PARTS[hole[0]].split("|")
            return filled(options[below(len(options))])

        return re.sub(r"\b[A-Z]\b", one, text)

    return filled("g = M\na = P\nb = P\n" + "B\n" * (1 + below(3)) + "O.n += 10\n" + _LOOK)


def instance(bodies: Sequence[str]) -> Instance:
    """A spec with an action for each body."""
    return instance_of(_source(bodies), 1)


def _source(bodies: Sequence[str]) -> str:
    return HEAD + "".join(ACTION.format(at, indent(b, " " * 8)) for at, b in enumerate(bodies))


class _Fork(Exception):
    """A choice that the script does not cover, with the number of its options."""


def _plain(made: Instance, action: str, i: int, script: tuple[int, ...] = ()) -> Iterator[Any]:
    """The states after a step on built-in collections, or None for an exception."""
    members = {name: one for name, one in vars(made.spec).items() if not name.startswith("_")}
    names = [variable.name for variable in made.ir.variables]
    left = list(script)
    twin = type("Plain", (), members)()
    vars(twin).update({name: copy.deepcopy(members[name]) for name in names})

    def choose(options: Iterable[Any]) -> Any:
        if not left:
            raise _Fork(len(list(options)))
        return list(options)[left.pop(0)]

    step = members[action]
    try:
        type(step)(step.__code__, step.__globals__ | {"choose": choose})(twin, i)
        yield tuple(freeze(getattr(twin, name)) for name in names)
    except _Fork as fork:
        for option in range(fork.args[0]):
            yield from _plain(made, action, i, (*script, option))
    except (LookupError, AttributeError, TypeError, ValueError, StopIteration):
        yield None


def assert_twin_agrees(made: Instance) -> None:
    """The reference and the IR reach the states that plain Python does."""
    assert not verify(made.ir), verify(made.ir)
    right = {s for one in made.ir.actions for i in range(3) for s in _plain(made, one.name, i)}
    for semantics in (made.evaluator(), made.reference()):
        found = set(first_steps(semantics))
        assert found == right, (semantics, found - right, right - found)
