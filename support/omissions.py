"""Omissions: the things that a result does not cover, as data."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from enum import Enum

_LIMIT, _DOUBT = False, True
_SHORT = 45  # characters
_EXPLORE = "let `quorate check --engine explore` run to its end"
_LONGER = "raise `code_time` in [tool.quorate], or run `quorate conform` with a higher --time-limit"
_LOSSY = "add an instance with `lossy = true`"
_COPIED = "declare them as Set, Seq or Map"
_DECLARE = "declare the hosts in the adapter, with `Host`"
_PROJECT = "return them from `project`"
_FAKE = "put a fake in the place of what the code waits for, or test it with `quorate stress`"


@dataclass(frozen=True)
class SourceLine:
    """A source location. Project files have relative paths. `text` is the line, if it is quoted."""

    file: str
    line: int
    text: str = field(default="", compare=False)


@dataclass(frozen=True)
class CodeLine:
    """A line of an implementation, with its function and its text. `file` is relative if it can.

    `callers` are the lines whose calls led there, innermost first.
    """

    file: str
    line: int
    function: str
    text: str
    callers: tuple[CodeLine, ...] = ()

    def __str__(self) -> str:
        return f"{self.file}:{self.line}, in {self.function}"

    @property
    def source_line(self) -> SourceLine:
        """The place and the text."""
        return SourceLine(self.file, self.line, self.text)

    def described(self) -> Iterator[str]:
        """Yield a line with the place and the text, and one with the calls if there are any."""
        yield f"{self}: {self.text}"
        if self.callers:
            yield f"  called from {', from '.join(map(str, self.callers))}"


class OmissionKind(Enum):
    """The kinds of omission: limit or doubt, the words around the subject, and the remedy.

    A limit was chosen by the user, as a bound or a sample of schedules is. A doubt is something
    ignored, guessed or never reached that could turn the verdict.
    """

    # Of any check
    STOPPED = _LIMIT, "{}", "raise the limit, or run it to its end"
    SAMPLE = _LIMIT, "{}", "run longer, or with other seeds"
    OUT_OF_SCOPE = _LIMIT, "{}", "use a command or an engine that checks it"
    BOUND = _LIMIT, "{}", "raise the bound"

    # Of a spec
    UNASKED_PROPERTY = _LIMIT, "properties not asked for: {}", "name them with --property"
    BASE_PROPERTY = _LIMIT, "properties of base specs only: {}", "check the base spec"
    DEADLOCK = _LIMIT, "deadlock", "add --property deadlock"
    LIVENESS = _LIMIT, "liveness: that something happens in the end", "add a claim of progress"
    CONSTRAINT = _LIMIT, "what follows states outside the constraint", "widen the constraint"
    OTHER_PARAMETERS = _LIMIT, "other parameters than {}", "choose others with --set"
    FLAW = _LIMIT, "the flaws: {}", "switch one on with --flaw"
    NOT_COMPILED = _LIMIT, "compiled code, as the spec is {}", "rewrite what is not compiled"
    UNSEEN_ACTION = _LIMIT, "actions enabled in no visited state: {}", "use --no-partial-order"
    UNTAKEN_ACTION = _DOUBT, "actions never taken: {}", "look at the guards, or raise a bound"
    POOR_SAMPLE = _DOUBT, "{}", "take more runs, or longer ones"
    NO_CLAIM = _DOUBT, "no property was judged", "add a property, or ask for one by its name"
    EMPTY_CLAIM = _DOUBT, "{}", "look at its premise, or raise a bound"
    UNKNOWN_FAIR_RUN = _DOUBT, "no run is known to satisfy the assumptions of {}", _EXPLORE
    UNJUDGED_PROPERTY = _DOUBT, "properties that this engine cannot judge: {}", _EXPLORE
    UNTRIED_VALUE = _DOUBT, "{}", "give the parameter a finite type"
    UNTRIED_ORDER = _DOUBT, "{}", "sort the set before the loop"
    VALUE_IDENTITY = (
        _DOUBT,
        "{}: `is` compares equal immutable values, which have no identity from step to step",
        "write `==`, or give the values a number that tells them apart",
    )
    UNPROVED_SAFETY = _DOUBT, "{}", "add an invariant that excludes it"
    SHARED_OBJECT = (
        _DOUBT,
        "objects that Python may share or keep in another class: {}",
        f"{_COPIED}, or run with QUORATE_CONFIRM=all",
    )
    SHARED_IN_OTHER_SIZES = _DOUBT, "objects that Python may share in other sizes: {}", _COPIED
    UNSAFE_STORE = (
        _DOUBT,
        "what Python does after an unsafe store: {}",
        "make that change, or run with QUORATE_CONFIRM=all",
    )
    UNCONFIRMED = _DOUBT, "{}", "run `quorate check` with --engine python"

    # Of code that is compared with a spec
    FORBIDDEN_STEP = _LIMIT, "steps that the spec does not allow (--beyond)", "add --beyond"
    EFFECTS = (
        _LIMIT,
        "side effects that the state does not show",
        "give the session a method `effects`",
    )
    NO_OVERLAP = _LIMIT, "races: steps never overlapped", "use an adapter with `Control.SCHEDULED`"
    FIXED_SLEEPS = _LIMIT, "other orders of sleeps with fixed lengths", "sleep for random times"
    NO_CRASH = _LIMIT, "crashes inside steps, as no instance allows one", "raise its bound"
    REPLAYED_CRASH = (
        _LIMIT,
        "a power loss: a replay's crash comes between steps, and keeps unsynced writes",
        "run `quorate conform`",
    )
    OTHER_MOMENTS = (
        _LIMIT,
        (
            "a second crash during the recovery from half a step; crashes midway through a long"
            " loop, or where the code does not await, change a file or commit to SQLite"
        ),
        "let a fake store await in each write",
    )
    UNSENT_MESSAGE = (
        _LIMIT,
        f"nothing checks that the design survives a message left unsent by a crash; {_LOSSY}",
        _LOSSY,
    )
    UNSCHEDULED = (
        _LIMIT,
        "{}overlaps need an adapter with `control = Control.SCHEDULED`",
        "run the code on Quorate's event loop",
    )
    SAME_NODE_OVERLAP = (
        _LIMIT,
        "races within one node (`concurrent = True` in the adapter)",
        "set `concurrent = True` in the adapter",
    )
    UNGUARDED_OVERLAP = (
        _DOUBT,
        "some overlaps were skipped: the spec can forbid {}, but the code does not refuse it",
        "let the code ignore it, or let the adapter raise `StepRefused` or list it in `trusted`",
    )
    SEQUENTIAL_FAILURE = (
        _DOUBT,
        "some overlaps were skipped, because these steps fail even one after the other: {}",
        "do not let the adapter rely on the spec's states that `apply` is given",
    )
    EARLY_STEP = (
        _DOUBT,
        "the code is wrong if a step reaches a node before its recovery has ended: {}",
        "refuse such steps in the code or, if nothing listens yet, in the adapter",
    )
    UNJUDGED_OVERLAP = (
        _DOUBT,
        "some overlaps were not judged, because their steps can exceed a declared bound: {}",
        "raise the bound",
    )
    CUT_SHORT = _DOUBT, "cut short by the time limit: {}", _LONGER
    UNTESTED_WORK = _DOUBT, "not tested at all within the time limit: {}", _LONGER
    UNTESTED_CODE = _DOUBT, "the code was not tested, as {}", "add an instance to the manifest"
    UNSELECTED_STAGE = _LIMIT, "stages that were not selected: {}", "name them with --stages"
    UNDRIVEN_INSTANCE = _LIMIT, "other instances: {}", "name one with --instance"
    UNSTARTED_INSTANCE = _LIMIT, "instance {}, which cannot be started", "adapt the code to it"
    UNCALLED_FUNCTION = _LIMIT, "functions that never ran: {}", "give the spec steps that call them"
    UNJUDGED_FAULT = (
        _DOUBT,
        "a fault within {} was not judged",
        "let the adapter cope with a step that stops halfway, or try real crashes with `stress`",
    )
    UNSTRUCK_STEP = (
        _DOUBT,
        "no crash was tried inside these steps, as they do not call the node that they name: {}",
        "if that node takes the step, let the adapter call the node's object",
    )
    HALF_STEP = (
        _DOUBT,
        "a crash can leave half a step done, though a retry completes it and no property fails: {}",
        "make the writes atomic, or give the spec an action for that half",
    )
    EXCUSED_WRITE = (
        _DOUBT,
        "a fault can leave half a step done, which is a bug if the node stores this variable: {}",
        "make the writes atomic, or record the variable in a plain method of the session",
    )
    UNSPLIT_CALL = (
        _DOUBT,
        "these functions write twice, and no crash was tried between the writes: {}",
        f"if the function runs on the node, {_DECLARE}",
    )
    UNHEARD_REPLY = (
        _DOUBT,
        "a crash undid these steps after a server had replied, and no client heard that: {}",
        _DECLARE,
    )
    UNSPLIT_WAIT = (
        _DOUBT,
        "timers or threads of these steps write twice, and no crash was tried between: {}",
        f"{_DECLARE}, and set `threaded = True` if the writes are in a job of a thread pool",
    )
    UNSEEN_WRITE = (
        _DOUBT,
        "no crash was tried before some writes, which Quorate noticed only afterwards: {}",
        "write with `open`, `os` or a statement of `sqlite3`, in a folder that the run makes",
    )
    UNSYNCED_COMMIT = (
        _DOUBT,
        "a power loss can undo commits to SQLite, and that was not tried: {}",
        "use `synchronous = FULL` with a journal on disk, or `power_loss = False` in the adapter",
    )
    INFERRED_NODE = (
        _LIMIT,
        "the adapter declares no hosts, so the node was taken to be {}",
        _DECLARE,
    )
    UNOWNED_STEP = (
        _DOUBT,
        "no crash was tried inside these steps, as their work seems to be no node's: {}",
        f"{_DECLARE}, also for a process that never crashes",
    )
    SKIPPED_POINT = (
        _DOUBT,
        "no crash was tried at some points of these steps, as they seem to be another's: {}",
        _DECLARE,
    )
    TOO_MANY_POINTS = (
        _DOUBT,
        "these steps await or write so often that crashes were tried only in their first part: {}",
        "use a smaller instance, or split the step",
    )
    HOSTLESS_WORK = (
        _DOUBT,
        "these steps wait or write outside every host, where no crash was tried: {}",
        "call and start that code inside `with Host(name):`, even if it never crashes",
    )
    UNCRASHED_HOST = (
        _DOUBT,
        "these crashes were never tried inside a step, as they crash no host that takes one: {}",
        "call `Host(name).crash()` in that step, and use the same name in `with Host(name):`",
    )
    UNINTERRUPTED = (
        _DOUBT,
        "no race was tested, because no step waited while another one began",
        "set `threaded = True` in the adapter if the code blocks, or let fake stores await",
    )
    UNRUN_STAGE = _DOUBT, "stages that could not run: {}", "use `Control.SCHEDULED` in the adapter"
    OPEN_TRANSACTION = (
        _DOUBT,
        "these steps write to SQLite and do not commit, so a real crash would undo them: {}",
        "commit before the step ends",
    )
    UNPLACED_CRASH = (
        _DOUBT,
        "these crashes were never tried inside a step, as the node's code was not recognised: {}",
        _DECLARE,
    )
    UNDRIVEN_ACTION = _DOUBT, "actions never taken by the code: {}", "enable them in the instance"
    UNDECIDED_STEP = (
        _DOUBT,
        "{}",
        "let the adapter control that step, or put a fake in the place of what it waits for",
    )
    UNREFUSED_ACTION = _DOUBT, "actions never refused: {}", "use an instance that forbids them"
    PARTIAL_REFUSAL = _DOUBT, "refused after a change of state: {}", "refuse before any change"
    HIDDEN_STATE = (
        _DOUBT,
        "variables that were not compared: {}",
        f"if the code has them, {_PROJECT}",
    )
    HIDDEN_INPUT = _DOUBT, "{} also reads what the adapter does not show", "show it in `project`"
    UNREACHED_FLAW = (
        _DOUBT,
        "flaws that act in this trace only after another, and were not tested: {}",
        "run `quorate conform`",
    )
    HIDDEN_PROGRESS = _DOUBT, "progress in what the adapter hides would be missed: {}", _PROJECT
    UNCOMPARED_EFFECT = _DOUBT, "effects that were not compared: {}", "map them in the adapter"
    PENDING_WORK = (
        _DOUBT,
        "still pending at the end of a step: {}",
        "if it is part of the step, let the code finish it before it answers",
    )
    EARLY_ANSWER = (
        _DOUBT,
        "no crash or request was tried right after {}, whose work goes on after its answer",
        "add crashes and overlaps to --stages",
    )

    # Of runs in larger instances
    NO_LARGER_INSTANCE = _LIMIT, "larger instances: no size is a parameter", "declare one"
    FIXED_SIZE = _LIMIT, "{} and above, as the code or its adapter has a fixed size", "pass it on"
    ONE_KEY = (
        _LIMIT,
        "a second key beside {}, which needs `shared_steps` and `select_key`",
        "give the adapter the first, and its session the second",
    )
    DROPPED_KEY_RUNS = (
        _DOUBT,
        "{} with several keys ended without a verdict",
        "raise the spec's bounds, or return more variables from `project`",
    )
    UNSHARED_STEP = (
        _DOUBT,
        "steps that never ran with several keys, as some key did not allow them: {}",
        "if such a step leaves that key alone, say so with `if` instead of `require`",
    )
    FULL = (
        _DOUBT,
        "the code turns away {}, as if it were full",
        "if that is intended, give the spec this capacity, or exclude that size with `at_most=`",
    )
    NO_LOSS = _LIMIT, "runs with lost messages: {}", "let the adapter take and show a loss"
    TOO_LARGE = _LIMIT, "runs with {}", "declare tighter sizes"
    UNDECIDED_RUN = _DOUBT, "a run with {} had no result", "let the adapter control that step"
    LARGER_SPEC_FAILS = (
        _DOUBT,
        "the spec itself fails in a larger instance: {}",
        "mend the spec, or exclude that size with `@assume` or `at_most=`",
    )

    # Of logs and histories
    UNUSED_ORDER = _DOUBT, "orders in the log that were not used: {}", "choose one with --order"
    UNLOGGED_STATE = _DOUBT, "variables that the log never shows: {}", "log them with the events"
    CUT_LOG = _DOUBT, "a log ends early, so only the first {} lines count", "use the whole logs"
    LONG_LOG = _DOUBT, "only the first {} and were validated", "raise --max-memory, or run shorter"
    CUT_LINE = _DOUBT, "the file is cut off in line {}: only whole events count", "complete it"
    GUESSED_ORDER = _DOUBT, "events are ordered by time", "choose --order time or --order lines"
    UNREAD_ARGUMENT = (
        _DOUBT,
        "the model does not read {}",
        "leave it out, or use a spec that reads it; a value that names an object belongs in `key`",
    )
    UNCOMPARED_ANSWER = (
        _DOUBT,
        "{} was not compared, but taken to say that it is done",
        "record null, or true or false, or use a spec that returns it",
    )
    MIXED_TYPES = _DOUBT, "values of different types are unequal: {}", "record them in one type"
    MIXED_TIMES = _DOUBT, "the times {} may differ in unit or zone", "write all times alike"
    SHARED_PROCESS = (
        _DOUBT,
        "process {} is taken to be the same in all files",
        "if it is not, rename it; with --field ignore=process, each file is one process",
    )
    NO_WRITE_READ = _DOUBT, "no read saw a write of another transaction", "read what is written"
    UNSEEN_VERSIONS = (
        _LIMIT,
        "no read shows which versions were replaced by {}: the level holds for some order of them",
        "append to lists and read them at the end, or read each register before writing it",
    )
    UNREAD_FIELD = (
        _DOUBT,
        "fields that were not read: {}",
        "give each a role, as in --field key=NAME, or write --field ignore=NAME",
    )
    NO_TIME = _DOUBT, "{} has no time, so the lines give its order", "add it, or use --order lines"
    EQUAL_TIMES = (
        _DOUBT,
        "the history is right only because operations with equal times overlap",
        "choose --order time or, if the lines are in the true order, --order lines",
    )
    OWN_ORDER = (
        _DOUBT,
        "it was not decided if each process can keep its order where times are equal",
        "record finer times, or give the search more with --time-limit",
    )
    SEPARATE_FILES = (
        _DOUBT,
        "no process is in two files, and each file was judged alone",
        "if they are parts of one history, add --one-run",
    )
    NO_ANSWER = _DOUBT, "no operation was answered, so nothing could be wrong", "record answers"

    # Of schedules
    UNREPEATED_FAILURE = _DOUBT, "{}", "make the program independent of all outside its process"
    UNSTARTED_TASK = _DOUBT, "{}", "name one that runs as a task or thread, or is not nested"
    TIMED_OUT_RUNS = _DOUBT, "{}", "set --max-delay to what the program must survive"
    CUT_RUNS = _DOUBT, "{}", "raise --time-limit, or shorten the program"
    ESCAPED_RUNS = _DOUBT, "{}", "replace that part with one that the loop can schedule"
    CANCELLED_RUNS = _DOUBT, "{}", "catch it there, or cancel another task with cancel=FUNCTION"
    OWN_THREAD = _DOUBT, "{}", "set `threaded = True` in the adapter"
    THREAD_SWITCHES = _LIMIT, "{}", "add --lines, or look for data races with another tool"
    UNFOLLOWED_WRITE = (
        _DOUBT,
        "crashes lost nothing of some files: {}",
        "write with `open` or `os`, in a folder that the run makes and the restart reads",
    )
    REFUSED_CONNECTION = _DOUBT, "{}", "start that server within the program"
    UNREACHED_SERVER = (
        _DOUBT,
        "sockets are simulated, so the code could not reach a server outside the program: {}",
        "start that server or a fake within the program, or use `Control.IN_PROCESS`",
    )
    OUTSIDE_SERVER = (
        _DOUBT,
        "round trips to a server outside the program were no points for a crash or a switch: {}",
        _FAKE,
    )
    BLOCKED_CALL = _DOUBT, "runs were given up in a call that did not return: {}", _FAKE
    UNREAD_EXCEPTION = _DOUBT, "even without delays, {}", "await it, or read its exception"
    UNDELAYED_TEST = _DOUBT, "there was no time for a run with delays", "raise the time limit"
    UNSEEN_CHANGE = (
        _DOUBT,
        "the teardown of the fixture {} does not see what the test has changed",
        "give it the scope of a function",
    )
    STALE_SCHEDULE = _DOUBT, "{}", "search again, without the saved schedule"
    UNSHRUNK_FAILURE = _LIMIT, "there was no time to shrink the failure fully", "raise --time-limit"

    # Of runs under faults
    UNSTRUCK_FAULT = _DOUBT, "faults that never struck: {}", "run longer, or leave them out"
    HARMLESS_FAULT = _DOUBT, "faults that met nothing to strike: {}", "run longer, or drop them"
    BYPASSED_LINK = _DOUBT, "{}", "give nodes their peers' ports by placeholders, such as {n1.peer}"
    UNUSED_LINK = _DOUBT, "{}", "if these nodes never talk, leave the faults of links out"
    UNMATCHED_PATTERN = _DOUBT, "{}", "write it relative to the node's folder"
    RARE_OPERATION = _DOUBT, "{}", "read the errors, and try --faults none or a longer run"
    HUNG_CLIENT = _DOUBT, "{}", "let the client give a call up after `node.timeout`"
    SUSPECT_CLIENT = _DOUBT, "{}", "check that the client returns the system's answer"
    UNJUDGED_RUN = _DOUBT, "{}", "raise the limits, or run `histories` or `validate` on its files"
    UNFINISHED_READS = _DOUBT, "{}", "raise --time-limit, or --set patience"
    STRONGER_SERVICE = _DOUBT, "{}", "write each key once, or try the node in Maelstrom too"
    UNSEEN_COMMIT = (
        _DOUBT,
        "{}",
        "they are lost, or the reads stale: try --isolation strict-serializable",
    )
    NODE_EXIT = _DOUBT, "{}", "read the node's log"

    # Of figures
    SIMULATED = _LIMIT, "simulated, because {}", "raise --max-states, or take a smaller instance"
    UNCOMPILED = _LIMIT, "{}", "rewrite what is not compiled"
    NO_FIGURE = _LIMIT, "{}", "change the rates, the bounds or the question"
    FELT_BOUND = _DOUBT, "runs that first reach {} may count or not", "raise the bound"
    GUESSED_BUDGET = _DOUBT, "{}", "if it is a bound of the model, write it with `within`"
    GUESSED_DAMAGE = (
        _DOUBT,
        "faults that can strike only so often, which is taken to be true of the system: {}",
        "write a budget with `within`, or list the fault under [bounds] permanent",
    )
    UNCOUNTED_COPIES = _DOUBT, "{}", "take a message out of a Bag, or give a method as the rate"
    NO_DURATION = _LIMIT, "{}", "give the instant step a duration"
    IDLE_FAULT = _DOUBT, "{}", 'switch it on, or give it the rate "never"'
    UNUSED_RATE = _DOUBT, "{}", "correct the entry, or delete it"

    # Of mutants, versions and exported modules
    UNDECIDED_CLAIM = _DOUBT, "claims that may be empty: {}", "review one instance, or for longer"
    UNCHECKED_NEARBY = _LIMIT, "{}", "raise --time-limit, or run `quorate check` with these values"
    UNDECIDED_MUTANT = _DOUBT, "{}", "mutate a smaller instance"
    NO_MUTANT = _DOUBT, "no mutant was judged", "mutate the model that defines the actions"
    UNJUDGED_VERSION = _DOUBT, "versions without a result: {}", "make the adapter work with them"
    ALTERNATING_VERSIONS = _DOUBT, "bad and good versions alternate", "search with --good and --bad"
    UNTRIED_VERSION = _LIMIT, "{} that bisection has skipped", "replay the trace on each"
    UNEXPORTED_CLAIM = _DOUBT, "left out, as TLA+ cannot express possibility: {}", "use `check`"
    OTHER_FAIRNESS = _DOUBT, "some claims assume other fairness: {}", "run TLC with each as -config"
    PARTIAL_FAIRNESS = _DOUBT, "{}", "export a smaller instance"
    GUESSED_SIZES = _DOUBT, "{}", "if TLC reports that TypeOK fails, declare larger ones"
    LARGE_NUMBER = _DOUBT, "{}", "use a smaller number"
    HIDDEN_FLAW = _DOUBT, "the exported bounds may hide the flaw", "export that instance"

    def __init__(self, is_doubt: bool, template: str, remedy: str) -> None:
        self.is_doubt, self.template, self.remedy = is_doubt, template, remedy

    def of(self, subject: str = "", detail: str = "", place: SourceLine | None = None) -> Omission:
        """An omission of this kind."""
        return Omission(self, self.is_doubt, subject, detail, place)

    def each(self, subjects: Iterable[str]) -> list[Omission]:
        """An omission of this kind for each subject."""
        return [self.of(subject) for subject in subjects]

    def listing(self, things: Iterable[str]) -> Omission:
        """One omission of this kind whose subject names each of some things once."""
        parts = tuple(dict.fromkeys(things))
        return Omission(self, self.is_doubt, ", ".join(parts), parts=parts)


@dataclass(frozen=True)
class Omission:
    """One thing that a result does not cover.

    `subject` is an action, a variable, a property or a phrase, and `place` its line in the user's
    files. In a result of several runs, `scope` names those that it is true of. If the subject is a
    list, `parts` has its items.
    """

    kind: OmissionKind
    is_doubt: bool
    subject: str = ""
    detail: str = ""
    place: SourceLine | None = None
    scope: str = ""
    parts: tuple[str, ...] = field(default=(), compare=False, repr=False)

    @property
    def remedy(self) -> str:
        """The step that would close it."""
        return self.kind.remedy

    def __str__(self) -> str:
        parts = self.scope, self.kind.template.format(self.subject), self.detail
        return ": ".join(filter(None, parts))

    @property
    def brief(self) -> str:
        """Its text, without a long list or detail."""
        lead = self.kind.template.removesuffix(" than {}").partition(": ")[0]
        return (
            str(self) if len(str(self)) <= _SHORT else lead.format(self.subject.partition(": ")[0])
        )


INTERRUPTION = OmissionKind.STOPPED.of("interrupted")
_collectors: list[list[Omission]] = []


@contextmanager
def collected() -> Iterator[list[Omission]]:
    """Collect what is passed to `omit` inside the block."""
    _collectors.append([])
    try:
        yield _collectors[-1]
    finally:
        _collectors.pop()


def omit(omission: Omission) -> None:
    """Report an omission from a callback that cannot return one; on stderr if nobody collects."""
    if _collectors:
        _collectors[-1].append(omission)
    else:
        sys.stderr.write(f"note: {omission}\n")


def as_limits(omissions: Iterable[Omission]) -> tuple[Omission, ...]:
    """The omissions beside a verdict that they cannot turn, such as a confirmed counterexample."""
    return tuple(replace(one, is_doubt=False) for one in omissions)


def within(scope: str, omissions: Iterable[Omission]) -> tuple[Omission, ...]:
    """The omissions of one run, as part of a result of several."""
    return tuple(
        replace(one, scope=", ".join(filter(None, (scope, one.scope)))) for one in omissions
    )


def merged(omissions: Iterable[Omission]) -> list[Omission]:
    """Make one omission of those whose subjects form a list, at its first place in the project.

    The list names each thing once.
    """
    groups: dict[Omission, list[Omission]] = {}
    for one in dict.fromkeys(omissions):
        is_listed = one.kind.template != "{}" and not one.detail
        key = replace(one, subject="", place=None) if is_listed else one
        groups.setdefault(key, []).append(one)
    found = []
    for some in groups.values():
        own = (one for one in some if one.place and not os.path.isabs(one.place.file))
        things = (thing for omission in some for thing in omission.parts or [omission.subject])
        parts = tuple(dict.fromkeys(things))
        found.append(replace(next(own, some[0]), subject=", ".join(parts), parts=parts))
    return found


def limits_among(omissions: Iterable[Omission]) -> list[Omission]:
    """The limits, merged for display."""
    return merged(one for one in omissions if not one.is_doubt)


def sentences(omissions: Iterable[Omission]) -> tuple[str, ...]:
    """The omissions in words."""
    return tuple(map(str, merged(omissions)))


def doubt_lines(omissions: Iterable[Omission], *, advice: bool = True) -> list[str]:
    """A line for each doubt, for any form of output; with `advice`, its place and its remedy."""
    lines = []
    for one in merged(one for one in omissions if one.is_doubt):
        place = f" ({one.place.file}:{one.place.line})" if one.place else ""
        lines.append(f"doubt: {one}" + f"{place}; {one.remedy}" * advice)
    return lines


def omission_keys(omissions: Iterable[Omission]) -> dict[str, list[dict[str, object]]]:
    """The keys `doubts` and `limits`, which the JSON object of every command has."""
    keys: dict[str, list[dict[str, object]]] = {"doubts": [], "limits": []}
    for one in dict.fromkeys(omissions):
        keys["doubts" if one.is_doubt else "limits"].append(
            {
                "kind": one.kind.name.lower(),
                "subject": one.subject,
                "place": one.place and {"file": one.place.file, "line": one.place.line},
                "scope": one.scope or None,
                "text": str(one),
                "remedy": one.remedy,
            }
        )
    return keys
