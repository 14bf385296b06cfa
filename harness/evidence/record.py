"""Credits the lines that run to the step that is being taken.

All probes are armed when a step begins, and disarmed at the first line of the code that may change
something. So a step pays for one or two of them.

Lines that `project` runs count as run, but for no step. Those that a sleeping loop runs in each
turn, as a heartbeat does, count only for timeouts and internal steps.
"""

from __future__ import annotations

import inspect
import sys
import traceback
from asyncio import BaseEventLoop, _get_running_loop
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from enum import StrEnum, auto
from types import CodeType, FrameType, ModuleType

from quorate.language.base.kinds import Kind
from quorate.language.base.sources import is_generated
from quorate.language.values.labels import Label
from quorate.traces.partial_states import IGNORE, Named

from ..adapter import AnyAdapter, Control, StepRefused
from ..assumptions import played_actions
from ..direct import DirectAdapter
from ..user_errors import BUGS, is_adapters_module, is_own, module_of, raised_by_code
from .elsewhere import CallSearch, may_lead_to_code
from .lines import Gap, LineRecorder, ProbedFile, functions_of, with_cached_answers
from .modules import OURS, has_flaws, is_code
from .overrides import OverrideSearch
from .ownership import ImplementationCode
from .probes import Handler, ProbedFunction, Site, switch_of
from .summary import CodeRan, Refuser, StepEvidence
from .survivors import HAS_HOSTS, HostedObjects
from .syntax import CONSTRUCTORS, Work

__tracebackhide__ = True  # for pytest

ADAPTER_LINES = "lines of the adapter"
REBOOTS = Kind.CRASH, Kind.RESTART
OF_NETWORK = Kind.DROP, Kind.DUPLICATE, Kind.PARTITION, Kind.HEAL
_SEARCHED = 8  # The first steps of an action are searched for calls, and ever fewer later ones.
_SAMPLED = 37  # The first steps of an action are watched closely, and then one in so many.
_FOLLOWED = 2000  # steps after which the variables of modules are not read in further sessions
_TURN = vars(BaseEventLoop)["_run_once"].__code__
_UNWATCHED = StepEvidence()
_BY_TIME = Kind.TIMEOUT, Kind.INTERNAL

_record: StepRecord | None = None


class Fact(StrEnum):
    """The notes and counters about an action."""

    STEPS = auto()
    CRASHES = auto()
    OVERLAPS = auto()
    REFUSALS = auto()
    ADAPTER_REFUSALS = auto()
    SEARCHED = auto()  # for calls that no probe reports
    ALONE = auto()  # A step was taken by itself, and ran no code.
    RAN = auto()
    WORKED = auto()  # A function of the code ran that is no constructor.
    BUILT = auto()  # A constructor ran.
    WROTE = auto()
    ONLY_READ = auto()  # in a step that the spec allows
    ELSEWHERE = auto()  # A step had work done without probes.
    HEARTBEAT = auto()
    FIRED = auto()  # The adapter has asked for a timer to fire.
    ADVANCED = auto()  # It has moved the clock.
    USED_CALLS = auto()  # It has looked for a call through a stub.
    TIMED_OUT = auto()  # It has ended such a call by its time limit.
    IN_THREAD = auto()  # Code has run beside the scheduled loop.
    HELPER_WROTE = auto()  # A function beside the session may have changed something, as code does.
    IN_PLACE = auto()  # A crash has marked no node as down, so it includes a restart.
    CHANGED = auto()  # with the variable
    NEW_KEYS = auto()  # of a variable
    OVERRIDDEN = auto()  # with the method of the code, and the name, file and line of the adapter's
    DROPPED = auto()  # with the exception's class, function, file and line
    CAUGHT = auto()  # The same in a scheduled case, with only the class and the function.


@dataclass(slots=True)
class _Step:
    label: Label
    is_alone: bool
    is_watched: bool = True
    is_credited: bool = True
    is_sample: bool = False
    wants_search: bool = False
    work: Work = Work.NONE
    is_elsewhere: bool = False
    has_returned: bool = False
    is_impossible: bool = False
    search: CallSearch | None = None
    overrides: dict[ProbedFunction, ProbedFunction] = field(default_factory=dict)
    """The adapter's methods that have run, by those of the code that they have not called."""
    caught: list[tuple[Handler, bool, tuple[str, ...]]] = field(default_factory=list)


@dataclass
class SessionNotes:
    """The part of the record that ends with a session."""

    objects: HostedObjects
    has_crashed: bool = False
    initial: Named = field(default_factory=dict)
    is_scheduled_case: bool = False

    def forked(self) -> SessionNotes:
        """The notes for a copy of the session, which has other objects."""
        return SessionNotes(HostedObjects(self.objects.table), self.has_crashed, self.initial)


class StepRecord(LineRecorder):
    """The record of all sessions of one adapter."""

    def __init__(self, adapter: AnyAdapter, spec: type | None, module: ModuleType) -> None:
        super().__init__()
        self.adapter = adapter
        self.is_campaign = False
        self.declared = played_actions(adapter)
        self.code = ImplementationCode(module, spec)
        self.functions: dict[ProbedFunction, Site] = {}
        """The functions of the code, each with its first statement."""
        self.is_apart = adapter.control not in (Control.IN_PROCESS, Control.SCHEDULED)
        self._is_scheduled = adapter.control is Control.SCHEDULED
        self.session: SessionNotes | None = None
        self._step: _Step | None = None
        self._overrides = OverrideSearch(self.functions)
        self._sites: dict[tuple[str, int], Site] = {}
        self._entries: dict[CodeType, str] = {}
        """The methods through which Quorate calls the sessions, with their names."""
        self._taken: Counter[tuple[str, bool]] = Counter()
        self._routine: dict[str, list[_Step]] = {}
        self._imported = set(sys.modules)
        self._watched: set[str] = set()
        self._met: set[str] = set()
        self._has_unseen_thread = False
        self._is_alert = False
        self._observers = 0
        self._followed = 0

    @property
    def is_separate(self) -> bool:
        """True if the code has files of its own. Otherwise the session may be the code."""
        return self.table.has("separate")

    def statements(self) -> int | None:
        """The size of the code; None if a step has had work done where there are no probes."""
        if not self.is_separate or self.table.notes(Fact.ELSEWHERE):
            return None
        return sum(len(file.executable) for file in self.files())

    def has_no_code_but(self, session: type) -> bool:
        """True if the code has only special methods beside a session's, and no way to others."""
        classes = {kind.__qualname__ for kind in session.__mro__}
        names = (function.code.co_qualname for function in self.functions)
        others = (name for name in names if name.partition(".")[0] not in classes)
        if not all(name.endswith("__") for name in others):
            return False
        known = {module.__name__ for module in self.code.modules}
        return not any(may_lead_to_code(name, known) for name in self.code.imports)

    def watch_modules(self, modules: list[ModuleType]) -> None:
        """Probe the code and the adapter in some modules."""
        self._watched.update(module.__name__ for module in modules)
        code, adapters = self.code.divided(functions_of(modules))
        of_code = [] if self.is_apart else self.watch(code)
        for site in of_code:
            file = site.function.code.co_filename
            self.functions.setdefault(site.function, site)
            self._sites.update(((file, line), site) for line in site.span)
            if self.code.is_separate(file):
                self.table.note("separate")
        self.watch(adapters, ADAPTER_LINES)
        for function in with_cached_answers(modules).intersection(code):
            self.note_gap(Gap.CACHE, function.__code__.co_filename)
        self._has_unseen_thread = bool(self.table.notes(Gap.THREAD))

    def _watch_newcomers(self) -> None:
        """Probe the modules that were imported late, or that no import statement leads to."""
        if len(sys.modules) != len(self._imported):
            self._met |= sys.modules.keys() - self._imported
            self._imported = set(sys.modules)
        if self._met:
            names = [x for x in self._met - self._watched if not x.startswith(OURS) and is_code(x)]
            self._met.clear()
            modules = [sys.modules[name] for name in sorted(names) if not has_flaws(name)]
            known = len(self.functions)
            self.watch_modules([one for one in modules if not is_adapters_module(vars(one))])
            for function in list(self.functions)[known:]:
                self.note_gap(Gap.UNWATCHED, function.code.co_filename)

    # -- steps -------------------------------------------------------------------------------------

    def enter_session(self, session: SessionNotes | None = None) -> SessionNotes:
        """Turn to a session whose steps are taken one at a time, or begin a new one."""
        self._finish()
        self._observers = 0
        self._watch_newcomers()
        self.session = session or SessionNotes(HostedObjects(self.table))
        return self.session

    def made(self, session: object) -> None:
        """Hear of the adapter's session, whose methods show on whose behalf a line runs."""
        for name in ("apply", "project", "quiet"):
            if code := getattr(getattr(session, name, None), "__code__", None):
                self._entries[code] = name

    def started(self) -> None:
        """Hear that the session has started. In the first ones, follow the code's modules."""
        if self.session is not None and self._followed < _FOLLOWED and not self.is_apart:
            self.session.objects.follow(self.code.separate_modules)

    def begin(self, label: Label, *, forbidden: bool) -> None:
        """Begin a step that is taken alone."""
        self.table.count(Fact.REFUSALS if forbidden else Fact.STEPS, label.action)
        key = label.action, forbidden
        taken = self._taken[key]
        self._taken[key] = taken + 1
        self._step = step = _Step(label, is_alone=True)
        is_routine = taken >= _SAMPLED and not forbidden and self._is_routine(label)
        if is_routine:
            unwatched = _Step(label, is_alone=True, is_watched=False)
            self._routine[label.action] = [unwatched] * _SAMPLED
        step.wants_search = taken < _SEARCHED or taken.bit_count() == 1
        step.is_sample = is_routine or taken < _SAMPLED or not taken % _SAMPLED
        self._arm()

    def _is_routine(self, label: Label) -> bool:
        """True if a campaign would learn nothing from the lines of the next such steps."""
        if not self.is_campaign or self._routine.get(label.action):
            return False
        if label.kind in REBOOTS and self.table.has(HAS_HOSTS):  # Their objects may outlive it.
            return False
        return label.kind in OF_NETWORK or self.table.has(Fact.WROTE, label.action)

    def begins_routine(self, label: Label, session: SessionNotes | None) -> bool:
        """Begin an allowed step in which only exceptions matter; False if it needs `begin`."""
        steps = self._routine.get(label.action)
        if not steps or session is None or session is not self.session or session.objects.lives:
            return False
        self.table.count(Fact.STEPS, label.action)
        session.has_crashed |= label.kind is Kind.CRASH
        self._step = steps.pop()
        self._step.caught.clear()
        self._observers = 0
        return True

    def _begin_unattended(self, label: Label, *, is_overlapping: bool) -> None:
        """Begin a step of a scheduled case, which lasts until the next one begins.

        Lines of other steps may run in it, so they count only if its action has no better test.
        """
        self.table.count(Fact.STEPS, label.action)
        self._finish()
        if self.session is None or not self.session.is_scheduled_case:
            self.session = SessionNotes(HostedObjects(self.table), is_scheduled_case=True)
        # A call that a crash has struck never ends, so all later ones seem to overlap it.
        self.session.has_crashed |= is_overlapping and label.kind is Kind.CRASH
        if is_overlapping and not self.session.has_crashed:
            return
        self.session.objects.entered.clear()  # A crash may have left a `with` open.
        has = self.table.has
        self._step = step = _Step(label, is_alone=False)
        is_known = has(Fact.RAN, label.action) or has(Fact.ALONE, label.action)
        step.is_credited = not (is_known or is_overlapping)
        step.wants_search = step.is_credited and not has(Fact.SEARCHED, label.action)
        self._arm()

    def applying(self, label: Label, *, is_overlapping: bool = False) -> None:
        """Hear that this thread calls `apply`."""
        if self._step is None or not self._step.is_alone:
            self._begin_unattended(label, is_overlapping=is_overlapping)
        step = self._step
        if step and step.wants_search and not self.is_apart:
            step.wants_search = False
            self.table.note(Fact.SEARCHED, label.action)
            step.search = CallSearch(self._on_call, self._on_exit)

    def applied(self, label: Label) -> None:
        """Hear that `apply` has returned on the scheduled loop."""
        if self._step is not None and self._step.label is label:
            self._step.has_returned = True

    def end_unattended(self) -> None:
        """End the last step, unless its caller will."""
        if self._step is not None and not self._step.is_alone:
            self._finish()
        if self.session is not None and self.session.is_scheduled_case:
            self.session = None

    def _finish(self) -> None:
        step = self._step
        if step is None:
            return
        self._step = None
        self._observers = 0
        self._arm()
        if step.search is not None:
            step.search.is_over = True
        if step.is_alone and step.work < Work.WRITER:
            self._note_overrides(step)
        is_unseen = step.is_elsewhere or self._has_unseen_thread
        if step.is_credited and is_unseen and step.work < Work.WRITER:
            self.table.note(Fact.ELSEWHERE, step.label.action)
        if self.session is not None and self._has_skipped_restart(step):
            self.session.objects.restarted(has_run_code=False)

    def _note_overrides(self, step: _Step) -> None:
        """Note the adapter's methods that have decided a step, or done its work, for the code."""
        for original, own in step.overrides.items():
            if not step.work or own.work is Work.WRITER:
                names = original.code.co_qualname, own.code.co_qualname
                place = own.code.co_filename, str(own.line)
                self.table.note(Fact.OVERRIDDEN, step.label.action, *names, *place)

    def _has_skipped_restart(self, step: _Step) -> bool:
        """True if a restart has run no code after a fault, although it always does without one."""
        if step.is_credited or step.work or not step.has_returned or step.label.kind not in REBOOTS:
            return False
        action = step.label.action
        is_usual = self.table.has(Fact.BUILT, action) and not self.table.has(Fact.ALONE, action)
        return is_usual and self.without_lines(action) is CodeRan.NO

    def end(self, *, forbidden: bool, is_refused: bool) -> StepEvidence:
        """End a step that was taken alone."""
        step = self._step
        if step is None or not step.is_watched:
            self._step = None
            return StepEvidence(is_refused=True) if is_refused else _UNWATCHED
        self._finish()
        action = step.label.action
        ran = CodeRan.YES if step.work else self.without_lines(action)
        decider = self._decider(step)
        if forbidden and decider is Refuser.ADAPTER:
            self.table.count(Fact.ADAPTER_REFUSALS, action)
        return StepEvidence(ran, decider, is_refused, action in self.declared)

    def without_lines(self, action: str) -> CodeRan:
        """The meaning of a step of an action in which no line was seen."""
        is_searched = self.is_separate and self.table.has(Fact.SEARCHED, action)
        is_sure = is_searched and not self.table.has(Fact.ELSEWHERE, action)
        return CodeRan.NO if is_sure else CodeRan.UNSEEN

    def _decider(self, step: _Step) -> Refuser:
        if step.work is Work.WRITER or step.caught or step.is_impossible:
            return Refuser.CODE
        action = step.label.action
        is_reading = step.work is Work.READER or self.table.has(Fact.ONLY_READ, action)
        if step.work and is_reading and not self.table.has(Fact.WROTE, action):
            return Refuser.CODE
        return Refuser.ADAPTER if self.without_lines(action) is CodeRan.NO else Refuser.UNSEEN

    def note_impossible(self) -> None:
        """Hear that the code is down, or has not made the timer, call or message for the step."""
        if self._step is not None and self._step.is_watched:
            self._step.is_impossible = True

    def note_in_step(self, fact: Fact) -> None:
        """Note a fact about the action of a step that is taken alone."""
        if self._step is not None and self._step.is_alone and not self._observers:
            self.table.note(fact, self._step.label.action)

    def note_allowed(self, before: Named, after: Named, result: object) -> None:
        """Hear that the step is one of the spec, and that `apply` has returned."""
        step = self._step
        if self.session is not None and not self.session.initial:
            self.session.initial = before
        if self.session is not None and self.session.objects.modules is not None:
            self._followed += 1
            self.session.objects.end_step()
        if step is None or self.session is None or not (step.is_watched or step.caught):
            return
        label = step.label
        if step.is_watched and step.work < Work.WRITER:
            self.table.note(Fact.ONLY_READ if step.work else Fact.ALONE, label.action)
        if label.kind is Kind.CRASH and not self.session.has_crashed:
            self.session.has_crashed = True
            first = self.session.initial
            if not step.work and all(
                _stays_up(first.get(x), before.get(x), after[x]) for x in after
            ):
                self.table.note(Fact.IN_PLACE, label.action)
        if step.is_sample:
            self._note_changes(label.action, before, after)
        if label.kind in REBOOTS and step.work:
            self.session.objects.restarted(has_run_code=True)
        for handler, is_bug, exception in step.caught:
            is_answered = result is not None and result is not IGNORE
            if handler.is_broad:
                is_dropped = is_bug or (handler.is_empty and not is_answered)
            else:
                is_dropped = handler.is_empty and not is_answered and before != after
            if is_dropped:
                self.table.note(Fact.DROPPED, label.action, *exception)

    def _note_changes(self, action: str, before: Named, after: Named) -> None:
        for name, new in after.items():
            if (old := before.get(name)) != new:
                self.table.note(Fact.CHANGED, name, action)
                if not _has_same_keys(old, new):
                    self.table.note(Fact.NEW_KEYS, name)

    @contextmanager
    def observed(self) -> Iterator[None]:
        """The span of a call of `project`."""
        self.observing(1)
        try:
            yield
        finally:
            self.observing(-1)

    def observing(self, change: int) -> None:
        """Count a call of `project` as it begins (1) and ends (-1). Its lines are no step's."""
        if change > 0:
            self._keep_passed()
        else:
            self._skip_passed()
        if self._step is not None:
            self._observers = max(self._observers + change, 0)
            self._arm()

    def _arm(self) -> None:
        step = self._step
        is_open = step is not None and step.is_watched and step.work < Work.WRITER
        is_alert = is_open and not self._observers
        if is_alert != self._is_alert:
            self._is_alert = is_alert
            for file in self.probed:
                file.armed = file.alert if is_alert else file.usual

    # -- what runs in them -------------------------------------------------------------------------

    def reached(self, file: ProbedFile, number: int, frame: FrameType) -> None:
        """See `LineRecorder`."""
        site = file.sites[number]
        function = site.function
        step = self._step if self._is_alert else None
        if function in self.functions:
            is_birth = site.is_entry and function.code.co_name in CONSTRUCTORS
            file.usual[number] = is_birth and self._note_birth(frame)
            file.alert[number] = site.is_entry or function.work is Work.WRITER
            if self._step is not None and self._is_scheduled and not _get_running_loop():
                self.table.note(Fact.IN_THREAD)
            if step is not None:
                step.overrides.pop(function, None)
                self._note_line(step, site, frame)
        elif site.handler is not None:
            self._note_caught(site.handler, sys.exception())
        else:
            is_helper = site.is_entry and self.code.is_beside_session(function.code)
            file.usual[number] = False
            original = self._overrides.original_of(function, frame) if site.is_entry else None
            file.alert[number] = is_helper or original is not None
            if original is not None and step is not None and self._stands_in(step, original):
                step.overrides[original] = function
            if is_helper and step is not None and step.is_credited:
                self._note_helper(step, function)

    def _stands_in(self, step: _Step, original: ProbedFunction) -> bool:
        """False for a method that the code calls by itself, as those of a clock or a transport."""
        name = original.code.co_name
        is_action = name == step.label.action and not step.work
        return is_action or not self._overrides.is_used_by_code(name)

    def _note_helper(self, step: _Step, function: ProbedFunction) -> None:
        """Note a call in the adapter's file, where a class may well be a part of the code."""
        if function.code.co_name not in CONSTRUCTORS or step.label.kind in REBOOTS:
            step.is_elsewhere |= function.is_method
            if function.work is Work.WRITER:
                self.table.note(Fact.HELPER_WROTE)

    def _site_of(self, frame: FrameType | None) -> Site | None:
        return frame and self._sites.get((frame.f_code.co_filename, frame.f_lineno))

    def _note_birth(self, frame: FrameType) -> bool:
        """Note an object that is being made. True if the adapter may make others in a host."""
        if self.session is not None:
            if not self.session.objects.entered:
                return False
            arguments = frame.f_locals
            self.session.objects.made(arguments.get("self"), arguments.values())
        return self._site_of(frame.f_back) is None

    def _note_line(self, step: _Step, site: Site, frame: FrameType) -> None:
        stack = [site]
        outer: FrameType | None = frame
        while outer and (outer := outer.f_back):
            name = self._entries.get(outer.f_code)
            if (found := self._site_of(outer)) is not None:
                stack.append(found)
            elif name == "apply" or outer.f_code is _TURN:
                break
            elif name == "project" or (name == "quiet" and site.function.work < Work.WRITER):
                return
        label = step.label
        is_building = stack[-1].function.code.co_name in CONSTRUCTORS
        if len(stack) == 1 and not is_building and label.kind not in REBOOTS:
            self._note_target(site, frame)
        if not step.is_credited:
            step.work = max(step.work, site.function.work)
            self._arm()
        elif label.kind not in _BY_TIME and _is_heartbeat(stack):
            self.table.note(Fact.HEARTBEAT, label.action)
        elif is_building:
            self.table.note(Fact.BUILT, label.action)
            self._credit(step, Work.WRITER if label.kind in REBOOTS else Work.GETTER)
        else:
            self.table.note(Fact.WORKED, label.action)
            self._credit(step, site.function.work)

    def _note_target(self, site: Site, frame: FrameType) -> None:
        """Note the object whose method the adapter calls in a host."""
        is_called = site.is_entry and site.function.is_method
        if is_called and self.session and self.session.objects.entered:
            target = frame.f_locals.get("self")
            if target is not None:
                self.session.objects.called(target, has_memory=site.function.has_memory)

    def _credit(self, step: _Step, work: Work) -> None:
        step.work = max(step.work, work)
        self.table.note(Fact.RAN, step.label.action)
        if work is Work.WRITER:
            self.table.note(Fact.WROTE, step.label.action)
            self._arm()
            if step.search is not None:
                step.search.is_over = True

    def _on_exit(self) -> None:
        if self._step is not None and self._is_alert:
            self._step.is_elsewhere = True

    def _on_call(self, frame: FrameType) -> None:
        """Look at a call for code without probes: generated, rewritten, or imported late."""
        step = self._step
        code = frame.f_code
        if step is None or not self._is_alert:
            return
        if code.co_name == "__init__" and is_generated(code.co_filename):
            if step.label.kind in REBOOTS and self.code.defines(type(frame.f_locals.get("self"))):
                step.is_elsewhere = True
                self.table.note(Fact.BUILT, step.label.action)
                self._credit(step, Work.GETTER)
        elif is_own(code.co_filename) or has_flaws(module_of(frame)):
            is_inline = code.co_name.endswith(("comp>", "<genexpr>"))
            has_no_probes = not is_inline and switch_of(code) not in self.probed
            if has_no_probes and not self.code.is_known_not_to_own(code):
                step.is_elsewhere = True
                self._met.add(module_of(frame))
                if any(function.code == code for function in self.functions):
                    self.note_gap(Gap.UNWATCHED, code.co_filename)

    def gathered(self, results: object) -> None:
        """See `LineRecorder`."""
        for result in results if type(results) is list else ():
            self._note_caught(Handler(is_broad=True, is_empty=True), result)

    def _note_caught(self, handler: Handler, error: object) -> None:
        step = self._step
        if self._observers or not isinstance(error, Exception) or isinstance(error, StopIteration):
            return
        if not raised_by_code(error, self.adapter):
            return
        is_bug = isinstance(error, BUGS)
        is_in_case = self.session is None or self.session.is_scheduled_case
        if step is not None and step.is_alone:
            step.caught.append((handler, is_bug, _origin(error)))
        elif is_in_case and (handler.is_empty or (handler.is_broad and is_bug)):
            self.table.note(Fact.CAUGHT, *_origin(error)[:2])

    def close(self) -> None:
        """See `LineRecorder`."""
        self._finish()
        self.session = None
        super().close()


def _has_same_keys(old: object, new: object) -> bool:
    return isinstance(old, Mapping) and isinstance(new, Mapping) and len(old) == len(new)


def _stays_up(first: object, old: object, new: object) -> bool:
    """True if a crash at most resets a variable, or changes numbers, such as its budget."""
    if isinstance(old, Mapping) and isinstance(new, Mapping) and len(old) == len(new):
        initial = first if isinstance(first, Mapping) else old
        return all(_stays_up(initial.get(x), old.get(x), new[x]) for x in new)
    return new in (first, old) or type(old) is type(new) is int


def _is_heartbeat(stack: list[Site]) -> bool:
    """True for a statement that a periodic loop runs whatever the state is."""
    for site in stack:
        if site.is_conditional or site.is_periodic:
            return site.is_periodic
    return False


def _origin(error: BaseException) -> tuple[str, ...]:
    """The class of an exception, and the project's innermost function, file and line."""
    frames = list(traceback.walk_tb(error.__traceback__))
    own = [(frame, line) for frame, line in frames if is_own(frame.f_code.co_filename)]
    frame, line = (own or frames)[-1]
    return type(error).__name__, frame.f_code.co_qualname, frame.f_code.co_filename, str(line)


def current_record() -> StepRecord | None:
    """The record that is being made."""
    return _record


def impossible(refusal: StepRefused) -> StepRefused:
    """Record that a refusal follows from the state of the code, and is no choice of the adapter."""
    if _record is not None:
        _record.note_impossible()
    return refusal


def note_in_step(fact: Fact) -> None:
    """See `StepRecord`."""
    if _record is not None:
        _record.note_in_step(fact)


def hosted_objects() -> HostedObjects | None:
    """The objects of the session that is being recorded."""
    return _record.session.objects if _record and _record.session else None


def count_trial(fact: Fact, steps: Iterable[Label]) -> None:
    """Count a run with a crash or an overlap for the actions in it."""
    if _record is not None:
        for action in {label.action for label in steps}:
            _record.table.count(fact, action)


@contextmanager
def recording(
    adapter: AnyAdapter,
    spec: type | None = None,
    module: ModuleType | None = None,
    *,
    is_campaign: bool = False,
) -> Iterator[StepRecord]:
    """Record the steps within a block, also those of forks. `module` is that of the adapter.

    In a campaign, routine steps that the spec allows have no evidence of their own.
    """
    global _record
    outer = _record
    if outer is not None and outer.adapter is adapter:
        yield outer
        return
    home = adapter.implementation if isinstance(adapter, DirectAdapter) else type(adapter)
    if module is None or not is_code(module.__name__):
        module = inspect.getmodule(home) or ModuleType("adapter")
    with closing(StepRecord(adapter, spec, module)) as record, record.following_reloads():
        record.is_campaign = is_campaign
        record.watch_modules(record.code.modules)
        _record = record
        try:
            yield record
        finally:
            _record = outer
