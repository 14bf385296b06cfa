"""The acceptor: promises, votes, and keeps its promises and its last vote for ever."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Self, assert_never

from quorate.runtime.contract import (
    CoreInterface,
    LocalError,
    NodeSetup,
    Persist,
    Received,
    RemoteError,
    Send,
)

from . import messages
from .effects import Effect
from .events import AcceptorEvent
from .options import PaxosOptions
from .records import CODEC, AcceptorRecord, BallotRecord, Record
from .role import PaxosRole


@dataclass(frozen=True)
class AcceptorInstance:
    """An acceptor's state in one instance, all of it durable (section 2.2).

    Invariant: there is no vote above `max_bal`.
    """

    max_bal: messages.Ballot | None = None
    """The highest number of a request that it has answered; it takes part in none below."""
    vote: messages.Vote | None = None
    """Its latest vote: maxVBal and maxVal."""


_Step = tuple[AcceptorInstance, tuple[Effect, ...]]


class Acceptor(PaxosRole[AcceptorInstance, AcceptorEvent]):
    """An acceptor's core. `handle` either does the whole step or raises and does nothing.

    Votes are sent to `learners`: all of them, or the distinguished ones (section 2.3).
    """

    interface = CoreInterface(messages=messages.Message, journal=CODEC.journal)

    def __init__(
        self, name: str, learners: Iterable[str], options: PaxosOptions | None = None
    ) -> None:
        super().__init__(name, options, AcceptorInstance())
        self._learners = tuple(learners)

    @classmethod
    def recover(
        cls,
        name: str,
        learners: Iterable[str],
        records: Iterable[Record],
        options: PaxosOptions | None = None,
    ) -> Self:
        """The core after a crash, from the records of its log. It has nothing to do first.

        Raises LocalError on a proposer's log.
        """
        core = cls(name, learners, options)
        for record in records:
            match record:
                case AcceptorRecord():
                    core._restore(record)
                case BallotRecord(instance):
                    raise LocalError(f"the log of {instance!r} is a proposer's")
                case _:
                    assert_never(record)
        return core

    def _restore(self, record: AcceptorRecord) -> None:
        """Section 2.5: the promise and the vote both survive a crash."""
        self._instances[record.instance] = AcceptorInstance(record.max_bal, record.vote)

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Record]) -> tuple[Self, Sequence[object]]:
        learners = setup.get("learners", tuple[str, ...], ())
        return cls.recover(setup.name, learners, records, setup.fill(PaxosOptions)), ()

    def _step(self, name: str, state: AcceptorInstance, event: AcceptorEvent) -> _Step:
        after, effects = self._receive(state, event)
        if after == state:
            return state, effects
        # Stable storage first: the receiver relies on the answer (section 2.5).
        record = AcceptorRecord(name, after.max_bal, after.vote)
        return after, (Persist(record, forced=True), *effects)

    def _receive(self, state: AcceptorInstance, event: Received[messages.Message]) -> _Step:
        match event.message:
            case messages.Prepare():
                return self._phase_1b(state, event.sender, event.message)
            case messages.Accept():
                return self._phase_2b(state, event.sender, event.message)
            case messages.Inquiry(instance):
                if state.vote is None:
                    return state, ()
                told = messages.Accepted(instance, state.vote.ballot, state.vote.value)
                return state, (Send(event.sender, told),)
            case messages.Promise() | messages.Accepted() | messages.Refused() | messages.Chosen():
                kind = type(event.message).__name__
                raise RemoteError(f"{event.sender!r} sends {kind} to an acceptor")
            case _:
                assert_never(event.message)

    def _phase_1b(self, state: AcceptorInstance, sender: str, message: messages.Prepare) -> _Step:
        """Section 2.2, phase 1 (b)."""
        self._expect_owner(sender, message.ballot)
        again = self._options.promises_again and message.ballot == state.max_bal
        if not again and not messages.is_above(message.ballot, state.max_bal):
            return state, self._refusal(state, sender, message)
        promise = Send(sender, messages.Promise(message.instance, message.ballot, state.vote))
        return self._promise(state, message.ballot), (promise,)

    def _promise(self, state: AcceptorInstance, ballot: messages.Ballot) -> AcceptorInstance:
        """Remember the highest prepare request answered."""
        return replace(state, max_bal=ballot)

    def _phase_2b(self, state: AcceptorInstance, sender: str, message: messages.Accept) -> _Step:
        """Section 2.2, phase 2 (b)."""
        self._expect_owner(sender, message.ballot)
        vote = messages.Vote(message.ballot, message.value)
        if not self._may_vote(state, message.ballot):
            return state, self._refusal(state, sender, message)
        self._expect_one_value(sender, vote, state.vote)
        told = messages.Accepted(message.instance, vote.ballot, vote.value)
        return self._vote(state, vote), tuple(Send(learner, told) for learner in self._learners)

    def _may_vote(self, state: AcceptorInstance, ballot: messages.Ballot) -> bool:
        """P1a: accept a proposal unless a higher ballot has been promised."""
        return state.max_bal is None or ballot >= state.max_bal

    def _vote(self, state: AcceptorInstance, vote: messages.Vote) -> AcceptorInstance:
        """A vote replaces the previous one, and is also a promise."""
        return replace(state, max_bal=vote.ballot, vote=vote)

    def _expect_one_value(
        self, sender: str, vote: messages.Vote, last: messages.Vote | None
    ) -> None:
        if last is not None and last.ballot == vote.ballot and last != vote:
            raise RemoteError(f"{sender!r} proposes two values in {vote.ballot}")

    def _refusal(
        self, state: AcceptorInstance, sender: str, request: messages.Prepare | messages.Accept
    ) -> tuple[Effect, ...]:
        """Refuse a request below the promised ballot; ignore one equal to it."""
        max_bal = state.max_bal
        if not self._options.refusals or max_bal is None or max_bal <= request.ballot:
            return ()
        return (Send(sender, messages.Refused(request.instance, request.ballot, max_bal)),)

    def _expect_owner(self, sender: str, ballot: messages.Ballot) -> None:
        if ballot.proposer != sender:
            raise RemoteError(f"{sender!r} uses {ballot}, a number of {ballot.proposer!r}")
