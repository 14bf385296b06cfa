"""The table of the kinds of omission."""

from __future__ import annotations

from .omission import BaseKind

_LIMIT = False
_DOUBT = True


class OmissionKind(BaseKind):
    """The kinds of omission: doubt or not, and the words around the subject.

    What the user has chosen to leave out, as with a bound or a sample of schedules, is shown as
    "not checked", and has the key `limits` in JSON. A doubt is something
    ignored, guessed or never reached that could turn the verdict. `docs/reference/doubts.md`
    explains each doubt with its line in `meanings.toml`, under the comment above its group.
    Each kind has a line in `remedies.py`.
    """

    # Of any check
    STOPPED = _LIMIT, "{}"
    SAMPLE = _LIMIT, "{}"
    OUT_OF_SCOPE = _LIMIT, "{}"
    BOUND = _LIMIT, "{}"

    # Of a spec
    UNASKED_PROPERTY = _LIMIT, "claims not asked for: {}"
    BASE_PROPERTY = _LIMIT, "claims of base specs only: {}"
    DEADLOCK = _LIMIT, "deadlock"
    LIVENESS = _LIMIT, "progress (liveness)"
    CONSTRAINT = _LIMIT, "the steps from states outside the constraint"
    OTHER_PARAMETERS = _LIMIT, "other parameters than {}"
    FLAW = _LIMIT, "the flaws: {}"
    HARMLESS_FLAW = _LIMIT, "{}"
    SHARED_NODE_CLASS = _LIMIT, "{}"
    KEPT_VOLATILE = _LIMIT, "no crash was seen to reset the volatile {}"
    OTHER_COUNTS = _LIMIT, "{}"
    NOT_COMPILED = _LIMIT, "compiled code, as the spec is {}"
    LATE_GUARD = (
        _LIMIT,
        "code ahead of the guard in {}, for values that the guard does not admit at first",
    )
    TRUSTED_SYMMETRY = _LIMIT, "the assumption that SYMMETRY {} is sound"
    TRUSTED_VIEW = _LIMIT, "the assumption that VIEW {} is sound"
    UNUSED_ALIAS = _LIMIT, "ALIAS {}, which has an operator that is refused"
    UNUSED_PERIODIC = _LIMIT, "_PERIODIC {}, which is not evaluated in full"
    UNUSED_EXIT = _LIMIT, 'TLCSet("exit"), as the search goes on'
    FAILED_AFTER_EXIT = _LIMIT, 'steps that fail after TLCSet("exit")'
    READ_INPUT = _LIMIT, "other inputs than {}"
    ALTERED_INPUT = _LIMIT, "{}"
    EXCLUDED_STATES = _LIMIT, "which states the specification excludes: {}"
    SEARCH_ORDER = _LIMIT, "{} under another order of the search, such as TLC's"
    ONE_DRAW = _LIMIT, "other random draws than the one of seed {}"
    FIRST_LEVEL = _LIMIT, "states at a greater depth than the one at which they were first found"
    IGNORED_ALGORITHM = _LIMIT, "the algorithm in a comment of {}"
    UNNAMED_FAIRNESS = (
        _LIMIT,
        "the algorithm of {} without the fairness that only its translation has",
    )
    UNCHECKED_FORMULA = _DOUBT, "formulas not checked: {}"
    UNASSUMED_FORMULA = (
        _DOUBT,
        "conjuncts of the specification that may exclude the counterexample: {}",
    )
    NO_BEHAVIOUR = _DOUBT, "{}"
    MODULE_WARNING = _DOUBT, "{}"
    STALE_TRANSLATION = _DOUBT, "{}"
    UNSEEN_ACTION = _LIMIT, "actions enabled in no visited state: {}"
    UNTAKEN_ACTION = _DOUBT, "actions never taken: {}"
    POOR_SAMPLE = _DOUBT, "{}"
    NO_CLAIM = _DOUBT, "no claim was judged"
    NO_STEP = _DOUBT, "no step changes the state"
    NO_INSTANCE = _DOUBT, "the spec was not checked"
    EMPTY_CLAIM = _DOUBT, "{}"
    UNKNOWN_FAIR_RUN = _DOUBT, "no run is known to satisfy the assumptions of {}"
    UNJUDGED_PROPERTY = _DOUBT, "claims that this engine cannot judge: {}"
    UNTRIED_VALUE = _DOUBT, "{}"
    UNTRIED_ORDER = _DOUBT, "{}"
    NO_SOURCE = (
        _DOUBT,
        "functions without source, which may depend on the order of a set or on `is`: {}",
    )
    VALUE_IDENTITY = (
        _DOUBT,
        "{}: `is` compares equal immutable values, which have no identity from step to step",
    )
    UNPROVED_SAFETY = _DOUBT, "{}"
    SHARED_OBJECT = _DOUBT, "objects that Python may share or keep in another class: {}"
    SHARED_IN_OTHER_SIZES = _DOUBT, "objects that Python may share in other sizes: {}"
    UNSAFE_STORE = _DOUBT, "what Python does after an unsafe store: {}"
    UNCONFIRMED = _DOUBT, "{}"

    # Of code that is compared with a spec
    FORBIDDEN_STEP = _LIMIT, "refusal of every forbidden step (--beyond)"
    MISSING_GUARD = _DOUBT, "THE CODE BREAKS A CLAIM, since it lacks the guard {}"
    UNTESTED_GUARD = _DOUBT, "the code may lack the guard {}"
    ASSUMED_GUARD = _LIMIT, "guards that are assumed: {}"
    UNUSED_ASSUMPTION = _LIMIT, "declarations that match no guard or action: {}"
    NETWORK_GUARD = _LIMIT, "guards that wait for a message in {}"
    DOWNTIME_GUARD = _LIMIT, "steps of nodes that are down, according to {}"
    IGNORED_GUARD = _LIMIT, "guards that the code lacks, and that no invariant was seen to need: {}"
    OTHER_GUARDS = _LIMIT, "{}"
    EFFECTS = _LIMIT, "side effects that the state does not show"
    NO_OVERLAP = _LIMIT, "races: steps never overlapped"
    FIXED_SLEEPS = _LIMIT, "other orders of sleeps with fixed lengths"
    NO_CRASH = _LIMIT, "crashes inside steps, as no instance allows one"
    REPLAYED_CRASH = (
        _LIMIT,
        "a power loss: a replay's crash comes between steps, and keeps unsynced writes",
    )
    OTHER_MOMENTS = (
        _LIMIT,
        (
            "a second crash during the recovery from half a step; crashes midway through a long"
            " loop, or where the code does not await, change a file or use a database"
        ),
    )
    UNSENT_MESSAGE = (
        _LIMIT,
        (
            "nothing checks that the design survives a message left unsent by a crash; "
            "add an instance with `lossy = true`"
        ),
    )
    GUESSED_NETWORK = _LIMIT, "what a crash loses from {}, which is taken to be the network"
    UNSCHEDULED = _LIMIT, "{}overlaps need an adapter with `control = Control.SCHEDULED`"
    SAME_NODE_OVERLAP = _LIMIT, "races within one node (`concurrent = True` in the adapter)"
    UNGUARDED_OVERLAP = (
        _DOUBT,
        "some overlaps were skipped: the spec can forbid {}, but the code does not refuse it",
    )
    SEQUENTIAL_FAILURE = (
        _DOUBT,
        "some overlaps were skipped, because these steps fail even one after the other: {}",
    )
    EARLY_STEP = (
        _DOUBT,
        "the code is wrong if a step reaches a node before its recovery has ended: {}",
    )
    UNJUDGED_OVERLAP = (
        _DOUBT,
        "some overlaps were not judged, because their steps can exceed a declared bound: {}",
    )
    CUT_SHORT = _DOUBT, "cut short by the time limit: {}"
    UNTESTED_WORK = _DOUBT, "not tested at all within the time limit: {}"
    UNTESTED_CODE = _DOUBT, "the code was not tested, as {}"
    UNSELECTED_STAGE = _LIMIT, "stages that were not selected: {}"
    UNDRIVEN_INSTANCE = _LIMIT, "other instances: {}"
    UNSTARTED_INSTANCE = _LIMIT, "instance {}, which cannot be started"
    UNCALLED_FUNCTION = _LIMIT, "functions that no test ran: {}"
    UNJUDGED_FAULT = _DOUBT, "a fault within {} was not judged"
    UNJUDGED_LOST_ANSWER = _DOUBT, "a lost answer to a commit within {} was not judged"
    REPEATED_STEP = (
        _DOUBT,
        "a lost answer to a commit makes these steps happen twice, which the spec allows: {}",
    )
    UNTRUE_ANSWER = (
        _DOUBT,
        "the spec has these results only in other states, so they may mislead a client: {}",
    )
    GIVEN_WAY = _LIMIT, "that clients try again after these steps, which count as not taken: {}"
    LONG_PAUSE = (
        _LIMIT,
        "most ways in which a step stalls for more than {}, so that its lease or key expires",
    )
    ABANDONED_STEP = (
        _LIMIT,
        "the unfinished work that a lost answer to a commit leaves in these steps: {}",
    )
    ADAPTERS_COMMIT = _LIMIT, "lost answers to the adapter's own commits: {}"
    NO_LOST_ANSWER = _LIMIT, "no commit lost its answer: {}"
    UNSTRUCK_STEP = (
        _DOUBT,
        "no crash was tried inside these steps, as they do not call the node that they name: {}",
    )
    HALF_STEP = (
        _DOUBT,
        "a crash can leave half a step done, though a retry completes it and no claim fails: {}",
    )
    EXCUSED_WRITE = (
        _DOUBT,
        "a fault can leave half a step done, which is a bug if the node stores this variable: {}",
    )
    UNSPLIT_CALL = (
        _DOUBT,
        "these functions write twice, and no crash was tried between the writes: {}",
    )
    UNHEARD_REPLY = (
        _DOUBT,
        "a crash undid these steps after a server had replied, and no client heard that: {}",
    )
    UNSPLIT_WAIT = (
        _DOUBT,
        "timers or threads of these steps write twice, and no crash was tried in between: {}",
    )
    UNSEEN_WRITE = (
        _DOUBT,
        "no crash was tried before some writes, which Quorate noticed only afterwards: {}",
    )
    UNSYNCED_COMMIT = _DOUBT, "a power loss can undo commits to SQLite, and that was not tried: {}"
    NO_ZEROS = _LIMIT, "zeros at a file's end after a power loss were not tried ({} tries them)"
    INFERRED_NODE = _LIMIT, "the adapter declares no hosts, so the node was taken to be {}"
    UNOWNED_STEP = (
        _DOUBT,
        "no crash was tried inside these steps, as their work seems to belong to no node: {}",
    )
    SKIPPED_POINT = (
        _DOUBT,
        "no crash was tried at points of these steps that seem to belong to another node: {}",
    )
    TOO_MANY_POINTS = (
        _DOUBT,
        "these steps await or write so often that crashes were tried only in their first part: {}",
    )
    HOSTLESS_WORK = (
        _DOUBT,
        "these steps wait or write outside every host, where no crash was tried: {}",
    )
    UNCRASHED_HOST = (
        _DOUBT,
        "these crashes were never tried inside a step, as they crash no host that takes one: {}",
    )
    UNINTERRUPTED = _DOUBT, "no race was tested, because no step waited while another one began"
    BLOCKING_REQUEST = (
        _DOUBT,
        "no race was tested between the requests that these steps make with a blocking driver: {}",
    )
    UNRUN_STAGE = _DOUBT, "stages that could not run: {}"
    OPEN_TRANSACTION = (
        _DOUBT,
        "these steps write to SQLite and do not commit, so a real crash would undo them: {}",
    )
    UNPLACED_CRASH = (
        _DOUBT,
        "these crashes were never tried inside a step, as the node's code was not recognised: {}",
    )
    UNDRIVEN_ACTION = _DOUBT, "actions never taken by the code: {}"
    UNDECIDED_STEP = _DOUBT, "{}"
    UNREFUSED_ACTION = _DOUBT, "actions never refused: {}"
    PARTIAL_REFUSAL = _DOUBT, "steps that the code refused after a change of state: {}"
    HIDDEN_STATE = _DOUBT, "variables that were not compared: {}"
    HIDDEN_INPUT = _DOUBT, "{} also reads what the adapter does not show"
    NOTHING_REPLAYED = _DOUBT, "no step was replayed, as {}"
    UNREACHED_FLAW = (
        _DOUBT,
        "flaws that act in this trace only after another, and were not tested: {}",
    )
    REPEATED_MISTAKE = (
        _DOUBT,
        "THE CODE STILL HAS A MISTAKE THAT THE DESIGN HAS REPAIRED, which breaks {}",
    )
    UNCLEARED_TRACE = _DOUBT, "the code is not cleared of a counterexample to {}"
    UNUSABLE_TRACE = _LIMIT, "saved counterexamples that no longer fit the spec: {}"
    WRONG_RESULT = _DOUBT, "THE CODE RETURNS A WRONG RESULT from {}"
    UNCOMPARED_RESULT = (
        _DOUBT,
        "results that were not compared, since `apply` never returns them: {}",
    )
    HIDDEN_PROGRESS = (
        _DOUBT,
        "the code may make progress in variables that the adapter does not show: {}",
    )
    UNCOMPARED_EFFECT = _DOUBT, "effects that were not compared: {}"
    PENDING_WORK = _DOUBT, "work that was still pending at the end of a step: {}"
    STORED_EXCEPTION = _DOUBT, "exceptions that nobody had retrieved by the end of a run: {}"
    GUESSED_ROLE = _DOUBT, "{}"
    EARLY_ANSWER = (
        _DOUBT,
        "no crash or request was tried right after {}, whose work goes on after its answer",
    )

    # Of runs in larger instances
    NO_LARGER_INSTANCE = _LIMIT, "larger instances: no size is a parameter"
    NO_GROWTH = (
        _LIMIT,
        "larger instances, as `grow` in the manifest has no constant that can be raised",
    )
    NO_CRASH_KIND = (
        _LIMIT,
        'crashes inside steps, as no action is a "crash" under [kinds] in the manifest',
    )
    FIXED_SIZE = _LIMIT, "{} and above, as the code or its adapter has a fixed size"
    ONE_KEY = _LIMIT, "a second key beside {}, which needs `shared_steps` and `select_key`"
    DROPPED_KEY_RUNS = _DOUBT, "{} with several keys ended without a verdict"
    UNSHARED_STEP = (
        _DOUBT,
        "steps that never ran with several keys, as some key did not allow them: {}",
    )
    FULL = _DOUBT, "the code turns away {}, as if it were full"
    NO_LOSS = _LIMIT, "runs with lost messages, as {}"
    TOO_LARGE = _LIMIT, "runs with {}"
    UNDECIDED_RUN = _DOUBT, "a run with {} had no result"
    LARGER_SPEC_FAILS = _DOUBT, "the spec itself fails in a larger instance: {}"

    # Of logs and histories
    UNUSED_ORDER = _DOUBT, "orders in the log that were not used: {}"
    UNLOGGED_STATE = _DOUBT, "variables that the log never shows: {}"
    UNVERIFIED_ADDITION = (
        _DOUBT,
        "these events add what their step needs to find there, so that was not verified: {}",
    )
    AMBIGUOUS_VALUE = _DOUBT, "{}"
    CUT_LOG = _DOUBT, "a log ends early, so only the first {} lines count"
    LONG_LOG = _DOUBT, "only the first {} and were validated"
    CUT_LINE = _DOUBT, "the file is cut off in line {}: only whole events count"
    GUESSED_ORDER = _DOUBT, "events are ordered by time"
    UNREAD_ARGUMENT = _DOUBT, "the model does not read {}"
    UNCOMPARED_ANSWER = _DOUBT, "{} was not compared, but taken for an acknowledgement"
    MIXED_TYPES = _DOUBT, "values of different types are unequal: {}"
    MIXED_TIMES = _DOUBT, "the times {} may differ in unit or zone"
    SHARED_PROCESS = _DOUBT, "process {} is taken to be the same in all files"
    NO_WRITE_READ = _DOUBT, "no read saw a write of another transaction"
    UNSEEN_VERSIONS = (
        _LIMIT,
        "no read shows which versions were replaced by {}: the level holds for some order of them",
    )
    UNREAD_FIELD = _DOUBT, "fields that were not read: {}"
    NO_TIME = _DOUBT, "{} has no time, so the lines give its order"
    EQUAL_TIMES = _DOUBT, "the history is right only because operations with equal times overlap"
    OWN_ORDER = (
        _DOUBT,
        "it was not decided if each process can keep its order where times are equal",
    )
    SEPARATE_FILES = _DOUBT, "no process is in two files, and each file was judged alone"
    NO_ANSWER = _DOUBT, "no operation was answered, so nothing could be wrong"
    NO_VALUES = _DOUBT, "the history has no values: nothing that was written or read has one"
    NO_EFFECT_SEEN = (
        _DOUBT,
        "no answer shows the effect of another operation, so hardly anything was tested",
    )

    # Of free nodes
    UNREPORTED_VARIABLE = _DOUBT, "claims that were not judged: {}"
    UNDEFINED_CLAIM = _DOUBT, "claims not always judged: {}"
    UNREACHED_WITNESS = _DOUBT, "witnesses never reached: {}"
    CONSTANT_VARIABLE = _DOUBT, "variables that were reported, but never changed: {}"
    UNJUDGED_ANSWERS = _DOUBT, "{}"
    NO_PROGRESS_RULE = _DOUBT, "nothing checks that the nodes make progress after faults"
    UNDECIDED_PROGRESS = (
        _DOUBT,
        "a run reached the limit of events without progress, so later runs did not check it",
    )
    UNMADE_REQUEST = _DOUBT, "requests never made: {}"
    OWN_RANDOMNESS = (
        _DOUBT,
        "the code has randomness that Quorate does not control, so a run may not repeat",
    )
    UNTRIED_TRACE = _DOUBT, "traces that could not have failed: {}"
    SKIPPED_CLAIM = _LIMIT, "claims under `skip`: {}"
    OPTIONAL_CLAIM = _LIMIT, "further claims: {}"
    VACUOUS_CLAIM = _LIMIT, "claims that no report could break: {}"
    UNREACHED_SCENARIO = _LIMIT, "scenarios never reached: {}"
    NO_COMPACTION = (
        _LIMIT,
        (
            "snapshots, since by the reports no node has compacted its `{}` (if the code takes "
            "them, lower its threshold to about 3 entries in the glue, and report what is left as "
            "`Compacted`)"
        ),
    )
    DESIGN_CLAIM = _LIMIT, "claims that no finite run decides: {}"
    UNCHECKED_ANSWERS = _LIMIT, "the clients' answers"
    FORBIDDEN_REQUEST = _LIMIT, "requests that the spec never permitted: {}"
    SPARED_HOST = _LIMIT, "crashes of {}"
    NO_POWER_LOSS = _LIMIT, "loss of unsynced writes, as crashes are kill -9"
    BUSY_NODE = _LIMIT, "the claims on a node's variables while it is busy with its work"
    NODE_RACES = _LIMIT, "races inside a node, {}"
    ASSUMED_GUARANTEE = _LIMIT, "runs without these guarantees: {}"
    UNUSED_GUIDE = _LIMIT, "runs guided by {}"

    # Of schedules
    UNREPEATED_FAILURE = _DOUBT, "{}"
    UNSTARTED_TASK = _DOUBT, "{}"
    TIMED_OUT_RUNS = _DOUBT, "{}"
    CUT_RUNS = _DOUBT, "{}"
    ESCAPED_RUNS = _DOUBT, "{}"
    CANCELLED_RUNS = _DOUBT, "{}"
    DISCONNECTED_RUNS = _DOUBT, "{}"
    SPARED_SETUP = _LIMIT, "{}"
    UNCUT_SERVER = _DOUBT, "partitions do not cut connections to a database server"
    OWN_THREAD = _DOUBT, "{}"
    THREAD_SWITCHES = _LIMIT, "{}"
    BRIEF_MAIN_DELAY = _LIMIT, "the main thread is preempted for at most {} at a time"
    UNFINISHED_THREAD = _LIMIT, "threads that outlived {} were not run to their end"
    UNUSED_LIBRARY = _DOUBT, "no line of {} ran while there were several threads"
    UNFOLLOWED_WRITE = _DOUBT, "crashes lost nothing of some files: {}"
    REFUSED_CONNECTION = _DOUBT, "{}"
    UNREACHED_SERVER = (
        _DOUBT,
        "sockets are simulated, so the code could not reach a server outside the program: {}",
    )
    OUTSIDE_SERVER = (
        _DOUBT,
        "no crash or switch was tried at round trips to a server outside the program: {}",
    )
    UNCONTROLLED_SERVER = (
        _DOUBT,
        "the verdict may depend on what Quorate does not control in a server: {}",
    )
    WRITTEN_OUTSIDE_RUNS = (
        _DOUBT,
        "no run sees what was written outside the runs to the database of {}",
    )
    OLDER_CONNECTION = (
        _DOUBT,
        "the verdict may depend on a connection that is older than the runs: {}",
    )
    KEPT_SCHEMA = (
        _DOUBT,
        "the verdict may depend on SQL in a database that Quorate may not change: {}",
    )
    DATED_ROWS = _DOUBT, "the verdict may depend on when the schema has run: {}"
    KEPT_DATABASE = _LIMIT, "rows and sequences that earlier runs have left in the database {}"
    SERVER_TIMING = _DOUBT, "PostgreSQL did not follow the schedule in {}"
    REAL_DATE = _LIMIT, "other dates and hours, at which a saved trace may replay differently: {}"
    UNDIVIDED_REQUEST = (
        _LIMIT,
        "races between the rows or the inner statements of one request to PostgreSQL: {}",
    )
    UNDIVIDED_TRANSACTION = (
        _DOUBT,
        "these requests to PostgreSQL read, write and commit, and nothing ran in between: {}",
    )
    SERVER_VALUE = _LIMIT, "values of a server that differ from run to run: {}"
    SERVER_ORDER = _LIMIT, "not every order of an unordered reply was tried: {}"
    UNREPEATED_SCAN = _LIMIT, "no scan returned an element twice, as Redis may: {}"
    UNDIVIDED_SCRIPT = (
        _LIMIT,
        "the steps within a script or a function of Redis, which ran as one point: {}",
    )
    PROMPT_MESSAGES = _LIMIT, "messages reached a blocking subscriber without delay: {}"
    EARLIER_RUN = _LIMIT, "a run relied on what an earlier run had set up in the server: {}"
    LIBRARY_STATE = (
        _DOUBT,
        "the variables of a library of Redis functions were reset for each call: {}",
    )  # Stored results and manifests may name it.
    SLOWED_POLLING = (
        _DOUBT,
        "a loop polls without sleeping, so its answers were slowed to let keys expire: {}",
    )
    BLOCKED_CALL = _DOUBT, "runs were given up in a call that did not return: {}"
    UNREAD_EXCEPTION = _DOUBT, "even without delays, {}"
    UNDELAYED_TEST = _DOUBT, "there was no time for a run with delays"
    FEWER_SCHEDULES = _DOUBT, "the time ran out after {} schedules"
    ONE_SCHEDULE = _DOUBT, "all runs had the same schedule, so no race was tested"
    UNSEEN_CHANGE = _DOUBT, "the teardown of the fixture {} does not see what the test has changed"
    STALE_SCHEDULE = _DOUBT, "{}"
    OTHER_MODULE = _DOUBT, "{}"
    HIDDEN_FILE = _DOUBT, "the code has used {}, which differs"
    EDITED_FILE = _DOUBT, "{} has changed since it was imported, so its earlier code was tested"
    OLDER_THREAD = (
        _DOUBT,
        "a thread that is older than this call raised {}, and may be the caller's or the code's",
    )
    UNUSED_RELEASE = _DOUBT, "{} was not used, since this process had imported that library"
    UNSHRUNK_FAILURE = _LIMIT, "there was no time to shrink the failure fully"

    # Of runs under faults
    UNSTRUCK_FAULT = _DOUBT, "faults that were never injected: {}"
    HARMLESS_FAULT = _DOUBT, "faults that hit no process, connection or message: {}"
    BYPASSED_LINK = _DOUBT, "{}"
    UNSTEERED_TRACE = _LIMIT, "{} did not steer the nodes"
    UNUSED_LINK = _DOUBT, "{}"
    DATAGRAM_FAULTS = _LIMIT, "faults of datagrams that were not tried: {}"
    UNMATCHED_PATTERN = _DOUBT, "{}"
    RARE_OPERATION = _DOUBT, "{}"
    HUNG_CLIENT = _DOUBT, "{}"
    SUSPECT_CLIENT = _DOUBT, "{}"
    UNJUDGED_RUN = _DOUBT, "{}"
    UNFINISHED_READS = _DOUBT, "{}"
    STRONGER_SERVICE = _DOUBT, "{}"
    UNSEEN_COMMIT = _DOUBT, "{}"
    NODE_EXIT = _DOUBT, "{}"

    # Of figures
    SIMULATED = _LIMIT, "simulated, because {}"
    UNCOMPILED = _LIMIT, "{}"
    NO_FIGURE = _LIMIT, "{}"
    FELT_BOUND = _DOUBT, "runs that first reach {} may count or not"
    GUESSED_BUDGET = _DOUBT, "{}"
    GUESSED_DAMAGE = (
        _DOUBT,
        "these faults can happen only so often, which is taken to be true of the system: {}",
    )
    UNCOUNTED_COPIES = _DOUBT, "{}"
    NO_DURATION = _LIMIT, "{}"
    IDLE_FAULT = _DOUBT, "{}"
    UNUSED_RATE = _DOUBT, "{}"

    # Of mutants, versions and exported modules
    UNDECIDED_CLAIM = _DOUBT, "it is open whether these claims can fail in each instance: {}"
    UNCHECKED_NEARBY = _LIMIT, "{}"
    PAST_ERROR = _LIMIT, "runs past an error: {}"
    UNDECIDED_MUTANT = _DOUBT, "{}"
    UNJUDGED_MUTANTS = _DOUBT, "{}"
    OPEN_CLAIM = _DOUBT, "claims that are undecided even without a mistake: {}"
    IDLE_CLAIM = _DOUBT, "claims that notice no mutant: {}"
    LIBRARY_COPY = _LIMIT, "mistakes in copies of library modules: {}"
    NO_MUTANT = _DOUBT, "no mutant was judged"
    UNCHECKED_PROMISE = _DOUBT, "earlier claims without a verdict: {}"
    UNJUDGED_VERSION = _DOUBT, "versions without a result: {}"
    ALTERNATING_VERSIONS = _DOUBT, "bad and good versions alternate"
    UNTRIED_VERSION = _LIMIT, "{} that bisection has skipped"
    UNEXPORTED_CLAIM = _DOUBT, "left out, as TLA+ cannot express it: {}"
    OTHER_FAIRNESS = _DOUBT, "some claims assume other fairness: {}"
    PARTIAL_FAIRNESS = _DOUBT, "{}"
    GUESSED_SIZES = _DOUBT, "{}"
    LARGE_NUMBER = _DOUBT, "{}"
    HIDDEN_FLAW = _DOUBT, "the exported bounds may hide the flaw"


INTERRUPTION = OmissionKind.STOPPED.of("interrupted")
