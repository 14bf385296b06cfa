from quorate.language import (
    Node, Nodes, Seq, Set, action, deliver, empty, invariant, parameter, record, request, require, timeout, witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork

OPENING = 2  # in each of the two accounts
MOVES = (2, 1, -1)  # by key: what the payment moves from the first account to the second


@record
class Pay:
    key: int


@record
class Outcome:
    key: int
    paid: bool


class Payments(UnorderedNetwork[Pay | Outcome], CrashRestart):
    """One client pays between two accounts, at one server."""

    servers: Nodes = parameter(1, at_least=1, at_most=1)
    payments: int = parameter(2, at_least=1, at_most=3)
    asked: Set[int] = empty()
    receipts: Set[Outcome] = empty()  # at the client
    first: int = OPENING  # in memory, like the next two
    second: int = OPENING
    outcomes: Set[Outcome] = empty()
    journal: Seq[Outcome] = empty()  # on disk, like the rest
    saved_first: int = OPENING
    saved_second: int = OPENING
    saved_outcomes: Set[Outcome] = empty()

    def book(self, outcome: Outcome) -> None:
        self.outcomes.add(outcome)
        if outcome.paid:
            self.first -= MOVES[outcome.key]
            self.second += MOVES[outcome.key]

    def recover(self, node: Node) -> None:
        self.first = self.saved_first
        self.second = self.saved_second
        self.outcomes = self.saved_outcomes
        for outcome in self.journal:
            self.book(outcome)

    @request
    def pay(self, key: int) -> None:
        require(0 <= key < self.payments)
        require(key not in self.asked)
        self.asked.add(key)
        self.send(Pay(key))

    @timeout
    def retry(self) -> None:
        for key in self.asked:
            if not any(r.key == key for r in self.receipts):
                self.send(Pay(key))

    @deliver
    def handle(self, server: Node, message: Pay) -> None:
        require(message in self.network)
        require(self.up[server])
        self.receive(message)
        if not any(o.key == message.key for o in self.outcomes):
            move = MOVES[message.key]
            outcome = Outcome(message.key, self.first - move >= 0 and self.second + move >= 0)
            self.journal.append(outcome)
            self.book(outcome)
        self.send(Outcome(message.key, Outcome(message.key, True) in self.outcomes))

    @deliver
    def take_receipt(self, message: Outcome) -> None:
        require(message in self.network)
        self.receive(message)
        self.receipts.add(message)

    @action
    def snapshot(self, server: Node) -> None:
        require(self.up[server])
        self.saved_first = self.first
        self.saved_second = self.second
        self.saved_outcomes = self.outcomes
        self.journal = empty()

    @invariant
    def money_is_kept(self) -> bool:
        """No money appears or vanishes, and no account is overdrawn."""
        return self.first + self.second == 2 * OPENING and self.first >= 0 and self.second >= 0

    @invariant
    def paid_once(self) -> bool:
        """The balances show each accepted payment exactly once."""
        return self.first == OPENING - sum(MOVES[o.key] for o in self.outcomes if o.paid)

    @invariant
    def receipts_are_durable(self) -> bool:
        """What the client was told is on the disk."""
        return all(r in self.saved_outcomes or r in self.journal for r in self.receipts)

    @invariant
    def one_outcome_per_key(self) -> bool:
        """A key is never both paid and declined."""
        return not any(Outcome(o.key, not o.paid) in self.outcomes for o in self.outcomes | self.receipts)

    @witness
    def one_is_declined(self) -> bool:
        """All payments have receipts, and one is declined."""
        return len(self.receipts) == self.payments and any(not r.paid for r in self.receipts)
