"""Reports a failure with TLC's words, trace and exit status.

The `P` of a `PROPERTY` that is written as `[]P` counts as an invariant, and gives 12. Any other
form gives 13, even `~<>Q`. For some mistakes, both tools fail, but with different statuses:

| mistake | TLC | Quorate |
| --- | --- | --- |
| an error in an operator that TLC has in Java, such as `Head(<<>>)` | mostly 255 | 14, 75 or 76 |
| an error in a temporal formula, in random runs or under `-continue` | mostly 255 | 14, 75 or 76 |
| an error in an invariant, in several successors of one state | 14, 75 or 255 | 76 |
| a step with both a violation and an error | 12 | 12 or 75 |
| a postcondition without a value | 10 | 255 |
| a postcondition that is constant and false | 255 | 10 |
| a `_POSSIBLE` for which random runs meet no witness | 10 | 255 |
| an invariant with a prime or a temporal operator | 76 | 151 |
| a claim that is the constant `FALSE` | 151 | 12 or 13 |
| a `PROPERTY` that is an action | 151 | 255 |
| wrong syntax or a repeated statement in the configuration | 255 | 151 |
| a mistake in `-inv` or `-postCondition` | 150 | 151 |
| a spec whose file is missing | 255 | 150 |

If a search could violate several claims, the first violation that it finds decides the status. TLC
finds that of an invariant before that of a temporal formula. `TLCSet("exit", TRUE)` may end our
search later than TLC's, so we may find a violation that TLC misses.

We also judge some specs on which TLC gives up, and may pass them. TLC's status is in brackets:

- a claim that is a tautology (77);
- a wrong name in a theorem or a proof (150);
- an unused constant that is replaced with an expression without a value (151);
- a constant postcondition (255);
- `[]P` as a conjunct of the specification (255). The states that break `P` are left out, with a
  warning. That is so even for `~<>Q`, which TLC accepts.
"""

from __future__ import annotations

from quorate.api.running.modules.report import FailureKind, ModuleFailure, ModuleRun

from .messages import Console, Message, Severity, module_of, place, state_text, step_text

OTHER_FAILURE = 255
_UNDEFINED_INVARIANT = 76
_OF_EVALUATION = FailureKind.ASSERTION, FailureKind.EVALUATION

STATUSES = {
    FailureKind.FALSE_ASSUMPTION: 10,
    FailureKind.UNDEFINED_ASSUMPTION: 10,
    FailureKind.POSTCONDITION: 10,
    FailureKind.DEADLOCK: 11,
    FailureKind.INVARIANT: 12,
    FailureKind.INITIAL_PROPERTY: 13,
    FailureKind.ACTION_PROPERTY: 13,
    FailureKind.TEMPORAL_PROPERTY: 13,
    FailureKind.ASSERTION: 14,
    FailureKind.EVALUATION: 75,
    FailureKind.MODULE: 150,
    FailureKind.CONFIGURATION: 151,
    FailureKind.UNSUPPORTED: OTHER_FAILURE,
}
_AT_START = {
    FailureKind.INVARIANT: (Message.INITIAL_INVARIANT, "Invariant"),
    FailureKind.INITIAL_PROPERTY: (Message.INITIAL_PROPERTY, "Property"),
}


def status_of(failure: ModuleFailure) -> int:
    """The exit status. For an error or a false assertion, it depends on what was evaluated."""
    if failure.is_at_start:
        return STATUSES[FailureKind.EVALUATION]
    return _UNDEFINED_INVARIANT if _is_within_invariant(failure) else STATUSES[failure.kind]


def _is_within_invariant(failure: ModuleFailure) -> bool:
    return failure.kind in _OF_EVALUATION and bool(failure.name) and not failure.is_at_start


def report_failure(
    console: Console, failure: ModuleFailure, *, only_changes: bool, names_start: bool
) -> None:
    """Write a failure and its trace. With `names_start`, that begins with the name of `Init`."""
    run = failure.run
    if run and len(run.states) == 1 and failure.kind in _AT_START:
        message, noun = _AT_START[failure.kind]
        text = f"{noun} {failure.name} is violated by the initial state:"
        console.error(f"{text}\n{state_text(run.states[0])}\n", message)
        return
    message, text = _headline(failure)
    if _is_within_invariant(failure):
        message = Message.INVARIANT_UNDEFINED
        text = f"Evaluating invariant {failure.name} failed.\n{text}"
    console.error(text, message)
    is_temporal = failure.kind is FailureKind.TEMPORAL_PROPERTY
    if is_temporal and not console.tool:  # Scripts for TLC 1.7 look for this line.
        console.error("Temporal properties were violated.\n")
    if run is None:
        return
    if is_temporal:
        text = "The following behavior constitutes a counter-example:\n"
        console.error(text, Message.COUNTEREXAMPLE)
    else:
        console.error("The behavior up to this point is:", Message.BEHAVIOUR)
    _write_run(console, run, only_changes=only_changes, names_start=names_start)


def _headline(failure: ModuleFailure) -> tuple[Message, str]:
    name = failure.name
    where = place(failure.span) if failure.span else ""
    match failure.kind:
        case FailureKind.INVARIANT:
            return Message.INVARIANT, f"Invariant {name} is violated."
        case FailureKind.ACTION_PROPERTY:
            return Message.ACTION_PROPERTY, f"Action property {name} is violated."
        case FailureKind.TEMPORAL_PROPERTY:
            return Message.TEMPORAL_PROPERTY, f"Temporal property {name} was violated."
        case FailureKind.DEADLOCK:
            return Message.DEADLOCK, "Deadlock reached."
        case FailureKind.POSTCONDITION:
            return Message.GENERAL, f"Postcondition {name} at {where} is false.\n{failure.message}"
        case FailureKind.FALSE_ASSUMPTION:
            return Message.ASSUMPTION_FALSE, f"Assumption {where} is false."
        case FailureKind.UNDEFINED_ASSUMPTION:
            text = f"Evaluating assumption {where} failed.\n{failure.message}"
            return Message.ASSUMPTION_UNDEFINED, text
        case FailureKind.ASSERTION:
            words = "The first argument of Assert evaluated to FALSE; the second argument was:"
            return Message.ASSERTION, f"{words}\n{_placed(failure)}"
        case FailureKind.UNSUPPORTED:
            return Message.GENERAL, f"Quorate cannot check this spec: {_placed(failure)}"
    return Message.GENERAL, _placed(failure)


def _placed(failure: ModuleFailure) -> str:
    """The message, and its place in the form that the editor makes a link of."""
    span = failure.span
    if span is None:
        return failure.message
    start = f"Line {span.line}, column {span.column}"
    end = f"line {span.end_line}, column {max(span.end_column - 1, 1)}"
    source = module_of(span) if span.file.endswith(".tla") else span.file
    return f"{failure.message}\n{start} to {end} in {source}"


def _write_run(console: Console, run: ModuleRun, *, only_changes: bool, names_start: bool) -> None:
    prefix = "" if console.tool else "State "
    before = None
    for number, (step, state) in enumerate(zip(run.steps, run.states, strict=True), 1):
        title = step_text(step) if number > 1 or names_start else "<Initial predicate>"
        text = f"{prefix}{number}: {title}\n{state_text(state, before)}\n"
        console.say(Message.STATE, text, Severity.STATE)
        before = state if only_changes else None
    if run.loop is None:
        return
    if run.closing is None:
        console.say(
            Message.STUTTERING, f"{prefix}{len(run.states) + 1}: Stuttering", Severity.STATE
        )
        return
    back = f"{run.loop + 1}: Back to state" if console.tool else f"Back to state {run.loop + 1}"
    console.say(Message.BACK_TO_STATE, f"{back}: {step_text(run.closing)}\n", Severity.STATE)
