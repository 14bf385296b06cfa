"""Properties of Zab.

The first six define primary order atomic broadcast in Junqueira, Reed, Serafini, 'Zab:
High-performance broadcast for primary-backup systems' (2011), section III. Lemmas, claims of
progress and witnesses follow.
"""

from __future__ import annotations

from itertools import pairwise

from quorate.language import (
    Node,
    Seq,
    derives,
    eventually_always,
    for_nodes,
    invariant,
    is_quorum,
    named,
    recovers,
    step_property,
    step_witness,
    witness,
)
from quorate.models.zab.messages import History, Primary, Transaction
from quorate.models.zab.spec import Phase, Zab


def _is_prefix(short: History, long: History) -> bool:
    return short == long[: len(short)]


def _are_consistent(one: History, other: History) -> bool:
    return _is_prefix(one, other) or _is_prefix(other, one)


def _of(history: History, primary: Primary) -> History:
    return Seq(one for one in history if one.zxid.epoch == primary.epoch)


def _before(history: History, primary: Primary) -> History:
    return Seq(one for one in history if one.zxid.epoch < primary.epoch)


def _needs(history: History, later: Transaction, earlier: Transaction) -> bool:
    """If the history has `later`, it has `earlier` before it."""
    return later not in history or earlier in history[: history.index(later)]


@named("Integrity")
@invariant
def integrity(spec: Zab) -> bool:
    """A server delivers only transactions that a primary has broadcast."""
    return all(set(history) <= set(spec.broadcasts) for history in spec.delivered.values())


@named("TotalOrder")
@invariant
def total_order(spec: Zab) -> bool:
    """If a server delivers a before b, any that delivers b delivers a before it."""
    # Neighbours suffice, since "before" is transitive. The test for a prefix only saves time.
    return all(
        _needs(other, history[at], history[at - 1])
        for history in spec.delivered.values()
        for other in spec.delivered.values()
        if not _are_consistent(history, other)
        for at in range(1, len(history))
    )


@named("Agreement")
@invariant
def agreement(spec: Zab) -> bool:
    """If one server delivers a and another b, one of them delivers both."""
    return all(
        set(history) <= set(other) or set(other) <= set(history)
        for history in spec.delivered.values()
        for other in spec.delivered.values()
    )


@named("LocalPrimaryOrder")
@invariant
def local_primary_order(spec: Zab) -> bool:
    """If a primary broadcasts a before b, b is delivered only after a."""
    return all(
        _is_prefix(_of(history, primary), _of(spec.broadcasts, primary))
        for primary in spec.primaries
        for history in spec.delivered.values()
    )


@named("GlobalPrimaryOrder")
@invariant
def global_primary_order(spec: Zab) -> bool:
    """A server delivers the transactions of earlier primaries first."""
    return all(
        history[at - 1].zxid.epoch <= history[at].zxid.epoch
        for history in spec.delivered.values()
        for at in range(1, len(history))
    )


@named("PrimaryIntegrity")
@invariant
def primary_integrity(spec: Zab) -> bool:
    """Before it broadcasts, a primary delivers whatever is ever delivered of earlier epochs."""
    return all(
        set(_before(history, primary)) <= set(primary.delivered)
        for primary in spec.primaries
        if _of(spec.broadcasts, primary)
        for history in spec.delivered.values()
    )


@named("PrimaryUniqueness")
@for_nodes(stricter=True)
@invariant
def primary_uniqueness(spec: Zab) -> bool:
    """An epoch has at most one established leader."""
    return all(a == b or a.epoch != b.epoch for a in spec.primaries for b in spec.primaries)


@named("InitialHistoryIntegrity")
@for_nodes(stricter=True)
@invariant
def initial_history_integrity(spec: Zab) -> bool:
    """An established epoch's initial history begins all later ones."""
    return all(
        a.epoch >= b.epoch or _is_prefix(a.initial, b.initial)
        for a in spec.primaries
        for b in spec.primaries
    )


@named("CommitConsistency")
@invariant
def commit_consistency(spec: Zab) -> bool:
    """A delivered transaction is in the initial history of all later epochs."""
    return all(
        _is_prefix(_before(history, primary), primary.initial)
        for primary in spec.primaries
        for history in spec.delivered.values()
    )


@named("HistoryConsistency")
@for_nodes(stricter=True)
@invariant
def history_consistency(spec: Zab) -> bool:
    """In phase 3 of an epoch, one saved history is a prefix of the other."""
    return all(
        _are_consistent(spec.history[a], spec.history[b])
        for a in spec.servers
        for b in spec.servers
        if spec.phase[a] == spec.phase[b] == Phase.BROADCAST
        and spec.current_epoch[a] == spec.current_epoch[b]
    )


@named("delivered-is-durable")
@invariant
def delivered_is_durable(spec: Zab) -> bool:
    """The deliveries of a server begin the saved histories of a quorum."""
    return all(
        is_quorum({s for s in spec.servers if _is_prefix(history, spec.history[s])}, spec.servers)
        for history in spec.delivered.values()
    )


@named("phases-are-kept")
@for_nodes(stricter=True)
@invariant
def phases_are_kept(spec: Zab) -> bool:
    """A server has a leader outside the election, and no waiting write outdates its ACK-E."""
    return all(
        (spec.leader[server] is None) == (phase == Phase.ELECTION)
        and (phase in (Phase.SYNCHRONIZATION, Phase.BROADCAST) or not spec.writes[server])
        for server, phase in spec.phase.items()
    )


@named("no-message-rejected")
@invariant
def no_message_rejected(spec: Zab) -> bool:
    """No ACK arrives ahead of ACK-LD, and no COMMIT for a proposal that the follower lacks."""
    return not spec.rejected


@named("quorum-delivers-all")
@eventually_always
def quorum_delivers_all(spec: Zab) -> bool:
    """A leader that stays connected to a quorum is established, and all deliver its history.

    A follower that had promised the epoch before does not count in discovery.
    """
    return all(
        spec.phase[server] == Phase.BROADCAST and spec.delivered[server] == spec.memory[leader]
        for leader in spec.servers
        if spec.leader[leader] == leader and _has_quorum(spec, leader)
        for server in spec.peers[leader] | {leader}
    )


def _has_quorum(spec: Zab, leader: Node) -> bool:
    useful = spec.peers[leader] | {leader}
    if spec.phase[leader] == Phase.PROMISED:
        useful -= set(spec.waiting[leader]) - spec.promised[leader]
    return is_quorum(useful, spec.servers)


@named("all-deliver")
@witness
def all_deliver(spec: Zab) -> bool:
    """Every server delivers as many transactions as the bounds allow."""
    return all(len(history) == spec.max_transactions for history in spec.delivered.values())


@named("history-is-inherited")
@witness
def history_is_inherited(spec: Zab) -> bool:
    """A primary begins with a transaction of another server."""
    return any(
        old.server != new.server and one.zxid.epoch == old.epoch
        for old in spec.primaries
        for new in spec.primaries
        for one in new.initial
    )


@named("two-epochs-deliver")
@witness
def two_epochs_deliver(spec: Zab) -> bool:
    """A server delivers transactions of two primaries."""
    return any(
        len(history) > 1 and history[0].zxid.epoch != history[-1].zxid.epoch
        for history in spec.delivered.values()
    )


@named("two-primaries-at-once")
@witness
def two_primaries_at_once(spec: Zab) -> bool:
    """An old primary has not noticed its successor."""
    leaders = {server for server in spec.servers if spec.leader[server] == server}
    return sum(spec.phase[leader] == Phase.BROADCAST for leader in leaders) > 1


@named("proposal-is-dropped")
@step_witness
def proposal_is_dropped(spec: Zab, after: Zab) -> bool:
    """A server removes a saved proposal from its history."""
    return any(not _is_prefix(spec.history[one], after.history[one]) for one in spec.servers)


# Rules for running code


@derives("primaries", "broadcasts")
def primaries_and_broadcasts(spec: Zab) -> None:
    """A leader in phase 3 is a primary, and has broadcast its transactions of that epoch.

    A primary may crash after it has sent a proposal, and before anybody sees its state. So once it
    is gone, a transaction with a new zxid counts wherever it appears.
    """
    serving = set()
    for server in spec.servers:
        leads = spec.up[server] and spec.leader[server] == server
        if leads and spec.phase[server] == Phase.BROADCAST:
            serving.add(spec.current_epoch[server])
            _note_primary(spec, server)
    ended = {primary.epoch for primary in spec.primaries} - serving
    known = {transaction.zxid for transaction in spec.broadcasts}
    for server in spec.servers:
        for transaction in spec.memory[server]:
            if transaction.zxid.epoch in ended and transaction.zxid not in known:
                known.add(transaction.zxid)
                spec.broadcasts.append(transaction)


def _note_primary(spec: Zab, server: Node) -> None:
    """Its deliveries count until it first broadcasts, since an application may lag."""
    epoch = spec.current_epoch[server]
    initial = Seq(entry for entry in spec.memory[server] if entry.zxid.epoch < epoch)
    primary = Primary(server, epoch, initial, spec.delivered[server])
    earlier = {old for old in spec.primaries if old.server == server and old.epoch == epoch}
    sent = set(_of(spec.broadcasts, primary))
    if not (earlier and sent):
        spec.primaries -= earlier
        spec.primaries.add(primary)
    for transaction in _of(spec.memory[server], primary):
        if transaction not in sent:
            spec.broadcasts.append(transaction)


@named("EpochsMonotonic")
@for_nodes(only=True, stricter=True)
@step_property
def epochs_monotonic(spec: Zab, after: Zab) -> bool:
    """A server's current and accepted epochs never fall, even across crashes."""
    return all(after.current_epoch[s] >= spec.current_epoch[s] for s in spec.servers) and all(
        after.accepted_epoch[s] >= spec.accepted_epoch[s] for s in spec.servers
    )


@named("ZxidsIncrease")
@for_nodes(only=True, stricter=True)
@invariant
def zxids_increase(spec: Zab) -> bool:
    """The zxids in a saved history increase."""
    return all(
        earlier.zxid < later.zxid
        for history in spec.history.values()
        for earlier, later in pairwise(history)
    )


@recovers
def delivers_again(before: Zab, spec: Zab) -> bool:
    """Every server delivers a transaction that was broadcast after the faults ended."""
    return all(
        len(history) > 0 and history[-1] not in before.broadcasts
        for history in spec.delivered.values()
    )


@for_nodes(replaces="all-deliver")
def _all_deliver_some(spec: Zab) -> bool:
    return all(len(history) > 0 for history in spec.delivered.values())
