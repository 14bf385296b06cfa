"""Names that an author may choose never meet those of a formula."""

from __future__ import annotations

from collections.abc import Callable
from typing import Annotated

import pytest

from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic.bmc import search
from quorate.checkers.specs.symbolic.induction import prove
from quorate.language import (
    Node,
    Nodes,
    Seq,
    Set,
    Spec,
    action,
    at_most,
    between,
    choose,
    empty,
    instantiate,
    invariant,
    record,
)

Engine = Callable[..., CheckResult]
ENGINES = (explore, search, prove)


@record
class Reply:
    """In a set, it is there or not; that it says so itself is another matter."""

    key: Annotated[int, between(0, 999)]
    present: bool


class Replies(Spec):
    """Sends a reply that says that something is not there."""

    sent: Annotated[Set[Reply], at_most(2)] = empty()

    @action
    def reply(self) -> None:
        self.sent.add(Reply(0, False))

    @invariant
    def ok(self) -> bool:
        return all(r.present for r in self.sent)


class Chosen(Spec):
    """A parameter that is called as what `choose` takes might be."""

    nodes: Nodes
    a: Set[Node] = empty()
    b: Set[Node] = empty()

    @action
    def go(self, choice0: Node) -> None:
        n = choose(self.nodes)
        self.a.add(n)
        self.b.add(choice0)

    @invariant
    def ok(self) -> bool:
        return self.a == self.b


@record
class length:  # noqa: N801
    """A record and fields called as the parts of a sequence, an option and a union."""

    variant: bool
    copies: Annotated[int, between(0, 500)]


@record
class variant:  # noqa: N801
    """Another one."""

    present: bool
    value: Annotated[int, between(0, 999)]


class Parts(Spec):
    """Each of these is called as something else."""

    sent: Annotated[Set[variant | length], at_most(2)] = empty()
    last: variant | length | None = None
    queue: Annotated[Seq[length], at_most(2)] = empty()

    @action
    def go(self, present: bool, copies: bool) -> None:
        self.sent.add(variant(present, 7))
        self.last = length(copies, 300) if present else variant(copies, 300)
        self.queue.append(length(present, 2 if copies else 3))

    @invariant
    def ok(self) -> bool:
        return len(self.queue) == 0 or self.queue[0].variant or self.queue[0].copies == 3


class Numbered(Spec):
    """A parameter that is called as the second local of a name might be."""

    at: Annotated[int, between(0, 3)] = 0

    @action
    def go(self, x_2: Annotated[int, between(0, 3)]) -> None:
        for x in range(2):
            self.at = x
        for x in range(2):
            self.at = x_2 + x - x

    @invariant
    def ok(self) -> bool:
        return self.at != 3


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("spec", [Replies, Chosen, Parts, Numbered])
def test_names_do_not_meet(spec: type[Spec], engine: Engine) -> None:
    parameters = {"nodes": 2} if spec is Chosen else {}
    assert engine(instantiate(spec, parameters)).verdict is Verdict.VIOLATED
