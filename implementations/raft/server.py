"""A server's state (Figure 2, "State"), and the operations that all rules share."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum

from quorate.runtime.contract import CancelTimer, Persist, Send, SetTimer

from .configuration import Configuration
from .effects import Effect, ReadFailed
from .events import RaftTimer
from .log import RaftLog
from .messages import Command, Entry, Message, Snapshot
from .options import RaftOptions
from .records import CheckpointRecord, EntriesRecord, Record, TermRecord


class RaftRole(Enum):
    """The server states of 5.1, and the pre-candidate of 9.6."""

    FOLLOWER = "follower"
    PRE_CANDIDATE = "pre_candidate"
    CANDIDATE = "candidate"
    LEADER = "leader"


@dataclass
class FollowerProgress:
    """A leader's view of one follower.

    Invariants: 1. 0 <= `match_index` < `next_index`. 2. `in_flight` has the last indexes of
    unanswered AppendEntries, ascending. 3. `offset` is set exactly while the follower gets the
    snapshot at `snapshot_index`.
    """

    next_index: int
    match_index: int = 0
    probing: bool = True
    """True until the logs are known to match. Meanwhile only one batch is in flight at a time."""
    in_flight: list[int] = field(default_factory=list)
    answered: bool = True
    """True if it has replied since the last heartbeat. If not, messages are presumed lost."""
    snapshot_index: int = 0
    offset: int | None = None
    round: int = 0
    """The latest heartbeat round that it has confirmed."""
    promised_until: int = 0
    """The end of its NOTE(promise), on the leader's clock (6.4.1)."""


@dataclass
class PendingRead:
    """A read that waits: for `index` to be known and applied, and for `round` to be confirmed."""

    index: int | None
    round: int
    confirmed_by: set[str]


@dataclass
class IncomingSnapshot:
    """A partly received snapshot."""

    source: tuple[str, int, int]
    """Sender, term and last index. Another sender may serialize the same state differently."""
    data: bytearray


@dataclass
class RaftState:
    """The state of one server. Subclasses add the rules, and `rules.SpecRules` combines them.

    Invariants: 1. `current_term` >= the term of every entry. 2. base of the log <= `last_applied`
    <= `commit_index` <= last entry. 3. `voted_for` changes only when `current_term` grows, or from
    None. 4. Unsaved state is written before a message is sent. 5. Only a leader has `progress`.
    """

    name: str
    options: RaftOptions
    first_configuration: Configuration
    check_payload: Callable[[Command | Snapshot], None] | None = field(default=None, kw_only=True)

    # Persistent
    current_term: int = 0
    voted_for: str | None = None
    log: RaftLog = field(default_factory=RaftLog)
    snapshot: Snapshot | None = None

    # Volatile, on all servers
    role: RaftRole = RaftRole.FOLLOWER
    leader: str | None = None
    commit_index: int = 0
    last_applied: int = 0
    sessions: dict[str, int] = field(default_factory=dict)
    now: int = 0
    quiet_until: int | None = None
    """NOTE(promise): after replying to a leader, a server grants no vote until this time or until
    its own election timeout. That holds across new terms and restarts, since leases rely on it.
    """
    arriving: IncomingSnapshot | None = None

    # Volatile, on candidates
    votes: tuple[str, ...] = ()

    # Volatile, on leaders
    progress: dict[str, FollowerProgress] = field(default_factory=dict)
    active: set[str] = field(default_factory=set)
    """The followers that have replied since the last QUORUM timeout."""
    learner: str | None = None
    """A server without a vote that gets entries until it has the one at `learner_goal` (4.2.1)."""
    learner_goal: int = 0
    round: int = 0
    round_began: dict[int, int] = field(default_factory=dict)
    reads: dict[int, PendingRead] = field(default_factory=dict)
    transferee: str | None = None
    lease_forfeited: bool = False
    """True once TimeoutNow has been sent in this term: NOTE(lease-transfer)."""

    # The current step
    unsaved: bool = False
    written: int = 0
    """The number of records among the effects."""
    effects: list[Effect] = field(default_factory=list)

    @property
    def configuration(self) -> Configuration:
        """The configuration in force: the last in the log, committed or not (4.1).

        With `configuration_at_apply` it may be an earlier one: see `RaftOptions.elects_by_log`.
        """
        options = self.options
        if not options.configuration_at_apply:
            return self.configuration_at(self.log.last_index)
        if options.elects_by_log:
            for index, configuration in reversed(self.log.configurations):
                own = self.role is RaftRole.LEADER and self.log.term_at(index) == self.current_term
                if index <= self.last_applied or not own:
                    return configuration
        return self.configuration_at(self.last_applied)

    def configuration_at(self, index: int) -> Configuration:
        """The last configuration at or before an index that is not compacted."""
        for found, configuration in reversed(self.log.configurations):
            if found <= index:
                return configuration
        return self.base_configuration()

    def base_configuration(self) -> Configuration:
        """The configuration before the first uncompacted entry (7)."""
        return self.first_configuration if self.snapshot is None else self.snapshot.configuration

    def has_quorum(self, names: Collection[str]) -> bool:
        """True if these servers are a quorum of the configuration in force."""
        return self.configuration.has_quorum(names)

    @property
    def peers(self) -> tuple[str, ...]:
        """The other members, in order."""
        return tuple(sorted(self.configuration.members - {self.name}))

    @property
    def followers(self) -> tuple[str, ...]:
        """The servers to which a leader replicates."""
        return self.peers if self.learner is None else (*self.peers, self.learner)

    @property
    def last_log_term(self) -> int:
        """A candidate's lastLogTerm, even if its last entry is compacted (5.4.1, 7)."""
        return self.log.last_term

    @property
    def has_own_term_commit(self) -> bool:
        """True once an entry of the current term is committed, and with it all earlier ones."""
        return self.log.term_at(self.commit_index) == self.current_term

    def align_progress(self) -> None:
        """Make `progress` track exactly the `followers`.

        A new member starts at the entry that added it, so that it gets a message at once.
        """
        if self.role is not RaftRole.LEADER:
            return
        known = self.progress
        if self.learner is not None:
            reached = known[self.learner].match_index if self.learner in known else 0
            if reached >= self.learner_goal or self.learner in self.configuration.members:
                self.learner = None
        if known.keys() != {*self.configuration.members, self.learner} - {self.name, None}:
            last = self.log.last_index
            self.progress = {
                peer: known.get(peer) or FollowerProgress(last) for peer in self.followers
            }

    @property
    def hears_leader(self) -> bool:
        """True within the minimum election timeout of hearing from a leader: NOTE(promise)."""
        return self.quiet_until is not None and self.now < self.quiet_until

    # Effects

    def send(self, to: str, message: Message) -> None:
        """Send a message, after persisting any unsaved state."""
        self.flush()
        self.effects.append(Send(to, message))

    def set_timer(self, timer: RaftTimer) -> None:
        """Start or restart a timer."""
        self.effects.append(SetTimer(timer))

    def cancel_timer(self, timer: RaftTimer) -> None:
        """Stop a timer."""
        self.effects.append(CancelTimer(timer))

    def flush(self) -> None:
        """Write currentTerm and votedFor if they changed."""
        if self.unsaved:
            self.unsaved = False
            self.persist(TermRecord(*self.persistent_term_and_vote(), self._durable_commit))

    def store(self, first: int, entries: Sequence[Entry]) -> None:
        """Replace the log from `first` on, and persist the change."""
        self.flush()
        self.log.replace_from(first, entries)
        self.persist(EntriesRecord(first, tuple(entries)))

    def checkpoint(self, snapshot: Snapshot, log: RaftLog) -> None:
        """Replace the log with a snapshot and the entries after it, and persist both."""
        self.snapshot = snapshot
        self.log = log
        self.unsaved = False
        term, vote = self.persistent_term_and_vote()
        self.persist(CheckpointRecord(term, vote, snapshot, log.entries, self._durable_commit))

    def commit_to(self, index: int) -> None:
        """Set commitIndex, and persist it if that puts a configuration into effect."""
        if self.options.configuration_at_apply and any(
            self.commit_index < found <= index for found, _ in self.log.configurations
        ):
            self.unsaved = True
        self.commit_index = index

    def end_step(self) -> tuple[Effect, ...]:
        """Return the effects of the current step."""
        if self.written > 1:
            records = {
                at: effect.record
                for at, effect in enumerate(self.effects)
                if isinstance(effect, Persist) and not isinstance(effect.record, CheckpointRecord)
            }
            if len(records) == self.written:  # A checkpoint is atomic by itself.
                self.join_records(records)
        effects = tuple(self.effects)
        self.effects.clear()
        self.written = 0
        return effects

    def join_records(self, records: dict[int, TermRecord | EntriesRecord]) -> None:
        """Turn the records at these positions among the effects into one write: NOTE(one-write)."""
        first = min(records)
        self.effects = [one for at, one in enumerate(self.effects) if at not in records]
        self.effects[first:first] = [
            Persist(replace(record, part=(number, len(records))), forced=True)
            for number, record in enumerate(records.values(), 1)
        ]

    @property
    def _durable_commit(self) -> int:
        """The index of the last committed configuration, if recovery needs it; else 0."""
        if not self.options.configuration_at_apply:
            return 0
        return max((at for at, _ in self.log.configurations if at <= self.commit_index), default=0)

    def persist(self, record: Record) -> None:
        """Write a record to stable storage before any later effect."""
        self.written += 1
        self.effects.append(Persist(record, forced=True))

    def persistent_term_and_vote(self) -> tuple[int, str | None]:
        """The state that must survive a crash besides the log: currentTerm and votedFor."""
        return self.current_term, self.voted_for

    # Changing role and term

    def vote_for(self, candidate: str | None) -> None:
        """Set votedFor."""
        self.voted_for = candidate
        self.unsaved = True

    def see_term(self, term: int) -> None:
        """All servers: adopt a term above currentTerm, and convert to follower (5.1)."""
        if term > self.current_term:
            self.current_term = term
            self.vote_for(None)
            self.become_follower(None)

    def is_current(self, message: Message) -> bool:
        """True if the message belongs to the current term (5.1)."""
        return message.term == self.current_term

    def become_follower(self, leader: str | None) -> None:
        """Convert to follower of `leader` (None if unknown), keeping term and vote."""
        led = self.role is RaftRole.LEADER
        self.role = RaftRole.FOLLOWER
        self.leader = leader
        self.votes = ()
        if led:
            self._stop_leading()

    def _stop_leading(self) -> None:
        for timer in (RaftTimer.HEARTBEAT, RaftTimer.QUORUM, RaftTimer.TRANSFER):
            self.cancel_timer(timer)
        self.set_timer(RaftTimer.ELECTION)
        self.effects.extend(ReadFailed(number) for number in self.reads)
        self.reads = {}
        self.progress = {}
        self.transferee = self.learner = None
