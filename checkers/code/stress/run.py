"""One run: start a cluster, strike it while clients work, let it recover, and judge."""

from __future__ import annotations

import errno
import math
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import cached_property
from http import HTTPStatus
from importlib import import_module
from pathlib import Path
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached
from quorate.support.omissions import INTERRUPTION, Omission, OmissionKind, Variant, as_limits
from quorate.support.plurals import counted
from quorate.support.results import Status, StrVerdictEnum
from quorate.support.system import can_trace_processes

from ...result import Verdict
from ..histories import HistoryResult
from ..histories.check import judge_history, model_of
from ..histories.history import History, Operation
from ..histories.isolation.result import IsolationResult
from ..histories.limits import HistoryBudget
from ..histories.reading import read_history
from . import coverage, events
from .calls import Workload
from .clients import CallTally, ClientPool, HistoryWriter, timings
from .cluster import ProcessCluster, TcpCluster
from .maelstrom import MaelstromCluster
from .nemesis import InjectedFault, Nemesis
from .operator import OperatedCluster
from .schedule import OF_OPERATORS, ScheduledFault
from .target import StressTarget

FIRST_CHECK = 3.0
"""The seconds after which a history is first judged. Each further look comes twice as late."""

_MOST_COMPLAINTS = 10
_LINE = 60e-6  # seconds to judge and report one line of a history, on a busy machine


@dataclass(frozen=True)
class StressSettings:
    """The settings that all runs of a search share."""

    target: StressTarget
    seed: int
    deadline: Deadline
    max_memory: int | None = None
    progress: Callable[[str], None] = lambda _: None
    validator: events.EventLogValidator = events.leave_undecided


class StressVerdict(StrVerdictEnum):
    """The verdict of a run. No run shows that a system is right."""

    VIOLATED = "violated", Status.VIOLATED
    SHOWED_NOTHING = "showed nothing", Status.INCONCLUSIVE
    INTERRUPTED = "interrupted", Status.INCONCLUSIVE
    NO_VIOLATION = "no violation found", Status.HOLDS


@dataclass
class StressRunResult:
    """A run that has ended. Times are those of its history."""

    folder: Path
    judgement: HistoryResult | None = None
    """The verdict of the workload's model. Without a model it only holds the history."""
    complaints: list[str] = field(default_factory=list)
    """The violations that the workload itself has found."""
    lost: Sequence[Operation] | None = None
    validated: events.EventLogVerdict | None = None
    nothing: str = ""
    """The reason why the run has shown nothing."""
    unread: list[Omission] = field(default_factory=list)
    """The checks at the end that could not be made."""
    eased: Sequence[Omission] = ()
    """The ways in which the nodes had it easier than they will elsewhere."""
    never_injected: Sequence[str] = ()
    """The kinds of fault that were drawn from, but did not come up."""
    gaps: list[Omission] = field(default_factory=list)
    """The links, files, operations and faults that the run should have exercised, and has not."""
    guesses: list[Omission] = field(default_factory=list)
    """The doubts about a violation."""
    calls: Mapping[str, CallTally] = field(default_factory=dict)
    interrupted: bool = False
    window: tuple[float, float] = (0.0, 0.0)
    """The times at which the clients began and stopped."""
    outcomes: Counter[tuple[str, str]] = field(default_factory=Counter)
    errors: Counter[str] = field(default_factory=Counter)
    injected: Sequence[InjectedFault] = ()
    exits: Sequence[tuple[float, str, str]] = ()
    usage: Sequence[tuple[float, Sequence[tuple[int | None, int]]]] = ()

    @property
    def history(self) -> Path:
        """The file of the history."""
        return self.folder / "history.jsonl"

    @property
    def has_claim(self) -> bool:
        """True if the history was judged by a model or at an isolation level."""
        judged = self.judgement
        return isinstance(judged, IsolationResult) or bool(judged is not None and judged.model)

    @property
    def is_wrong(self) -> bool:
        """True if the clients have seen a violation."""
        refuted = self.judgement is not None and self.judgement.verdict is Verdict.VIOLATED
        return refuted or bool(self.complaints)

    @property
    def violated(self) -> bool:
        """True if the history or the event logs show a violation."""
        logs = self.validated and self.validated.verdict
        return self.is_wrong or logs is events.EventLogOutcome.NOT_VALID

    @property
    def verdict(self) -> StressVerdict:
        """`violated`, `showed nothing`, `interrupted` or `no violation found`."""
        if self.violated:
            return StressVerdict.VIOLATED
        if self.reason:
            return StressVerdict.SHOWED_NOTHING
        return StressVerdict.INTERRUPTED if self.interrupted else StressVerdict.NO_VIOLATION

    @property
    def reason(self) -> str:
        """The reason for the verdict."""
        if self.is_wrong:
            return self.complaints[0] if self.complaints else _refutation(self.judgement)
        if self.violated:
            return "the event logs do not fit the spec"
        if self.nothing or not self.injected or any(one.struck for one in self.injected):
            return self.nothing
        links = OmissionKind.BYPASSED_LINK, Variant.UNUSED_LINK
        causes = (str(one) for one in self.gaps if one.variant in links)
        return next(causes, "no fault met a process, a connection or a message")

    @property
    def notes(self) -> list[str]:
        """The checks at the end that could not be made, in words."""
        return list(map(str, self.unread))

    @property
    def omissions(self) -> tuple[Omission, ...]:
        """The limits and doubts of the run."""
        found = list[Omission]()
        judged = self.judgement
        logs = self.validated
        if judged is not None and judged.verdict is Verdict.INCONCLUSIVE:
            found.append(OmissionKind.UNJUDGED_RUN.of("the history is not decided", judged.reason))
        found += judged.unseen if isinstance(judged, IsolationResult) else ()
        for name, number in Counter(name for _, name, _ in self.exits).items():
            words = next(words for _, one, words in self.exits if one == name)
            text = f"{name} ended by itself {counted(number, 'time')}, first {words}"
            found.append(OmissionKind.NODE_EXIT.of(text))
        found += [*self.unread, *self.eased, *(logs.doubts if logs else ())]
        if logs and logs.verdict is events.EventLogOutcome.NOT_DECIDED:
            text = "the event logs are not decided"
            found.append(OmissionKind.UNJUDGED_RUN.of(text, logs.detail))
        found += [INTERRUPTION] * self.interrupted
        if self.violated:
            return *as_limits(found), *self.guesses
        return *found, *self.gaps, *Variant.UNSTRUCK_FAULT.each(self.never_injected)

    @property
    def fault_counts(self) -> Counter[str]:
        """The number of faults of each kind."""
        kinds = Counter(one.kind for one in {one.fault for one in self.injected})
        kinds["aimed"] = sum(bool(one.fault.origin) for one in self.injected)
        return kinds + Counter(torn=sum(one.torn for one in self.injected))

    @cached_property
    def latency(self) -> dict[str, float]:
        """The seconds that successful operations took."""
        taken = sorted(end - call for call, end in timings(self.history))
        shares = {"median": 0.5, "p99": 0.99, "max": 1.0} if taken else {}
        return {name: round(taken[int(x * (len(taken) - 1))], 6) for name, x in shares.items()}

    def count(self, kind: str) -> int:
        """The number of events of a type."""
        return sum(number for (_, one), number in self.outcomes.items() if one == kind)


def run(
    setup: StressSettings, faults: Iterable[ScheduledFault], folder: Path, seconds: float = math.inf
) -> StressRunResult:
    """Strike a new cluster for some seconds, or until the deadline. Raises UsageError."""
    if not can_trace_processes():
        raise UsageError("fault runs need Linux with /proc, where no process can escape them")
    try:
        return _StressRun(setup, folder).run(faults, seconds)
    except OSError as error:
        if error.errno != errno.EMFILE:
            raise
        raise UsageError("too many links for the limit of open files: raise `ulimit -n`") from None


class _StressRun:
    _cluster: ProcessCluster
    _clients: ClientPool
    _nemesis: Nemesis
    _logs: events.RunEventLogs

    def __init__(self, setup: StressSettings, folder: Path) -> None:
        self._setup = setup
        self._target = setup.target
        self._found = StressRunResult(folder)
        self._workload = setup.target.workload()
        self._workload.has = setup.target.operations
        if lacks := sorted({*self._workload.needs} - setup.target.operations):
            raise UsageError(f"{setup.target.name}: the client has no {' and no '.join(lacks)}")
        if self._workload.model:
            model_of(self._workload.model)
        if setup.target.level:
            import_module("networkx")  # Beside busy clients, this would outlast a first judgement.
        self._eventual = type(self._workload).unsettled is not Workload.unsettled
        self._last: dict[str, list[int]] = {}
        self._judged = -1
        self._has_settled = False
        self._untested = ""
        self._suspicion = ""

    def run(self, faults: Iterable[ScheduledFault], seconds: float) -> StressRunResult:
        found = self._found
        setup = self._setup
        target = self._target
        with ExitStack() as stack:
            self._journal = HistoryWriter(found.history)
            stack.callback(self._journal.close)
            if any(target.rates.get(kind) for kind in OF_OPERATORS):
                self._cluster = OperatedCluster(target, found.folder, stack, setup.deadline)
            elif target.connect:
                self._cluster = TcpCluster(target, found.folder, stack, setup.seed)
            else:
                self._cluster = MaelstromCluster(target, found.folder, stack, setup.seed)
            self._clients = ClientPool(self._cluster, self._workload, self._journal, setup.seed)
            stack.callback(self._clients.close)
            self._logs = events.RunEventLogs(self._cluster, found.folder, setup.max_memory)
            self._nemesis = Nemesis(self._clients, faults)
            try:
                self._cluster.start()
                self._work(seconds)
                found.gaps += coverage.hung_clients(self._clients, *found.window)
            except KeyboardInterrupt:
                found.interrupted = True
            self._journal.close()
            self._clients.close()
            self._cluster.stop()
            found.gaps += coverage.unmatched_patterns(self._cluster) if found.window[1] else ()
            self._logs.collect()
        self._judge(setup.deadline.within(5 if found.interrupted else math.inf))
        self._sum_up()
        arguments = target.events.validate if target.events else ()
        if arguments and self._nemesis.usage and not (found.interrupted or found.is_wrong):
            found.validated = self._validate(arguments)
        return found

    def _work(self, seconds: float) -> None:
        """Leave time at the end: for the nodes to recover, for the judge and for the event logs."""
        found = self._found
        nemesis = self._nemesis
        target = self._target
        whole = self._setup.deadline.remaining
        patience = target.patience
        validates = target.events and target.events.validate and seconds == math.inf
        after = 0.2 + min(whole / (4 if validates else 50), 60)
        most = 0.6 * whole if self._eventual else 1 + whole / 10
        recovery = min(patience + 2 * target.timeout + 1, most)

        def end(early: float = recovery) -> Deadline:
            spare = max(after, self._logs.seconds) + early + _LINE * self._journal.lines
            return Deadline(self._setup.deadline.remaining - spare)

        if not self._start(end()):
            return
        self._cluster.find_bypasses()
        began = self._journal.now()
        check_at = FIRST_CHECK if seconds == math.inf else seconds
        while True:
            self._clients.go()
            while nemesis.clock < check_at and not end().is_over:
                nemesis.strike(min(check_at, nemesis.clock + 1), end())
                found.window = began, self._journal.now()
                self._logs.measure(found.window[1])
                with self._journal.lock:
                    made = sum(one.made for one in self._clients.tallies.values())
                faults = counted(len(nemesis.injected), "fault")
                self._setup.progress(f"{faults}, {made:,} operations")
            self._cluster.find_bypasses()
            over = check_at >= seconds or end().is_over
            check_at = 2 * check_at
            if not (over or self._eventual):
                self._judge(end().within(max(1, check_at / 20)))
            if over or found.is_wrong or self._eventual:
                self._recover(end(0))
                if over or found.is_wrong or end().is_over:
                    return

    def _start(self, until: Deadline) -> bool:
        nodes = self._cluster.nodes.values()
        self._setup.progress("starting the nodes")
        if not self._nemesis.wait(lambda: all(one.up for one in nodes), until, starting=True):
            late = next(one for one in nodes if not one.up)
            how = "listen" if self._target.connect else "answer init"
            self._found.nothing = f"{late.place.name} did not {how} in time{late.last_words()}"
            return False
        retried = self._clients.insist(self._cluster.served, self._workload.first(), until)
        self._nemesis.wait(lambda: retried.complete is not None, until)
        if not retried.complete:
            self._found.nothing = "the first operations did not succeed in time"
            if HTTPStatus.NOT_FOUND in self._journal.unlisted_statuses:
                self._found.nothing += "; if 404 means no such key, write `missing = [404]`"
        return bool(retried.complete)

    def _recover(self, until: Deadline) -> None:
        """End the faults, and read at every node until all is settled or patience has run out."""
        found = self._found
        nemesis = self._nemesis
        target = self._target
        self._setup.progress("the last reads")
        nemesis.heal()
        nemesis.wait(self._clients.halt(), until.within(2 * target.timeout))
        nodes = self._cluster.nodes.values()
        pause = 0.1
        nemesis.wait(lambda: all(x.up for x in nodes), until.within(target.patience))
        due = Deadline(target.patience)
        exits = len(nemesis.exits)
        while True:
            is_late = due.is_over
            self._read_last(until.within(1 if found.is_wrong else target.patience))
            if not self._eventual:
                return
            unsettled = self._judge(self._setup.deadline)
            if not unsettled or found.is_wrong:
                self._has_settled |= bool(self._last)
                return
            if is_late and len(nemesis.exits) == exits and all(one.up for one in nodes):
                late = f"{target.patience:g} s after the faults"
                found.complaints += [f"{one}, {late}" for one in unsettled]
                return
            if is_late or pause >= until.remaining:
                text = f"{unsettled[0]}, and the nodes had no time to settle"
                found.unread.append(OmissionKind.UNFINISHED_READS.of(text))
                return
            nemesis.wait(bool, due.within(pause))
            pause = min(2 * pause, 1.0)

    def _read_last(self, until: Deadline) -> None:
        with self._journal.lock:
            errands = {
                one.place.name: self._clients.insist([one], self._workload.last(), until)
                for one in self._cluster.served
            }
        self._nemesis.wait(lambda: all(x.complete is not None for x in errands.values()), until)
        self._last = {name: one.positions for name, one in errands.items() if one.complete}

    def _judge(self, until: Deadline) -> list[str]:
        """Judge the history so far. Returns the complaints that time may mend."""
        found = self._found
        workload = self._workload
        if self._judged == self._journal.lines or not self._journal.lines:
            return []
        self._judged = self._journal.lines
        history = History(str(found.history))
        if not found.is_wrong:
            found.judgement = None  # for its memory
        seconds = round(max(until.remaining, 1), 1)
        budget = HistoryBudget(seconds, self._setup.max_memory, in_all=True)
        try:
            read_history(found.history, history, budget, order="lines", drop_cut_line=True)
        except LimitReached as stop:
            if not found.is_wrong:
                model = workload.model or ""
                found.judgement = HistoryResult(
                    history, model, Verdict.INCONCLUSIVE, reason=str(stop)
                )
            return []
        history.reading = None  # The file is the run's own.
        operations = history.operations
        judged = HistoryResult(history, "", Verdict.HOLDS)
        if level := self._target.level:
            judged = judge_history(history, model_of("transactions"), budget, isolation=level)
        elif workload.model:
            judged = judge_history(history, model_of(workload.model), budget)
        if found.judgement is None or judged.verdict is not Verdict.INCONCLUSIVE:
            found.judgement = judged
        wanted = {at for positions in self._last.values() for at in positions}
        reads = {one.call: one for one in operations if one.call in wanted}
        last = {node: [reads[at] for at in some] for node, some in self._last.items()}
        found.complaints = _asked(workload.wrong, operations) or found.complaints
        self._untested = workload.untested(operations)
        if found.is_wrong:
            self._suspicion = workload.suspicion(operations) or self._untested
        found.lost = workload.lost(operations, last) if last else None
        return _asked(workload.unsettled, operations, last)

    def _sum_up(self) -> None:
        found = self._found
        nemesis = self._nemesis
        found.outcomes = self._journal.outcomes
        found.errors = self._journal.errors
        found.injected = nemesis.injected
        found.exits = nemesis.exits
        found.usage = nemesis.usage
        found.eased = self._cluster.doubts()
        for one in found.injected:
            one.end = min(one.end, self._journal.now())
            one.struck = one.fault in self._cluster.network.struck
        if self._eventual and not found.is_wrong:
            found.lost = None if found.lost else found.lost  # They may yet have arrived.
        elif found.lost and not found.is_wrong and self._target.level:
            text = (
                f"{counted(len(found.lost), 'committed transaction')} wrote what no last read saw"
            )
            found.gaps.append(OmissionKind.UNSEEN_COMMIT.of(text))
            found.lost = None
        elif found.lost and not found.is_wrong:
            found.complaints.append(f"{found.lost[0]} was acknowledged, and is lost")
        elif found.is_wrong:
            found.lost = found.lost or None  # A lost write may have been overwritten since.
        served = (one.place.name for one in self._cluster.served)
        silent = [name for name in served if name not in self._last]
        if silent and found.window[1] and not found.is_wrong:
            text = f"the last reads did not succeed in time at {', '.join(silent)}"
            found.unread.append(OmissionKind.UNFINISHED_READS.of(text))
        found.calls = self._clients.tallies.copy()
        found.nothing = found.nothing or self._why_nothing()
        found.gaps += coverage.bypassed_links(self._cluster, found.injected)
        if not found.nothing:
            found.gaps += coverage.rare_operations(found.calls, *found.window)
            found.gaps += coverage.unused_guides(self._target, found.injected)
            found.gaps += coverage.untried_datagram_faults(self._cluster, found.injected)
            found.gaps += coverage.harmless_faults(self._target, found.injected)
            if found.judgement is not None and found.judgement.is_vacuous:
                found.gaps.append(Variant.NO_EFFECT_SEEN.of())
        if found.is_wrong and self._suspicion and self._target.connect:
            found.guesses.append(OmissionKind.SUSPECT_CLIENT.of(self._suspicion))

    def _why_nothing(self) -> str:
        found = self._found
        if reason := coverage.too_few_successes(found.calls, self._workload.needs):
            return reason
        began, ended = found.window
        last = max(one.last_success for one in found.calls.values())  # without the last reads
        if last < (began + ended) / 2:  # Clients of a dead system make few calls, or none.
            return f"no operation succeeded after {last - began:.1f} of {ended - began:.1f} s"
        if self._eventual and not self._has_settled:
            return "the last reads were not judged"
        if not self._has_check():
            return "the workload has no model and no check of its own"
        return self._untested

    def _has_check(self) -> bool:
        """False if nothing judges the history or the event logs."""
        target = self._target
        if self._workload.model or target.level or (target.events and target.events.validate):
            return True
        own = self._workload
        return any(
            getattr(type(own), name) is not getattr(Workload, name) or name in vars(own)
            for name in ("wrong", "unsettled", "lost")
        )

    def _validate(self, arguments: Sequence[str]) -> events.EventLogVerdict:
        if any(one.torn for one in self._found.injected) and not self._target.groups[0].tear:
            why = "a torn write has undone what was logged"
            return events.EventLogVerdict(events.EventLogOutcome.NOT_DECIDED, why)
        self._setup.progress("validating the event logs")
        words = self._cluster.served[0].place.arguments(arguments)
        return self._logs.validate(words, self._setup.deadline, self._setup.validator)


def _refutation(judged: HistoryResult | None) -> str:
    if not isinstance(judged, IsolationResult):
        return "the history is not linearizable"
    names = ", ".join(one.name for one in judged.anomalies)
    return f"the history shows {names}, which {judged.level} forbids"


def _asked(check: Callable[..., Iterable[str]], *given: Any) -> list[str]:
    """The first complaints of a check, which may be a user's."""
    try:
        return [text for _, text in zip(range(_MOST_COMPLAINTS), check(*given), strict=False)]
    except Exception as error:
        raise UsageError(f"the workload's `{check.__name__}` raised {error!r}") from error
