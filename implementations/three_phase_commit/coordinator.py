"""The coordinator of three-phase commit, for any number of transactions.

It asks for votes, tells all participants to prepare once every vote is yes, and commits once every
participant that is up has prepared (BHG 1987, section 7.5; Skeen 1981, figure 3).
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any, Self, assert_never

from quorate.runtime import contract

from .messages import (
    Acknowledge,
    Begin,
    CancelTimer,
    Decide,
    Decision,
    DecisionRequest,
    Effect,
    Forget,
    Message,
    Notify,
    Persist,
    PreCommit,
    SetTimer,
    SiteDown,
    SiteState,
    StateRecord,
    StateReport,
    StateRequest,
    TakeOver,
    Vote,
    VoteRequest,
    check_flaws,
    forget,
)
from .records import CODEC


@dataclass(frozen=True, slots=True)
class CoordinatorTransaction:
    """A transaction at its coordinator.

    1. `awaited` are the participants whose vote (in w) or acknowledgement (in p) is missing; a
       recovering coordinator awaits those that may know the decision. A decided one awaits nobody.
    2. The timer runs exactly while somebody is awaited.
    """

    participants: tuple[str, ...]
    state: SiteState
    awaited: frozenset[str]
    recovering: bool = False


_Step = tuple[CoordinatorTransaction, tuple[Effect, ...]]
_DECISIONS = {SiteState.COMMITTED: Decision.COMMIT, SiteState.ABORTED: Decision.ABORT}


class Coordinator(contract.BaseCore[Effect]):
    """The coordinating side of a site. One event at a time goes in, the effects come out.

    `handle` raises LocalError or RemoteError for an impossible event, and leaves the state
    unchanged. Without `total_recovery`, a transaction blocks if all sites fail before one decides.

    A `Call` of `Begin` is answered with `Notify`.
    """

    interface = contract.CoreInterface(
        messages=Message,
        requests=Begin | SiteDown | Forget,
        timers=str,
        durations={str: (1000, 1000)},
        journal=CODEC.journal,
    )

    def __init__(
        self, site: str, *, flaws: Iterable[str] = (), total_recovery: bool = True
    ) -> None:
        self.site = site
        self._total_recovery = total_recovery
        check_flaws(frozenset(flaws))
        self._transactions: dict[str, CoordinatorTransaction] = {}
        self._timers: set[str] = set()

    @classmethod
    def recover(
        cls,
        site: str,
        records: Iterable[StateRecord],
        *,
        flaws: Iterable[str] = (),
        total_recovery: bool = True,
    ) -> tuple[Self, tuple[Effect, ...]]:
        """Rebuild the core from its log; return it with the effects of recovery.

        Without a record of PreCommit nobody can be committable, so the coordinator aborts (Skeen
        and Stonebraker 1983: the failure transition out of w). With it, participants may have
        decided either way while it was down, so it asks. A decision is sent out again.
        """
        core = cls(site, flaws=flaws, total_recovery=total_recovery)
        for record in records:
            if record.coordinator == site:  # else of the site's participant, in a shared log
                core._transactions[record.transaction] = _remembered(record)
        effects: list[Effect] = []
        for name, known in list(core._transactions.items()):
            effects += core._enter(name, core._resume(name, known))
        return core, tuple(effects)

    def state(self, transaction: str) -> CoordinatorTransaction | None:
        """The state of a transaction, or None if it is unknown here."""
        return self._transactions.get(transaction)

    def report(self) -> dict[str, Any]:
        """The role, and the number of known transactions."""
        return {"role": "coordinator", "transactions": len(self._transactions)}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[StateRecord]
    ) -> tuple[Self, Sequence[object]]:
        total = setup.get("total_recovery", bool, True)
        return cls.recover(setup.name, records, flaws=setup.flaws, total_recovery=total)

    def _handle(
        self, event: Begin | SiteDown | Forget | contract.Received[Message] | contract.TimedOut[str]
    ) -> tuple[Effect, ...]:
        match event:
            case Begin(name, participants):
                return self._enter(name, self._begin(name, participants))
            case contract.Received(sender, message):
                known = self._known(message.transaction, contract.RemoteError)
                if sender not in known.participants:
                    raise contract.RemoteError(
                        f"{sender!r} takes no part in {message.transaction!r}, "
                        f"only {list(known.participants)} do"
                    )
                return self._enter(message.transaction, self._receive(sender, message, known))
            case contract.TimedOut(name):
                known = self._known(name, contract.LocalError)
                if name not in self._timers:
                    raise contract.LocalError(f"no timer runs for {name!r}")
                step = self._presume_down(name, known, known.awaited)
                return self._enter(name, step, fired=True)
            case SiteDown(site):
                effects: list[Effect] = []
                for name, known in list(self._transactions.items()):
                    if site in known.awaited and not known.recovering:
                        step = self._presume_down(name, known, frozenset({site}))
                        effects += self._enter(name, step)
                return tuple(effects)
            case Forget(name):
                return forget(self._transactions, name)
            case _:
                assert_never(event)

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return request.transaction if isinstance(request, Begin) else None

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (effect.transaction, effect) if isinstance(effect, Notify) else None

    def _known(
        self, transaction: str, error: type[contract.LocalError | contract.RemoteError]
    ) -> CoordinatorTransaction:
        known = self._transactions.get(transaction)
        if known is None:
            raise error(f"{self.site!r} coordinates no transaction {transaction!r}")
        return known

    def _resume(self, name: str, known: CoordinatorTransaction) -> _Step:
        made = decision_of(known.state)
        if made is not None:
            return known, _announce(name, known, made)
        if known.state is SiteState.UNCERTAIN:
            return self._decide(name, known, Decision.ABORT)
        return known, _to_all(known, DecisionRequest(name))

    def _enter(self, name: str, step: _Step, *, fired: bool = False) -> tuple[Effect, ...]:
        """Make the new state current: its record goes first, and the timer follows from it."""
        after, effects = step
        before = self._transactions.get(name)
        if before is None or before.state is not after.state:
            record = StateRecord(name, after.state, self.site, after.participants)
            effects = (Persist(record), *effects)
        self._transactions[name] = after
        running = name in self._timers and not fired
        if not after.awaited:
            self._timers.discard(name)
            return (*effects, CancelTimer(name)) if running else effects
        if running and not effects and before == after:
            return ()
        self._timers.add(name)
        return (*effects, SetTimer(name))

    def _begin(self, name: str, participants: tuple[str, ...]) -> _Step:
        if name in self._transactions:
            raise contract.LocalError(f"transaction {name!r} has begun already")
        if not participants or len(set(participants)) < len(participants):
            raise contract.LocalError(
                f"participants must be some, and distinct: {list(participants)}"
            )
        if self.site in participants:
            raise contract.LocalError(f"the coordinator {self.site!r} cannot be a participant")
        fresh = CoordinatorTransaction(participants, SiteState.UNCERTAIN, frozenset(participants))
        return fresh, _to_all(fresh, VoteRequest(name, participants))

    def _receive(self, sender: str, message: Message, known: CoordinatorTransaction) -> _Step:
        name = message.transaction
        match message:
            case Vote(_, yes):
                return self._count(name, known, sender, yes)
            case Acknowledge():
                if known.state is SiteState.UNCERTAIN:
                    raise contract.RemoteError(
                        f"{sender!r} acknowledges a PreCommit that was not sent"
                    )
                if known.state is not SiteState.PREPARED or known.recovering:
                    return known, ()
                return self._no_longer_await(name, known, frozenset({sender}))
            case Decide(_, decision):
                return self._told(name, known, sender, decision)
            case DecisionRequest() if known.recovering and self._total_recovery:
                # Only a site that recovered undecided asks, and it never decides by itself. Once
                # all have asked, nobody has decided or will, and all have voted yes: commit.
                return self._no_longer_await(name, known, frozenset({sender}))
            case DecisionRequest():
                made = decision_of(known.state)
                return known, () if made is None else (contract.Send(sender, Decide(name, made)),)
            case VoteRequest() | PreCommit() | StateRequest() | StateReport() | TakeOver():
                raise contract.RemoteError(f"{sender!r} sent its coordinator {message}")
            case _:
                assert_never(message)

    def _count(self, name: str, known: CoordinatorTransaction, sender: str, yes: bool) -> _Step:
        """BHG 7.5, step 3. A vote that is late or comes again changes nothing."""
        if known.state is not SiteState.UNCERTAIN or known.recovering:
            return known, ()
        if not yes:
            if sender not in known.awaited:
                raise contract.RemoteError(f"{sender!r} votes no after it voted yes")
            return self._decide(name, known, Decision.ABORT)
        missing = known.awaited - {sender}
        if missing:
            return replace(known, awaited=missing), ()
        prepared = replace(known, state=SiteState.PREPARED, awaited=frozenset(known.participants))
        return prepared, _to_all(prepared, PreCommit(name))

    def _presume_down(
        self, name: str, known: CoordinatorTransaction, sites: frozenset[str]
    ) -> _Step:
        """BHG 7.5: a missing vote aborts; a missing acknowledgement is not waited for."""
        if known.recovering:
            return known, _to_all(known, DecisionRequest(name))
        if known.state is SiteState.UNCERTAIN:
            return self._decide(name, known, Decision.ABORT)
        return self._no_longer_await(name, known, sites)

    def _no_longer_await(
        self, name: str, known: CoordinatorTransaction, sites: frozenset[str]
    ) -> _Step:
        missing = known.awaited - sites
        if missing:
            return replace(known, awaited=missing), ()
        return self._decide(name, known, Decision.COMMIT)

    def _told(
        self, name: str, known: CoordinatorTransaction, sender: str, decision: Decision
    ) -> _Step:
        """Adopt a participant's decision. Only a recovering coordinator can lack it."""
        if decision_of(known.state) is decision:
            return known, ()
        if not known.recovering:
            raise contract.RemoteError(
                f"{sender!r} decided {decision.value} on {name!r}, "
                f"whose coordinator is in {known.state.value}"
            )
        return _settled(known, decision), (Notify(name, decision),)

    def _decide(self, name: str, known: CoordinatorTransaction, decision: Decision) -> _Step:
        return _settled(known, decision), _announce(name, known, decision)


def _remembered(record: StateRecord) -> CoordinatorTransaction:
    waiting = decision_of(record.state) is None
    awaited = frozenset(record.participants if waiting else ())
    return CoordinatorTransaction(record.participants, record.state, awaited, recovering=waiting)


def decision_of(state: SiteState) -> Decision | None:
    """The decision that a state stands for, None where there is none yet."""
    return _DECISIONS.get(state)


def settled_state(decision: Decision) -> SiteState:
    """The state that a decision leads to."""
    return SiteState.COMMITTED if decision is Decision.COMMIT else SiteState.ABORTED


def _settled(known: CoordinatorTransaction, decision: Decision) -> CoordinatorTransaction:
    return CoordinatorTransaction(known.participants, settled_state(decision), frozenset())


def _announce(name: str, known: CoordinatorTransaction, decision: Decision) -> tuple[Effect, ...]:
    return (*_to_all(known, Decide(name, decision)), Notify(name, decision))


def _to_all(known: CoordinatorTransaction, message: Message) -> tuple[Effect, ...]:
    return tuple(contract.Send(site, message) for site in known.participants)
