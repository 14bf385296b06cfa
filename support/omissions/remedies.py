"""What a user can do about each kind of omission."""

_EXPLORE = "let `quorate check --engine explore` run to its end"
_LONGER = "raise `code_time` in [tool.quorate], or run `quorate conform` with a higher --time-limit"
_SCHEDULE = "use `Control.SCHEDULED` for code in Python, or run a separate program as free nodes"
_COPIED = "declare them as Set, Seq or Map"
_DECLARE = "declare the hosts in the adapter, with `Host`"
_PROJECT = "return them from `project`"
_FAKE = "put a fake in the place of what the code waits for, or test it with `quorate stress`"

REMEDIES = {
    # Of any check
    "STOPPED": "raise the limit, or run it to its end",
    "SAMPLE": "run longer, or with other seeds",
    "OUT_OF_SCOPE": "use a command or an engine that checks it",
    "BOUND": "raise the bound",
    # Of a spec
    "UNASKED_PROPERTY": "name them with --property",
    "BASE_PROPERTY": "check the base spec",
    "DEADLOCK": "add --property deadlock",
    "LIVENESS": "add a claim of progress",
    "CONSTRAINT": "widen the constraint",
    "OTHER_PARAMETERS": "choose others with --set",
    "FLAW": "switch one on with --flaw",
    "HARMLESS_FLAW": "raise the bounds until the flaw shows",
    "SHARED_NODE_CLASS": "give each set of nodes a class of its own",
    "KEPT_VOLATILE": "reset it in the crash or the recovery",
    "OTHER_COUNTS": "record the counts of this search in the manifest",
    "NOT_COMPILED": "rewrite what is not compiled",
    "LATE_GUARD": "begin the step with that guard",
    "TRUSTED_SYMMETRY": "use --no-symmetry",
    "TRUSTED_VIEW": "use --no-view",
    "UNUSED_ALIAS": "leave it out",
    "UNUSED_PERIODIC": "use --time-limit",
    "UNUSED_EXIT": "use --time-limit",
    "FAILED_AFTER_EXIT": "remove the exit",
    "READ_INPUT": "check again with other files or variables",
    "ALTERED_INPUT": "change the file, if the spec reads that part of it",
    "EXCLUDED_STATES": "let Next exclude them",
    "SEARCH_ORDER": "check the module with TLC too",
    "ONE_DRAW": "choose another with --seed",
    "FIRST_LEVEL": "use --no-view",
    "IGNORED_ALGORITHM": "mark its translation",
    "UNNAMED_FAIRNESS": "write `fair` or `PlusCal options (wf)`, or use `quorate translate`",
    "UNCHECKED_FORMULA": "write them in a supported form",
    "UNASSUMED_FORMULA": "check a smaller instance, or write them into the next-state relation",
    "NO_BEHAVIOUR": "weaken the conjuncts that contradict each other",
    "MODULE_WARNING": "correct the module or its configuration",
    "STALE_TRANSLATION": "renew the translation with `quorate translate`",
    "UNSEEN_ACTION": "use --no-partial-order",
    "UNTAKEN_ACTION": "look at the guards, or raise a bound",
    "POOR_SAMPLE": "take more runs, or longer ones",
    "NO_CLAIM": "add a claim, or ask for one by its name",
    "NO_STEP": "add an action that changes a variable, or correct one that should",
    "NO_INSTANCE": "add an instance to the manifest",
    "EMPTY_CLAIM": "look at its premise, or raise a bound",
    "UNKNOWN_FAIR_RUN": _EXPLORE,
    "UNJUDGED_PROPERTY": _EXPLORE,
    "UNTRIED_VALUE": "give the parameter a finite type",
    "UNTRIED_ORDER": "sort the set before the loop",
    "NO_SOURCE": "define the spec in a file or a notebook",
    "VALUE_IDENTITY": "write `==`, or give the values a number that tells them apart",
    "UNPROVED_SAFETY": "add an invariant that excludes it",
    "SHARED_OBJECT": (f"{_COPIED}, or run with QUORATE_CONFIRM=all"),
    "SHARED_IN_OTHER_SIZES": _COPIED,
    "UNSAFE_STORE": "make that change, or run with QUORATE_CONFIRM=all",
    "UNCONFIRMED": "run `quorate check` with --engine python",
    # Of code that is compared with a spec
    "FORBIDDEN_STEP": "add --beyond",
    "MISSING_GUARD": (
        "add the guard to the code or, if it is an assumption about the world, to `trusted`"
    ),
    "UNTESTED_GUARD": (
        "show more in `project`, raise `StepRefused`, or set `trusted` or `message_variables`"
    ),
    "ASSUMED_GUARD": "take them out of `trusted`",
    "UNUSED_ASSUMPTION": "correct these entries, or remove them",
    "NETWORK_GUARD": "let the spec keep what a node has received",
    "DOWNTIME_GUARD": "add --beyond",
    "IGNORED_GUARD": "add them to the code, and test it with --beyond",
    "OTHER_GUARDS": "add --beyond",
    "EFFECTS": "give the session a method `effects`",
    "NO_OVERLAP": _SCHEDULE,
    "FIXED_SLEEPS": "sleep for random times",
    "NO_CRASH": "add an instance whose bounds allow a crash",
    "REPLAYED_CRASH": "run `quorate conform`",
    "OTHER_MOMENTS": "let a fake store await in each write",
    "UNSENT_MESSAGE": "add an instance with `lossy = true`",
    "GUESSED_NETWORK": "set `message_variables`, or mark the deliveries",
    "UNSCHEDULED": _SCHEDULE,
    "SAME_NODE_OVERLAP": "set `concurrent = True` in the adapter",
    "UNGUARDED_OVERLAP": (
        "where a `require` of the action is false, let the code change nothing or the adapter raise"
        " `StepRefused`; if callers never try that, list the action in the adapter's `trusted`"
    ),
    "SEQUENTIAL_FAILURE": "do not let the adapter rely on the spec's states that `apply` is given",
    "EARLY_STEP": "refuse such steps in the code or, if nothing listens yet, in the adapter",
    "UNJUDGED_OVERLAP": "raise the bound",
    "CUT_SHORT": _LONGER,
    "UNTESTED_WORK": _LONGER,
    "UNTESTED_CODE": "add an instance to the manifest",
    "UNSELECTED_STAGE": "name them with --stages",
    "UNDRIVEN_INSTANCE": "name one with --instance",
    "UNSTARTED_INSTANCE": "adapt the code to it",
    "UNCALLED_FUNCTION": "give the spec steps that call them",
    "UNJUDGED_FAULT": (
        "let the adapter cope with a step that stops halfway, or try real crashes with `stress`"
    ),
    "UNJUDGED_LOST_ANSWER": (
        "give `project` a connection of its own, or set `lost_answers = False` in the adapter"
    ),
    "REPEATED_STEP": "mark the action as a `@request` if one call must take effect only once",
    "UNTRUE_ANSWER": (
        "retry, or answer with a result that means only that the client should try again"
    ),
    "GIVEN_WAY": "wait or retry in the code if they do not",
    "LONG_PAUSE": "let the lease lapse in a step of the spec, or use `quorate interleave`",
    "ABANDONED_STEP": "give the spec a crash, which is tried at the same commits",
    "ADAPTERS_COMMIT": "move these statements out of the adapter if they belong to the code",
    "NO_LOST_ANSWER": "turn that fault on",
    "UNSTRUCK_STEP": "if that node takes the step, let the adapter call the node's object",
    "HALF_STEP": "make the writes atomic, or give the spec an action for that half",
    "EXCUSED_WRITE": (
        "make the writes atomic, or record the variable in a plain method of the session"
    ),
    "UNSPLIT_CALL": (f"if the function runs on the node, {_DECLARE}"),
    "UNHEARD_REPLY": _DECLARE,
    "UNSPLIT_WAIT": (
        f"{_DECLARE}, and set `threaded = True` if the writes are in a job of a thread pool"
    ),
    "UNSEEN_WRITE": (
        "write with `open`, `os` or a statement of `sqlite3`, in a folder that the run makes"
    ),
    "UNSYNCED_COMMIT": (
        "use `synchronous = FULL` with a journal on disk, or else `kill=` or `power_loss = False`"
    ),
    "NO_ZEROS": "turn that fault on",
    "INFERRED_NODE": _DECLARE,
    "UNOWNED_STEP": (f"{_DECLARE}, also for a process that never crashes"),
    "SKIPPED_POINT": _DECLARE,
    "TOO_MANY_POINTS": "use a smaller instance, or split the step",
    "HOSTLESS_WORK": "call and start that code inside `with Host(name):`, even if it never crashes",
    "UNCRASHED_HOST": (
        "call `Host(name).crash()` in that step, and use the same name in `with Host(name):`"
    ),
    "UNINTERRUPTED": (
        "set `threaded = True` in the adapter if the code blocks, or let fake stores await"
    ),
    "BLOCKING_REQUEST": (
        "set `threaded = True` in the adapter, and call the code from an `apply` without `async`"
    ),
    "UNRUN_STAGE": _SCHEDULE,
    "OPEN_TRANSACTION": "commit before the step ends",
    "UNPLACED_CRASH": _DECLARE,
    "UNDRIVEN_ACTION": "enable them in the instance",
    "UNDECIDED_STEP": (
        "let the adapter control that step, or put a fake in the place of what it waits for"
    ),
    "UNREFUSED_ACTION": "use an instance that forbids them",
    "PARTIAL_REFUSAL": "refuse before any change",
    "HIDDEN_STATE": (f"if the code has them, {_PROJECT}"),
    "HIDDEN_INPUT": "show it in `project`",
    "NOTHING_REPLAYED": "replay a trace that has steps",
    "UNREACHED_FLAW": "run `quorate conform`",
    "REPEATED_MISTAKE": (
        "repair the code; if its callers never take that step, list it in the adapter's `trusted`"
    ),
    "UNCLEARED_TRACE": "replay the trace, and repair the code or its adapter",
    "UNUSABLE_TRACE": "run `quorate replay` on them for the reason",
    "WRONG_RESULT": (
        "repair the code; if `apply` returns that by accident, return the real result or `IGNORE`"
    ),
    "UNCOMPARED_RESULT": "return the code's result from `apply`, or `IGNORE` if the code has none",
    "HIDDEN_PROGRESS": _PROJECT,
    "UNCOMPARED_EFFECT": "map them in the adapter",
    "PENDING_WORK": "if it is part of the step, let the code finish it before it answers",
    "STORED_EXCEPTION": (
        "catch it in the task or job, or ask for the result, at the latest in an adapter's `close`"
    ),
    "GUESSED_ROLE": "declare the role",
    "EARLY_ANSWER": "add crashes and overlaps to --stages",
    # Of runs in larger instances
    "NO_LARGER_INSTANCE": "make a size a parameter of the spec",
    "NO_GROWTH": "list a constant under `grow`",
    "NO_CRASH_KIND": 'give an action the kind "crash" under [kinds]',
    "FIXED_SIZE": "let the adapter pass this parameter on to the code",
    "ONE_KEY": "give the adapter `shared_steps`, and its session a method `select_key`",
    "DROPPED_KEY_RUNS": "raise the spec's bounds, or return more variables from `project`",
    "UNSHARED_STEP": "if such a step leaves that key alone, say so with `if` instead of `require`",
    "FULL": (
        "if that is intended, give the spec this capacity, or exclude that size with an assumption"
    ),
    "NO_LOSS": "let `apply` drop the message in that step, and let `project` show the network",
    "TOO_LARGE": "declare tighter sizes",
    "UNDECIDED_RUN": "let the adapter control that step",
    "LARGER_SPEC_FAILS": "repair the spec, or exclude that size with an assumption",
    # Of logs and histories
    "UNUSED_ORDER": "choose one with --order",
    "UNLOGGED_STATE": "log them with the events",
    "UNVERIFIED_ADDITION": 'log it with "includes"',
    "AMBIGUOUS_VALUE": "write it in a form with one reading: by its exact name, or with a tag",
    "CUT_LOG": "use the whole logs",
    "LONG_LOG": "raise --max-memory, or shorten the run",
    "CUT_LINE": "complete that line, or remove it",
    "GUESSED_ORDER": "choose --order time or --order lines",
    "UNREAD_ARGUMENT": (
        "leave it out, or use a spec that reads it; a value that names an object belongs in `key`"
    ),
    "UNCOMPARED_ANSWER": "record null, or true or false, or use a spec that returns it",
    "MIXED_TYPES": "record them in one type",
    "MIXED_TIMES": "write all times alike",
    "SHARED_PROCESS": (
        "if it is not, rename it; with --field ignore=process, each file is one process"
    ),
    "NO_WRITE_READ": "let the clients read the values that they write",
    "UNSEEN_VERSIONS": (
        "append to lists and read them at the end, or read each register before writing it"
    ),
    "UNREAD_FIELD": "give each a role, as in --field key=NAME, or write --field ignore=NAME",
    "NO_TIME": "add the time, or use --order lines",
    "EQUAL_TIMES": "choose --order time or, if the lines are in the true order, --order lines",
    "OWN_ORDER": "record finer times, or give the search more with --time-limit",
    "SEPARATE_FILES": "if they are parts of one history, add --one-run",
    "NO_ANSWER": "record the answers too",
    "NO_VALUES": "record them, or name their field with --field value=NAME",
    "NO_EFFECT_SEEN": "let the clients read the values that they write",
    # Of free nodes
    "UNREPORTED_VARIABLE": "report these variables, or use `skip`",
    "UNDEFINED_CLAIM": "look at what the nodes report",
    "UNREACHED_WITNESS": "raise --runs, or list them in the nodes' option `skip`",
    "CONSTANT_VARIABLE": "report the nodes' real values",
    "UNJUDGED_ANSWERS": "answer the requests, or leave out the option `answers`",
    "NO_PROGRESS_RULE": "add a rule with @recovers, or for a TLA+ module the option `recovers`",
    "UNDECIDED_PROGRESS": "look for a flood of messages, or set the option `timeout`",
    "UNMADE_REQUEST": "give their parameters finite types",
    "OWN_RANDOMNESS": "use only the seed and the clock that a node is given",
    "UNTRIED_TRACE": "replay them on an adapter",
    "SKIPPED_CLAIM": "take them out of that option",
    "OPTIONAL_CLAIM": "report these variables in full",
    "VACUOUS_CLAIM": "check the spec's parameters",
    "UNREACHED_SCENARIO": "raise --runs, or list them in the nodes' option `skip`",
    "NO_COMPACTION": "lower the code's threshold for snapshots",
    "DESIGN_CLAIM": "check them on the spec",
    "UNCHECKED_ANSWERS": "set the nodes' option `answers`",
    "FORBIDDEN_REQUEST": "set the spec's parameters so that it permits them",
    "SPARED_HOST": "set the nodes' option `restarts`",
    "NO_POWER_LOSS": "set `power_loss`",
    "BUSY_NODE": "report its durable variables as `NotDurable`",
    "NODE_RACES": "hand work over, or use `quorate interleave`",
    "ASSUMED_GUARANTEE": "change the nodes' options",
    "UNUSED_GUIDE": "raise the limits, or leave the cluster's size open",
    # Of schedules
    "UNREPEATED_FAILURE": "make the program independent of everything outside its process",
    "UNSTARTED_TASK": "name one that runs as a task or thread, or is not nested",
    "TIMED_OUT_RUNS": "set --max-delay, or max_delay=, to what the code must survive",
    "CUT_RUNS": "shorten the program, or raise a --time-limit that is below 20",
    "ESCAPED_RUNS": "replace that part with one that the loop can schedule",
    "CANCELLED_RUNS": "catch the cancellation there, or cancel another task with cancel=FUNCTION",
    "DISCONNECTED_RUNS": "catch that error in the test, and then check the state",
    "SPARED_SETUP": "name the code to strike, as in lost-answer=FUNCTION",
    "UNCUT_SERVER": "add the faults reset and lost-answer, which break them",
    "OWN_THREAD": "set `threaded = True` in the adapter",
    "THREAD_SWITCHES": "add --lines or --library, or use another tool for data races",
    "BRIEF_MAIN_DELAY": "move the work that may be late into a thread of its own",
    "UNFINISHED_THREAD": "join them, or shut their pool down, before it returns",
    "UNUSED_LIBRARY": "name a library that the threads use",
    "UNFOLLOWED_WRITE": (
        "write with `open` or `os`, in a folder that the run makes and the restart reads"
    ),
    "REFUSED_CONNECTION": "start that server within the program",
    "UNREACHED_SERVER": (
        "for PostgreSQL or Redis, take the address from `postgres_url` or `redis_url`; start"
        " any other server or a fake within the program, or use `Control.IN_PROCESS`"
    ),
    "OUTSIDE_SERVER": (
        "only the usual drivers of PostgreSQL and Redis are scheduled; put a fake in the"
        " place of this client, or test it with `quorate stress`"
    ),
    "UNCONTROLLED_SERVER": "compute such a value in the program, and pass it to the server",
    "WRITTEN_OUTSIDE_RUNS": (
        "if runs need it, write it in the schema, in `start`, or in a fixture of the function"
    ),
    "OLDER_CONNECTION": "open that connection in the test, or in the adapter's `start`",
    "KEPT_SCHEMA": "let Quorate create the database, with `postgres_url(schema=...)`",
    "DATED_ROWS": "insert these rows at the start of each run, or give them fixed dates",
    "KEPT_DATABASE": "let Quorate create and reset the database, with `postgres_url(schema=...)`",
    "SERVER_TIMING": (
        "let postgres_url() start the server, and keep timeouts and sleeps out of its functions"
    ),
    "REAL_DATE": "pass the date to the statement, and let the adapter or the test choose it",
    "UNDIVIDED_REQUEST": "send its statements one by one, or test it with `quorate stress`",
    "UNDIVIDED_TRANSACTION": "send the COMMIT as a request of its own, or leave it to autocommit",
    "SERVER_VALUE": "keep them out of the state that is compared",
    "SERVER_ORDER": "sort the reply if its order matters",
    "UNREPEATED_SCAN": "collect the elements in a set if repeats matter",
    "UNDIVIDED_SCRIPT": "send its commands one by one if others may come between them",
    "PROMPT_MESSAGES": "only those to an async client are delayed",
    "EARLIER_RUN": "set it up in each run, or before the runs",
    "LIBRARY_STATE": "keep state in keys, and declare constant tables within the functions",
    "SLOWED_POLLING": "sleep between the attempts",
    "BLOCKED_CALL": _FAKE,
    "UNREAD_EXCEPTION": "await that task, or read its exception",
    "UNDELAYED_TEST": "raise the time limit",
    "FEWER_SCHEDULES": "raise the time limit",
    "ONE_SCHEDULE": "let the test run several tasks or threads at once, or inject a fault",
    "UNSEEN_CHANGE": 'give the fixture scope="function"',
    "STALE_SCHEDULE": "search again, without the saved schedule",
    "OTHER_MODULE": "give modules different names, or run this in a new process",
    "HIDDEN_FILE": "remove the other copy, or install the project with `pip install -e`",
    "EDITED_FILE": "reload the module, or give the code's name in place of the object",
    "OLDER_THREAD": (
        "give the code's name in place of the object, so that it runs in a process of its own"
    ),
    "UNUSED_RELEASE": "install that release beside Quorate, and leave out --with",
    "UNSHRUNK_FAILURE": "raise --time-limit",
    # Of runs under faults
    "UNSTRUCK_FAULT": "run longer, or leave them out",
    "HARMLESS_FAULT": "run longer, or leave them out",
    "BYPASSED_LINK": "give nodes their peers' ports by placeholders, such as {n1.peer}",
    "UNSTEERED_TRACE": "run longer, or with other seeds",
    "UNUSED_LINK": "if these nodes never talk, leave the faults of links out",
    "DATAGRAM_FAULTS": "name them in --faults",
    "UNMATCHED_PATTERN": "write it relative to the node's folder",
    "RARE_OPERATION": "read the errors, and try --faults none or a longer run",
    "HUNG_CLIENT": "let the client give a call up after `node.timeout`",
    "SUSPECT_CLIENT": "check that the client returns the system's answer",
    "UNJUDGED_RUN": "raise the limits, or run `histories` or `validate` on its files",
    "UNFINISHED_READS": "raise --time-limit, or --set patience",
    "STRONGER_SERVICE": "write each key once, or try the node in Maelstrom too",
    "UNSEEN_COMMIT": (
        "either they are lost or the reads are stale: try --isolation strict-serializable"
    ),
    "NODE_EXIT": "read the node's log",
    # Of figures
    "SIMULATED": "raise --max-states, or take a smaller instance",
    "UNCOMPILED": "rewrite what is not compiled",
    "NO_FIGURE": "change the rates, the bounds or the question",
    "FELT_BOUND": "raise the bound",
    "GUESSED_BUDGET": "if it is a bound of the model, write it with `within`",
    "GUESSED_DAMAGE": "write a budget with `within`, or list the fault under [bounds] permanent",
    "UNCOUNTED_COPIES": "take a message out of a Bag, or give a method as the rate",
    "NO_DURATION": "give the instant step a duration",
    "IDLE_FAULT": 'switch it on, or give it the rate "never"',
    "UNUSED_RATE": "correct the entry, or delete it",
    # Of mutants, versions and exported modules
    "UNDECIDED_CLAIM": "run `quorate review` on one --instance, or with a higher --time-limit",
    "UNCHECKED_NEARBY": "run `quorate check` with these values, or give the review more time",
    "PAST_ERROR": "run `quorate check` with these values",
    "UNDECIDED_MUTANT": "mutate a smaller instance",
    "UNJUDGED_MUTANTS": "mutate a smaller instance, or for longer",
    "OPEN_CLAIM": "see why with `quorate check`",
    "IDLE_CLAIM": "see if the claim says what you mean, or mutate a larger instance",
    "LIBRARY_COPY": "if the module is your own, give it another name",
    "NO_MUTANT": "mutate the model that defines the actions",
    "UNCHECKED_PROMISE": "compare their old and their new text yourself",
    "UNJUDGED_VERSION": "make the adapter work with them",
    "ALTERNATING_VERSIONS": "search with --good and --bad",
    "UNTRIED_VERSION": "replay the trace on each",
    "UNEXPORTED_CLAIM": "check it with `quorate check`",
    "OTHER_FAIRNESS": "run TLC with each as -config",
    "PARTIAL_FAIRNESS": "export a smaller instance",
    "GUESSED_SIZES": "if TLC reports that TypeOK fails, declare larger ones",
    "LARGE_NUMBER": "use a smaller number or, for `&`, `|` and `^`, declare bounds with `between`",
    "HIDDEN_FLAW": "export the instance that shows the flaw, with --instance",
}
