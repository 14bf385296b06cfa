"""Lifting of states in plain Python: unbounded collections, strings, dicts in order, objects."""

# ruff: noqa: RUF012

from __future__ import annotations

from collections import OrderedDict
from dataclasses import dataclass

import pytest

from quorate.checkers.code.lifting.chain import RefinementChain
from quorate.checkers.code.lifting.engine import TraceLifter
from quorate.language import Node, Nodes, Spec, action, invariant, refines, require
from quorate.language.instance import instantiate
from quorate.language.retries import with_capacity
from quorate.traces.trace import Trace, TraceMeta


@dataclass
class Tally:
    count: int = 0


class Book(Spec):
    writers: Nodes
    log: list[tuple[Node, int]] = []
    pages: OrderedDict[int, str] = OrderedDict()
    last: int | str = "none"
    tally: Tally = Tally()

    @action
    def write(self, writer: Node):
        self.pages[20 - len(self.log)] = "full"
        self.log.append((writer, len(self.log)))
        self.last = len(self.log)
        self.tally.count += 1

    @invariant
    def short(self):
        return len(self.log) < 9 or next(iter(self.pages)) != 20


class Desk(Spec):
    clerks: Nodes
    ready: bool = False
    lines: list[tuple[Node, int]] = []
    sheets: OrderedDict[int, str] = OrderedDict()
    last: int | str = "none"

    @action
    def dip(self):
        self.ready = True

    @action
    def write(self, clerk: Node):
        require(self.ready)
        self.ready = False
        self.sheets[20 - len(self.lines)] = "full"
        self.lines.append((clerk, len(self.lines)))
        self.last = len(self.lines)

    @refines(Book)
    def book(self):
        return Book(
            writers=self.clerks,
            log=list(self.lines),
            pages=OrderedDict(self.sheets),
            last=self.last,
            tally=Tally(len(self.lines)),
        )


@pytest.mark.slow
def test_plain_values_are_followed_while_their_room_grows():
    book = instantiate(Book, {"writers": 2})
    desk = instantiate(Desk, {"clerks": 2})

    def written():
        states = list(book.reference().initial_states())
        labels = []
        for turn in range(9):
            step = book.reference().successors(states[-1])[turn % 2]
            states.append(step.target)
            labels.append(step.label)
        meta = TraceMeta("book", property="short", property_kind="always")
        return Trace(tuple(v.name for v in book.ir.variables), tuple(states), tuple(labels), meta)

    lifting = TraceLifter(with_capacity(book, written), RefinementChain(desk, book, ["book"]))
    lifted = lifting.find(TraceMeta("desk"), max_states=100)
    assert not isinstance(lifted, str), lifted
    assert lifted.follows == tuple(step // 2 for step in range(19))
