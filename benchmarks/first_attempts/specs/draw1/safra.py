"""Safra's termination detection on a ring (Dijkstra, EWD998).

Machine 0 starts the probes. The token travels downwards: N-1, ..., 1, 0.
"""

from dataclasses import dataclass, replace
from enum import Enum, auto

from quorate.language import action, deliver, flaw, invariant, parameter, require, within, witness
from quorate.models.environment import UnorderedNetwork

N = 3


class Colour(Enum):
    WHITE = auto()
    BLACK = auto()


@dataclass(frozen=True)
class Work:
    to: int
    serial: int


@dataclass(frozen=True)
class Token:
    to: int
    total: int = 0
    colour: Colour = Colour.WHITE


class Safra(UnorderedNetwork[Work | Token]):
    """Find out that all machines are passive and no work is under way."""

    max_work: int = parameter(3)
    count_only: bool = flaw("receiving work does not blacken a machine")

    active: list[bool] = [True] * N
    colour: list[Colour] = [Colour.WHITE for _ in range(N)]
    balance: list[int] = [0] * N
    serial: int = 0
    probing: bool = False
    announced: bool = False

    @action
    def delegate(self, i: int, j: int) -> None:
        require(0 <= i < N and 0 <= j < N)
        require(i != j and self.active[i])
        within(self.serial < self.max_work, "more work")
        self.send(Work(to=j, serial=self.serial))
        self.serial += 1
        self.balance[i] += 1

    @deliver
    def wake(self, work: Work) -> None:
        self.receive(work)
        self.balance[work.to] -= 1
        self.active[work.to] = True
        if not self.count_only:
            self.colour[work.to] = Colour.BLACK

    @action
    def go_passive(self, i: int) -> None:
        require(i in range(N))
        require(self.active[i])
        self.active[i] = False

    @action
    def start_probe(self) -> None:
        require(not (self.probing or self.announced))
        self.probing = True
        self.colour[0] = Colour.WHITE
        self.send(Token(N - 1))

    @deliver
    def handle_token(self, token: Token) -> None:
        self.receive(token)
        i = token.to
        require(not self.active[i])
        token = replace(token, total=token.total + self.balance[i])
        if self.colour[i] is Colour.BLACK:
            token = replace(token, colour=Colour.BLACK)
        if i:
            self.colour[i] = Colour.WHITE
            self.send(replace(token, to=i - 1))
        else:
            self.probing = False
            self.announced = (token.total, token.colour) == (0, Colour.WHITE)

    def under_way(self) -> int:
        return sum(isinstance(m, Work) for m in self.network)

    @invariant
    def books_balance(self) -> bool:
        return sum(self.balance) == self.under_way()

    @invariant
    def no_false_alarm(self) -> bool:
        """Termination is announced only after it has happened."""
        return not self.announced or not (any(self.active) or self.under_way())

    @witness
    def detects(self) -> bool:
        return self.announced and self.serial == self.max_work
