"""The table of the kinds of omission."""

from __future__ import annotations

from enum import unique

from .omission import BaseKind

_LIMIT = False
_DOUBT = True
_EXPLORE = "let `quorate check --engine explore` run to its end"
_LONGER = "raise `code_time` in [tool.quorate], or run `quorate conform` with a higher --time-limit"
_SCHEDULE = "use `Control.SCHEDULED` for code in Python, or run a separate program as free nodes"
_LOSSY = "add an instance with `lossy = true`"
_COPIED = "declare them as Set, Seq or Map"
_DECLARE = "declare the hosts in the adapter, with `Host`"
_PROJECT = "return them from `project`"
_FAKE = "put a fake in the place of what the code waits for, or test it with `quorate stress`"


@unique
class OmissionKind(BaseKind):
    """The kinds of omission: limit or doubt, the words around the subject, and the remedy.

    A limit was chosen by the user, as a bound or a sample of schedules is. A doubt is something
    ignored, guessed or never reached that could turn the verdict. The docstring of a doubt is its
    meaning in `docs/reference/doubts.md`, and the comment above a group is its heading there.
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
    """An action was never enabled, so the verdict says nothing about it."""
    POOR_SAMPLE = _DOUBT, "{}", "take more runs, or longer ones"
    """Random runs have covered little of the spec."""
    NO_CLAIM = _DOUBT, "no property was judged", "add a property, or ask for one by its name"
    """The check holds only because it had no property to judge."""
    EMPTY_CLAIM = _DOUBT, "{}", "look at its premise, or raise a bound"
    """A claim holds vacuously, since no run puts it to the test."""
    UNKNOWN_FAIR_RUN = _DOUBT, "no run is known to satisfy the assumptions of {}", _EXPLORE
    """A claim of progress may be vacuous: no run is known to satisfy its assumptions."""
    UNJUDGED_PROPERTY = _DOUBT, "properties that this engine cannot judge: {}", _EXPLORE
    """The engine left out a property of a kind that it cannot judge."""
    UNTRIED_VALUE = _DOUBT, "{}", "give the parameter a finite type"
    """A parameter, such as a string, has more values than were tried."""
    UNTRIED_ORDER = _DOUBT, "{}", "sort the set before the loop"
    """A loop runs over a set that is too large for every order to be tried."""
    NO_SOURCE = (
        _DOUBT,
        "functions without source, which may depend on the order of a set or on `is`: {}",
        "define the spec in a file or a notebook",
    )
    """Python keeps no source for `python -c` or `exec`, so only one order of a set was tried."""
    VALUE_IDENTITY = (
        _DOUBT,
        "{}: `is` compares equal immutable values, which have no identity from step to step",
        "write `==`, or give the values a number that tells them apart",
    )
    """The spec compares equal immutable values with `is`, but states do not keep identity."""
    UNPROVED_SAFETY = _DOUBT, "{}", "add an invariant that excludes it"
    """A proof leaves open the chance that a step raises, or exceeds a declared bound."""
    SHARED_OBJECT = (
        _DOUBT,
        "objects that Python may share or keep in another class: {}",
        f"{_COPIED}, or run with QUORATE_CONFIRM=all",
    )
    """Compiled code copies objects that Python may share, and CPython did not check every state."""
    SHARED_IN_OTHER_SIZES = _DOUBT, "objects that Python may share in other sizes: {}", _COPIED
    """In instances of other sizes, Python may share objects that compiled code copies."""
    UNSAFE_STORE = (
        _DOUBT,
        "what Python does after an unsafe store: {}",
        "make that change, or run with QUORATE_CONFIRM=all",
    )
    """A store shares an object in Python, where compiled code copies it.

    The doubt names a change to the spec that avoids this.
    """
    UNCONFIRMED = _DOUBT, "{}", "run `quorate check` with --engine python"
    """A cross-check by CPython or by the explorer could not confirm the result."""

    # Of code that is compared with a spec
    FORBIDDEN_STEP = _LIMIT, "steps that the spec does not allow (--beyond)", "add --beyond"
    EFFECTS = (
        _LIMIT,
        "side effects that the state does not show",
        "give the session a method `effects`",
    )
    NO_OVERLAP = _LIMIT, "races: steps never overlapped", _SCHEDULE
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
            " loop, or where the code does not await, change a file or use a database"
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
        _SCHEDULE,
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
    """Overlaps were skipped because the code takes a step even when the spec forbids it."""
    SEQUENTIAL_FAILURE = (
        _DOUBT,
        "some overlaps were skipped, because these steps fail even one after the other: {}",
        "do not let the adapter rely on the spec's states that `apply` is given",
    )
    """Overlaps were skipped because their steps fail even one after the other."""
    EARLY_STEP = (
        _DOUBT,
        "the code is wrong if a step reaches a node before its recovery has ended: {}",
        "refuse such steps in the code or, if nothing listens yet, in the adapter",
    )
    """The code fails if steps reach a node during its recovery, which may be impossible."""
    UNJUDGED_OVERLAP = (
        _DOUBT,
        "some overlaps were not judged, because their steps can exceed a declared bound: {}",
        "raise the bound",
    )
    """Overlapping steps can exceed a declared bound, so the spec cannot judge them."""
    CUT_SHORT = _DOUBT, "cut short by the time limit: {}", _LONGER
    """The time limit ended a stage of the campaign after part of its work."""
    UNTESTED_WORK = _DOUBT, "not tested at all within the time limit: {}", _LONGER
    """The time limit left no time at all for a stage or an instance."""
    UNTESTED_CODE = _DOUBT, "the code was not tested, as {}", "add an instance to the manifest"
    """There was no instance in which to test an implementation."""
    UNSELECTED_STAGE = _LIMIT, "stages that were not selected: {}", "name them with --stages"
    UNDRIVEN_INSTANCE = _LIMIT, "other instances: {}", "name one with --instance"
    UNSTARTED_INSTANCE = _LIMIT, "instance {}, which cannot be started", "adapt the code to it"
    UNCALLED_FUNCTION = _LIMIT, "functions that never ran: {}", "give the spec steps that call them"
    UNJUDGED_FAULT = (
        _DOUBT,
        "a fault within {} was not judged",
        "let the adapter cope with a step that stops halfway, or try real crashes with `stress`",
    )
    """A run with a crash or a cancellation inside a step ended without a verdict."""
    UNJUDGED_LOST_ANSWER = (
        _DOUBT,
        "a lost answer to a commit within {} was not judged",
        "give `project` a connection of its own, or set `lost_answers = False` in the adapter",
    )
    """A run in which the answer to a commit was lost ended without a verdict."""
    REPEATED_STEP = (
        _DOUBT,
        "a lost answer to a commit makes these steps happen twice, which the spec allows: {}",
        "mark the action as a `@request` if one call must take effect only once",
    )
    """After a lost answer, the code took a step twice that the spec may take at any time."""
    UNTRUE_ANSWER = (
        _DOUBT,
        "the spec has these results only in other states, so they may mislead a client: {}",
        "retry, or answer with a result that means only that the client should try again",
    )
    """Under contention or after a lost answer, a step gave a result that the state belies."""
    GIVEN_WAY = (
        _LIMIT,
        "that clients try again after these steps, which count as not taken: {}",
        "wait or retry in the code if they do not",
    )
    LONG_PAUSE = (
        _LIMIT,
        "most ways in which a step stalls for more than {}, so that its lease or key expires",
        "let the lease lapse in a step of the spec, or use `quorate interleave`",
    )
    ABANDONED_STEP = (
        _LIMIT,
        "the unfinished work that a lost answer to a commit leaves in these steps: {}",
        "give the spec a crash, which is tried at the same commits",
    )
    ADAPTERS_COMMIT = (
        _LIMIT,
        "lost answers to the adapter's own commits: {}",
        "move these statements out of the adapter if they belong to the code",
    )
    NO_LOST_ANSWER = _LIMIT, "no commit lost its answer: {}", "turn that fault on"
    UNSTRUCK_STEP = (
        _DOUBT,
        "no crash was tried inside these steps, as they do not call the node that they name: {}",
        "if that node takes the step, let the adapter call the node's object",
    )
    """A step names a node but never calls it, so no crash was tried inside the step."""
    HALF_STEP = (
        _DOUBT,
        "a crash can leave half a step done, though a retry completes it and no property fails: {}",
        "make the writes atomic, or give the spec an action for that half",
    )
    """A crash can leave half a step done. A retry completes it, and no property fails."""
    EXCUSED_WRITE = (
        _DOUBT,
        "a fault can leave half a step done, which is a bug if the node stores this variable: {}",
        "make the writes atomic, or record the variable in a plain method of the session",
    )
    """A run with a fault passes only if a variable that the code sets is allowed to lag."""
    UNSPLIT_CALL = (
        _DOUBT,
        "these functions write twice, and no crash was tried between the writes: {}",
        f"if the function runs on the node, {_DECLARE}",
    )
    """A function writes twice, and no crash was tried between the writes."""
    UNHEARD_REPLY = (
        _DOUBT,
        "a crash undid these steps after a server had replied, and no client heard that: {}",
        _DECLARE,
    )
    """A crash undid a step after a server had replied, but no client received the reply."""
    UNSPLIT_WAIT = (
        _DOUBT,
        "timers or threads of these steps write twice, and no crash was tried between: {}",
        f"{_DECLARE}, and set `threaded = True` if the writes are in a job of a thread pool",
    )
    """A timer or thread of a step writes twice, and no crash was tried between the writes."""
    UNSEEN_WRITE = (
        _DOUBT,
        "no crash was tried before some writes, which Quorate noticed only afterwards: {}",
        "write with `open`, `os` or a statement of `sqlite3`, in a folder that the run makes",
    )
    """A write was noticed only afterwards, so no crash was tried just before it."""
    UNSYNCED_COMMIT = (
        _DOUBT,
        "a power loss can undo commits to SQLite, and that was not tried: {}",
        "use `synchronous = FULL` with a journal on disk, or `power_loss = False` in the adapter",
    )
    """SQLite is set up so that a power loss can undo commits, which was not simulated."""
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
    """The work of a step seems to belong to no node, so no crash was tried inside it."""
    SKIPPED_POINT = (
        _DOUBT,
        "no crash was tried at some points of these steps, as they seem to be another's: {}",
        _DECLARE,
    )
    """Some crash points of a step were skipped, since they seem to belong to another node."""
    TOO_MANY_POINTS = (
        _DOUBT,
        "these steps await or write so often that crashes were tried only in their first part: {}",
        "use a smaller instance, or split the step",
    )
    """A step has so many crash points that only the first of them were tried."""
    HOSTLESS_WORK = (
        _DOUBT,
        "these steps wait or write outside every host, where no crash was tried: {}",
        "call and start that code inside `with Host(name):`, even if it never crashes",
    )
    """Some code waits or writes outside every declared host, where no crash is tried."""
    UNCRASHED_HOST = (
        _DOUBT,
        "these crashes were never tried inside a step, as they crash no host that takes one: {}",
        "call `Host(name).crash()` in that step, and use the same name in `with Host(name):`",
    )
    """A crash step stops no host that takes steps, so it was tried only between steps."""
    UNINTERRUPTED = (
        _DOUBT,
        "no race was tested, because no step waited while another one began",
        "set `threaded = True` in the adapter if the code blocks, or let fake stores await",
    )
    """No step waited while another one began, so no race was tested."""
    BLOCKING_REQUEST = (
        _DOUBT,
        "no race was tested between the requests that these steps make with a blocking driver: {}",
        "set `threaded = True` in the adapter, and call the code from an `apply` without `async`",
    )
    """A step blocks the event loop while it uses a server, so no other step ran in between."""
    UNRUN_STAGE = _DOUBT, "stages that could not run: {}", _SCHEDULE
    """A selected stage of the campaign cannot run with this adapter."""
    OPEN_TRANSACTION = (
        _DOUBT,
        "these steps write to SQLite and do not commit, so a real crash would undo them: {}",
        "commit before the step ends",
    )
    """A step writes to SQLite without a commit, so a real crash would undo it."""
    UNPLACED_CRASH = (
        _DOUBT,
        "these crashes were never tried inside a step, as the node's code was not recognised: {}",
        _DECLARE,
    )
    """The code of a node was not recognised, so it was crashed only between steps."""
    UNDRIVEN_ACTION = _DOUBT, "actions never taken by the code: {}", "enable them in the instance"
    """The code never took some actions of the spec. A simulation may only need more runs."""
    UNDECIDED_STEP = (
        _DOUBT,
        "{}",
        "let the adapter control that step, or put a fake in the place of what it waits for",
    )
    """A step of the code had no verdict, for example because it never finished."""
    UNREFUSED_ACTION = _DOUBT, "actions never refused: {}", "use an instance that forbids them"
    """Forbidden steps were to be tried, but the code was never seen to refuse some actions."""
    PARTIAL_REFUSAL = _DOUBT, "refused after a change of state: {}", "refuse before any change"
    """The code refused a forbidden step after it had changed its state."""
    HIDDEN_STATE = (
        _DOUBT,
        "variables that were not compared: {}",
        f"if the code has them, {_PROJECT}",
    )
    """The adapter never shows some variables, so they were not compared with the spec."""
    HIDDEN_INPUT = _DOUBT, "{} also reads what the adapter does not show", "show it in `project`"
    """The property of a replayed trace reads state that the adapter does not show."""
    UNREACHED_FLAW = (
        _DOUBT,
        "flaws that act in this trace only after another, and were not tested: {}",
        "run `quorate conform`",
    )
    """A flaw acts in the replayed trace only after another one, and was not tested."""
    HIDDEN_PROGRESS = _DOUBT, "progress in what the adapter hides would be missed: {}", _PROJECT
    """The code seems to be stuck, but may make progress in variables that the adapter hides."""
    UNCOMPARED_EFFECT = _DOUBT, "effects that were not compared: {}", "map them in the adapter"
    """The code has effects that were not compared with the spec."""
    PENDING_WORK = (
        _DOUBT,
        "still pending at the end of a step: {}",
        "if it is part of the step, let the code finish it before it answers",
    )
    """A task, timer or thread was unfinished at the end of a step."""
    EARLY_ANSWER = (
        _DOUBT,
        "no crash or request was tried right after {}, whose work goes on after its answer",
        "add crashes and overlaps to --stages",
    )
    """A step answers before its work is done, and no crash or request was tried in between.

    Only `conform` and `ci` try that.
    """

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
    """Some random runs with several keys ended without a verdict."""
    UNSHARED_STEP = (
        _DOUBT,
        "steps that never ran with several keys, as some key did not allow them: {}",
        "if such a step leaves that key alone, say so with `if` instead of `require`",
    )
    """A step that all keys share never ran with several keys, since one always forbade it."""
    FULL = (
        _DOUBT,
        "the code turns away {}, as if it were full",
        "if that is intended, give the spec this capacity, or exclude that size with `at_most=`",
    )
    """In a larger instance the code refuses a step, as if it had reached a capacity."""
    NO_LOSS = _LIMIT, "runs with lost messages: {}", "let the adapter take and show a loss"
    TOO_LARGE = _LIMIT, "runs with {}", "declare tighter sizes"
    UNDECIDED_RUN = _DOUBT, "a run with {} had no result", "let the adapter control that step"
    """A step of a random run in a larger instance had no verdict."""
    LARGER_SPEC_FAILS = (
        _DOUBT,
        "the spec itself fails in a larger instance: {}",
        "mend the spec, or exclude that size with `@assume` or `at_most=`",
    )
    """The spec itself fails in a larger instance."""

    # Of logs and histories
    UNUSED_ORDER = _DOUBT, "orders in the log that were not used: {}", "choose one with --order"
    """The log offers another order of its events, which could give another verdict."""
    UNLOGGED_STATE = _DOUBT, "variables that the log never shows: {}", "log them with the events"
    """The log never shows some variables, so wrong values in them go unnoticed."""
    CUT_LOG = _DOUBT, "a log ends early, so only the first {} lines count", "use the whole logs"
    """One node's log ends early, so the later lines of the others were left out."""
    LONG_LOG = _DOUBT, "only the first {} and were validated", "raise --max-memory, or run shorter"
    """Only the beginning of a fault run's event logs fitted into memory and was validated."""
    CUT_LINE = _DOUBT, "the file is cut off in line {}: only whole events count", "complete it"
    """The file ends in the middle of an event, which was left out."""
    GUESSED_ORDER = _DOUBT, "events are ordered by time", "choose --order time or --order lines"
    """The times and the lines of a history give different orders, and the times were used."""
    UNREAD_ARGUMENT = (
        _DOUBT,
        "the model does not read {}",
        "leave it out, or use a spec that reads it; a value that names an object belongs in `key`",
    )
    """A call has an argument that the model does not read."""
    UNCOMPARED_ANSWER = (
        _DOUBT,
        "{} was not compared, but taken to say that it is done",
        "record null, or true or false, or use a spec that returns it",
    )
    """An answer was taken as an acknowledgement, and its value was not compared."""
    MIXED_TYPES = _DOUBT, "values of different types are unequal: {}", "record them in one type"
    """Values that look alike, such as `1` and `"1"`, differ in type and count as unequal."""
    MIXED_TIMES = _DOUBT, "the times {} may differ in unit or zone", "write all times alike"
    """The times of a history may differ in unit or time zone."""
    SHARED_PROCESS = (
        _DOUBT,
        "process {} is taken to be the same in all files",
        "if it is not, rename it; with --field ignore=process, each file is one process",
    )
    """A process has the same name in several files, and was taken to be one process."""
    NO_WRITE_READ = _DOUBT, "no read saw a write of another transaction", "read what is written"
    """No transaction read what another one wrote, so isolation was hardly tested."""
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
    """The events have fields that were not read."""
    NO_TIME = _DOUBT, "{} has no time, so the lines give its order", "add it, or use --order lines"
    """The time of an event is missing, so the lines gave the order."""
    EQUAL_TIMES = (
        _DOUBT,
        "the history is right only because operations with equal times overlap",
        "choose --order time or, if the lines are in the true order, --order lines",
    )
    """The history is right only if operations with equal times count as overlapping."""
    OWN_ORDER = (
        _DOUBT,
        "it was not decided if each process can keep its order where times are equal",
        "record finer times, or give the search more with --time-limit",
    )
    """The search did not decide if each process can keep its own order among equal times."""
    SEPARATE_FILES = (
        _DOUBT,
        "no process is in two files, and each file was judged alone",
        "if they are parts of one history, add --one-run",
    )
    """Files were judged one by one, but share no process and may belong to one run."""
    NO_ANSWER = _DOUBT, "no operation was answered, so nothing could be wrong", "record answers"
    """No operation of the history succeeded, so nothing could be wrong."""

    # Of free nodes
    UNREPORTED_VARIABLE = _DOUBT, "unjudged claims: {}", "report these variables, or use `skip`"
    """A claim, a witness or a rule of progress reads a variable that the nodes do not report."""
    UNDEFINED_CLAIM = _DOUBT, "claims not always judged: {}", "look at what the nodes report"
    """A claim had no value in some state that the nodes have reported."""
    UNREACHED_WITNESS = _DOUBT, "witnesses never reached: {}", "raise --runs, or `skip` them"
    """No run has led the nodes into a situation that the spec can reach."""
    CONSTANT_VARIABLE = _DOUBT, "reported, but never changed: {}", "report the nodes' real values"
    """A variable that a claim reads has had one value in all runs."""
    UNJUDGED_ANSWERS = _DOUBT, "{}", "answer the requests, or leave out the option `answers`"
    """The option `answers` is set, but no answer or not every history was judged."""
    NO_PROGRESS_RULE = _DOUBT, "no progress was demanded after faults", "add a rule with @recovers"
    """The spec does not say what progress is, so a cluster that gets stuck would pass."""
    UNDECIDED_PROGRESS = (
        _DOUBT,
        "a run had too many events to wait for progress, so later runs demanded none",
        "look for a flood of messages, or set the option `timeout`",
    )
    """A cluster had made no progress when the limit of events ended the wait for it."""
    UNMADE_REQUEST = _DOUBT, "requests never made: {}", "give their parameters finite types"
    """No arguments could be made for a request of the spec."""
    OWN_RANDOMNESS = (
        _DOUBT,
        "the code has randomness that Quorate does not control, so a run may not repeat",
        "use only the seed and the clock that a node is given",
    )
    """The same schedule gave different runs."""
    UNTRIED_TRACE = _DOUBT, "traces that could not have failed: {}", "replay them on an adapter"
    """A trace needs more nodes than the cluster has, or its claim is not judged on free nodes."""
    SKIPPED_CLAIM = _LIMIT, "claims under `skip`: {}", "take them out of that option"
    DESIGN_CLAIM = _LIMIT, "claims that no finite run decides: {}", "check them on the spec"
    UNCHECKED_ANSWERS = _LIMIT, "the clients' answers", "set the nodes' option `answers`"
    SPARED_HOST = _LIMIT, "crashes of {}", "set the nodes' option `restarts`"
    NO_POWER_LOSS = _LIMIT, "loss of unsynced writes, as crashes are kill -9", "set `power_loss`"
    ASSUMED_GUARANTEE = _LIMIT, "runs without these guarantees: {}", "change the nodes' options"
    UNUSED_GUIDE = _LIMIT, "steering by {}", "raise the limits, or leave the cluster's size open"

    # Of schedules
    UNREPEATED_FAILURE = _DOUBT, "{}", "make the program independent of all outside its process"
    """A run failed, but the same schedule did not fail again."""
    UNSTARTED_TASK = _DOUBT, "{}", "name one that runs as a task or thread, or is not nested"
    """A fault is aimed at a function that never started as a task."""
    TIMED_OUT_RUNS = _DOUBT, "{}", "set --max-delay to what the program must survive"
    """Injected delays used up a timeout of the program, which was not counted as a failure."""
    CUT_RUNS = _DOUBT, "{}", "raise --time-limit, or shorten the program"
    """Some runs were cut off for lack of time."""
    ESCAPED_RUNS = _DOUBT, "{}", "replace that part with one that the loop can schedule"
    """A part of the program left the scheduler's control, or the process of some runs died."""
    CANCELLED_RUNS = _DOUBT, "{}", "catch it there, or cancel another task with cancel=FUNCTION"
    """Some runs ended early because an injected cancellation reached the main task."""
    DISCONNECTED_RUNS = _DOUBT, "{}", "catch that error in the test, and then check the state"
    """Each run in which a fault broke a connection to a server ended with the driver's error."""
    SPARED_SETUP = _LIMIT, "{}", "name the code to strike, as in lost-answer=FUNCTION"
    UNCUT_SERVER = (
        _DOUBT,
        "partitions do not cut connections to a database server",
        "add the faults reset and lost-answer, which break them",
    )
    """Partitions were asked for, and the program uses a real server, which they do not cut off."""
    OWN_THREAD = _DOUBT, "{}", "set `threaded = True` in the adapter"
    """The code starts a thread, which was never preempted and ran until it blocked."""
    THREAD_SWITCHES = _LIMIT, "{}", "add --lines, or look for data races with another tool"
    UNFOLLOWED_WRITE = (
        _DOUBT,
        "crashes lost nothing of some files: {}",
        "write with `open` or `os`, in a folder that the run makes and the restart reads",
    )
    """The simulated disk could not follow some files, so crashes lost none of their writes."""
    REFUSED_CONNECTION = _DOUBT, "{}", "start that server within the program"
    """The program tried to reach a server at an address on which none of its parts listens."""
    UNREACHED_SERVER = (
        _DOUBT,
        "sockets are simulated, so the code could not reach a server outside the program: {}",
        (
            "for PostgreSQL or Redis, take the address from `postgres_url` or `redis_url`; start"
            " any other server or a fake within the program, or use `Control.IN_PROCESS`"
        ),
    )
    """Sockets are simulated, so the code could not reach a server outside the program."""
    OUTSIDE_SERVER = (
        _DOUBT,
        "round trips to a server outside the program were no points for a crash or a switch: {}",
        (
            "only the usual drivers of PostgreSQL and Redis are scheduled; put a fake in the"
            " place of this client, or test it with `quorate stress`"
        ),
    )
    """Native code talks to a server past the scheduler, so no crash or switch was tried there."""
    UNCONTROLLED_SERVER = (
        _DOUBT,
        "the verdict may depend on what Quorate does not control in a server: {}",
        "compute such a value in the program, and pass it to the server",
    )
    """Real time or chance in a server can turn the verdict, even a failure."""
    WRITTEN_OUTSIDE_RUNS = (
        _DOUBT,
        "no run sees what was written outside the runs to the database of {}",
        "if runs need it, write it in the schema, in `start`, or in a fixture of the function",
    )
    """Each run gets a database in the initial state, and not the one that the URL names."""
    OLDER_CONNECTION = (
        _DOUBT,
        "the verdict may depend on a connection that is older than the runs: {}",
        "open that connection in the test, or in the adapter's `start`",
    )
    """A run could not get an exact copy of a global connection to PostgreSQL."""
    KEPT_SCHEMA = (
        _DOUBT,
        "the verdict may depend on SQL in a database that Quorate may not change: {}",
        "let Quorate create the database, with `postgres_url(schema=...)`",
    )
    """The schema of your own database uses real time or chance, and a statement depends on it."""
    DATED_ROWS = (
        _DOUBT,
        "the verdict may depend on when the schema has run: {}",
        "insert these rows at the start of each run, or give them fixed dates",
    )
    """The schema has inserted rows with the real time, and a statement depends on their age."""
    KEPT_DATABASE = (
        _LIMIT,
        "rows and sequences that earlier runs have left in the database {}",
        "let Quorate create and reset the database, with `postgres_url(schema=...)`",
    )
    SERVER_TIMING = (
        _DOUBT,
        "PostgreSQL did not follow the schedule in {}",
        "let postgres_url() start the server, and keep timeouts and sleeps out of its functions",
    )
    """A wait in PostgreSQL was not controlled, so a run may be unlike production, or not repeat."""
    REAL_DATE = (
        _LIMIT,
        "other dates and hours, at which a saved trace may replay differently: {}",
        "pass the date to the statement, and let the adapter or the test choose it",
    )
    UNDIVIDED_REQUEST = (
        _LIMIT,
        "races between the rows or the inner statements of one request to PostgreSQL: {}",
        "send its statements one by one, or test it with `quorate stress`",
    )
    UNDIVIDED_TRANSACTION = (
        _DOUBT,
        "these requests to PostgreSQL read, write and commit, and nothing ran in between: {}",
        "send the COMMIT as a request of its own, or leave it to autocommit",
    )
    """A query or a procedure holds a whole transaction, so no race with it was tried."""
    SERVER_VALUE = (
        _LIMIT,
        "values of a server that differ from run to run: {}",
        "keep them out of the state that is compared",
    )
    SERVER_ORDER = (
        _LIMIT,
        "not every order of an unordered reply was tried: {}",
        "sort the reply if its order matters",
    )
    PROMPT_MESSAGES = (
        _LIMIT,
        "messages reached a blocking subscriber without delay: {}",
        "only those to an async client are delayed",
    )
    EARLIER_RUN = (
        _LIMIT,
        "a run relied on what an earlier run had set up in the server: {}",
        "set it up in each run, or before the runs",
    )
    LIBRARY_STATE = (
        _DOUBT,
        "the variables of a library of Redis functions were reset for each call: {}",
        "keep state in keys, and declare constant tables within the functions",
    )
    """A library of Redis functions may keep state in variables, which do not last in a run."""
    SLOWED_POLLING = (
        _DOUBT,
        "a loop polls without sleeping, so its answers were slowed to let keys expire: {}",
        "sleep between the attempts",
    )
    """Round trips were given up to 50 ms each, which may also have fired a timeout."""
    BLOCKED_CALL = _DOUBT, "runs were given up in a call that did not return: {}", _FAKE
    """Some runs were given up in a call that did not return."""
    UNREAD_EXCEPTION = _DOUBT, "even without delays, {}", "await it, or read its exception"
    """Even without delays, a task ends with an exception that nothing retrieves."""
    UNDELAYED_TEST = _DOUBT, "there was no time for a run with delays", "raise the time limit"
    """The time limit of a test ran out before any run with delays."""
    UNSEEN_CHANGE = (
        _DOUBT,
        "the teardown of the fixture {} does not see what the test has changed",
        "give it the scope of a function",
    )
    """A test changed a fixture in a forked process, so the teardown does not see the change."""
    STALE_SCHEDULE = _DOUBT, "{}", "search again, without the saved schedule"
    """A saved schedule passes, but no longer fits the program or had another hash seed."""
    OTHER_MODULE = (
        _DOUBT,
        "{}",
        "give modules different names, or run this in a new process",
    )
    """Python may have used another module, or an older text of it, than the one that was meant."""
    UNUSED_RELEASE = (
        _DOUBT,
        "{} was not used, since this process had imported that library",
        "install that release beside Quorate, and leave out --with",
    )
    """The program ran on the library that was imported already, and not on the named release."""
    UNSHRUNK_FAILURE = _LIMIT, "there was no time to shrink the failure fully", "raise --time-limit"

    # Of runs under faults
    UNSTRUCK_FAULT = _DOUBT, "faults that never struck: {}", "run longer, or leave them out"
    """Some of the requested faults were never injected."""
    HARMLESS_FAULT = _DOUBT, "faults that met nothing to strike: {}", "run longer, or drop them"
    """Some faults were injected, but met no process, connection or message."""
    BYPASSED_LINK = _DOUBT, "{}", "give nodes their peers' ports by placeholders, such as {n1.peer}"
    """Nodes talk past the proxies, or not at all, so faults of the network miss them."""
    UNUSED_LINK = _DOUBT, "{}", "if these nodes never talk, leave the faults of links out"
    """Some nodes exchanged no messages, so faults of their links had no effect."""
    UNMATCHED_PATTERN = _DOUBT, "{}", "write it relative to the node's folder"
    """A file pattern of the target matches no file of a node, or only empty ones."""
    RARE_OPERATION = _DOUBT, "{}", "read the errors, and try --faults none or a longer run"
    """A kind of operation hardly ever succeeded, or stopped succeeding early in the run."""
    HUNG_CLIENT = _DOUBT, "{}", "let the client give a call up after `node.timeout`"
    """A client hung in one call for half of the run or more."""
    SUSPECT_CLIENT = _DOUBT, "{}", "check that the client returns the system's answer"
    """The violation may be due to the client, or to data that an earlier run has left."""
    UNJUDGED_RUN = _DOUBT, "{}", "raise the limits, or run `histories` or `validate` on its files"
    """The check of a fault run's history or event logs ended without a verdict."""
    UNFINISHED_READS = _DOUBT, "{}", "raise --time-limit, or --set patience"
    """The final reads did not succeed or settle in time, so lost writes could go unnoticed."""
    STRONGER_SERVICE = _DOUBT, "{}", "write each key once, or try the node in Maelstrom too"
    """A node uses `lww-kv` in a way for which Quorate's service is stronger than Maelstrom's."""
    UNSEEN_COMMIT = (
        _DOUBT,
        "{}",
        "they are lost, or the reads stale: try --isolation strict-serializable",
    )
    """No final read saw some committed writes, which the chosen isolation level allows."""
    NODE_EXIT = _DOUBT, "{}", "read the node's log"
    """A node ended by itself, without an injected fault."""

    # Of figures
    SIMULATED = _LIMIT, "simulated, because {}", "raise --max-states, or take a smaller instance"
    UNCOMPILED = _LIMIT, "{}", "rewrite what is not compiled"
    NO_FIGURE = _LIMIT, "{}", "change the rates, the bounds or the question"
    FELT_BOUND = _DOUBT, "runs that first reach {} may count or not", "raise the bound"
    """Some runs reach a bound of the model before the goal, so the figure is uncertain."""
    GUESSED_BUDGET = _DOUBT, "{}", "if it is a bound of the model, write it with `within`"
    """A guard limits how often an action happens, and was taken to be true of the system."""
    GUESSED_DAMAGE = (
        _DOUBT,
        "faults that can strike only so often, which is taken to be true of the system: {}",
        "write a budget with `within`, or list the fault under [bounds] permanent",
    )
    """A fault can strike only so often, which was taken to be true of the system."""
    UNCOUNTED_COPIES = _DOUBT, "{}", "take a message out of a Bag, or give a method as the rate"
    """Several equal messages share one rate, although each may be meant to have its own."""
    NO_DURATION = _LIMIT, "{}", "give the instant step a duration"
    IDLE_FAULT = _DOUBT, "{}", 'switch it on, or give it the rate "never"'
    """A fault has a rate, but is enabled in no state."""
    UNUSED_RATE = _DOUBT, "{}", "correct the entry, or delete it"
    """No step uses an entry of the rates."""

    # Of mutants, versions and exported modules
    UNDECIDED_CLAIM = _DOUBT, "claims that may be empty: {}", "review one instance, or for longer"
    """The review did not decide if a claim is vacuous."""
    UNCHECKED_NEARBY = _LIMIT, "{}", "raise --time-limit, or run `quorate check` with these values"
    UNDECIDED_MUTANT = _DOUBT, "{}", "mutate a smaller instance"
    """The check of a mutant ended without a verdict."""
    NO_MUTANT = _DOUBT, "no mutant was judged", "mutate the model that defines the actions"
    """There was nothing to mutate."""
    UNJUDGED_VERSION = _DOUBT, "versions without a result: {}", "make the adapter work with them"
    """Some versions gave no result, so the range of bad versions is uncertain."""
    ALTERNATING_VERSIONS = _DOUBT, "bad and good versions alternate", "search with --good and --bad"
    """Good and bad versions alternate, so bisection may have missed other bad ones."""
    UNTRIED_VERSION = _LIMIT, "{} that bisection has skipped", "replay the trace on each"
    UNEXPORTED_CLAIM = _DOUBT, "left out, as TLA+ cannot express possibility: {}", "use `check`"
    """A claim of possibility is not in the exported module, since TLA+ cannot express it."""
    OTHER_FAIRNESS = _DOUBT, "some claims assume other fairness: {}", "run TLC with each as -config"
    """Claims with other fairness are in further configurations, which TLC checks separately."""
    PARTIAL_FAIRNESS = _DOUBT, "{}", "export a smaller instance"
    """The exported fairness covers only the values that an incomplete search has met."""
    GUESSED_SIZES = _DOUBT, "{}", "if TLC reports that TypeOK fails, declare larger ones"
    """Collections without a declared bound were exported with sizes from an incomplete search."""
    LARGE_NUMBER = _DOUBT, "{}", "use a smaller number"
    """The exported module has a number that is too large for TLC."""
    HIDDEN_FLAW = _DOUBT, "the exported bounds may hide the flaw", "export that instance"
    """The flaw is known to show in another instance, and the exported bounds may hide it."""


INTERRUPTION = OmissionKind.STOPPED.of("interrupted")
