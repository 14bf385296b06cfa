"""A spec of a file in which annotations are no text: names that come later stand in quotes."""

from typing import Generic, TypeVar

from quorate.language import Map, Node, Nodes, Set, Spec, action, each, empty, record, require

M = TypeVar("M")


class Board(Spec, Generic[M]):
    """A board with notes."""

    notes: Set[M] = empty()


class Quoted(Board["Note"], Spec):
    """Tellers work together."""

    tellers: Nodes["Teller"]
    busy: Map["Teller", bool] = each(False)
    crew: Set["Teller"] = empty()

    @action
    def work(self, teller: "Teller", others: Set["Teller"]) -> None:
        """A teller begins, with others."""
        require(teller in others)
        self.busy[teller] = True
        self.crew = others
        self.notes.add(Note(teller))


class Teller(Node):
    """One who serves."""


@record
class Note:
    """A note left by a teller."""

    by: Teller
