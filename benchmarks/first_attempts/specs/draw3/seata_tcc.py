"""Try-Confirm-Cancel, with the fence table of Seata 1.5."""

from dataclasses import dataclass
from enum import Enum, auto

from quorate.language import Node, Nodes, action, choose, deliver, each, flaw, invariant, request, require, timeout, witness
from quorate.models.environment import UnorderedNetwork

OPENING_BALANCE = 100
PRICE = 30


class Fence(Enum):
    TRIED = auto()
    COMMITTED = auto()
    ROLLED_BACK = auto()
    SUSPENDED = auto()


@dataclass
class Account:
    available: int = OPENING_BALANCE
    frozen: int = 0


@dataclass(frozen=True)
class Try:
    branch: Node
    amount: int


@dataclass(frozen=True)
class Tried:
    branch: Node
    ok: bool


@dataclass(frozen=True)
class Confirm:
    branch: Node


@dataclass(frozen=True)
class Cancel:
    branch: Node


@dataclass(frozen=True)
class Done:
    branch: Node


class SeataTcc(UnorderedNetwork[Try | Tried | Confirm | Cancel | Done]):
    """One global transaction reserves money in every service."""

    services: Nodes
    no_suspension: bool = flaw("an empty rollback leaves no row to stop a late Try")

    phase: str = "new"
    votes: dict[Node, bool] = {}
    finished: set[Node] = set()
    accounts: dict[Node, Account] = each(Account())
    fence: dict[Node, Fence] = {}

    @request
    def begin(self) -> None:
        require(self.phase == "new")
        self.phase = "trying"
        for service in self.services:
            self.send(Try(service, PRICE))

    @deliver
    def on_try(self, message: Try) -> None:
        self.receive(message)
        if message.branch in self.fence:
            return
        ok = choose([True, False])
        if ok:
            account = self.accounts[message.branch]
            account.available -= message.amount
            account.frozen += message.amount
            self.fence[message.branch] = Fence.TRIED
        self.send(Tried(message.branch, ok))

    @deliver
    def on_reply(self, message: Tried | Done) -> None:
        self.receive(message)
        match message:
            case Tried(branch, ok) if self.phase == "trying":
                self.votes.setdefault(branch, ok)
            case Done(branch):
                self.finished.add(branch)

    def finish(self, *, commit: bool) -> None:
        self.phase = "confirm" if commit else "cancel"
        self.votes.clear()
        kind = Confirm if commit else Cancel
        for service in self.services:
            self.send(kind(service))

    @action
    def decide(self) -> None:
        require(self.phase == "trying" and len(self.votes) == len(self.services))
        self.finish(commit=all(self.votes.values()))

    @timeout
    def give_up(self) -> None:
        require(self.phase == "trying")
        self.finish(commit=False)

    @deliver
    def on_decision(self, message: Confirm | Cancel) -> None:
        self.receive(message)
        branch = message.branch
        account = self.accounts[branch]
        match message, self.fence.get(branch):
            case Confirm(), Fence.TRIED:
                account.frozen -= PRICE
                self.fence[branch] = Fence.COMMITTED
            case Cancel(), Fence.TRIED:
                account.frozen -= PRICE
                account.available += PRICE
                self.fence[branch] = Fence.ROLLED_BACK
            case Cancel(), None if not self.no_suspension:
                self.fence[branch] = Fence.SUSPENDED
        self.send(Done(branch))

    @invariant
    def nothing_hangs(self) -> bool:
        """A finished branch has no money frozen."""
        return all(self.accounts[s].frozen == 0 for s in self.finished)

    @invariant
    def atomic(self) -> bool:
        return not {Fence.COMMITTED, Fence.ROLLED_BACK} <= set(self.fence.values())

    @witness
    def all_paid(self) -> bool:
        return all(a == Account(OPENING_BALANCE - PRICE, 0) for a in self.accounts.values())
