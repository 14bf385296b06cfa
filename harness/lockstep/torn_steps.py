"""Holds crashes between two effects of a step against the spec, whose steps are atomic."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator

from quorate.language.ir.nodes import Kind
from quorate.language.roles.table import Role, SpecRoles
from quorate.language.semantics import Semantics
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trap
from quorate.support.omissions import Omission
from quorate.traces.differences import FieldDiff, parts_of, state_differences
from quorate.traces.formatting import record_fields, show
from quorate.traces.partial_states import Named

from ..adapter import TornStep
from ..in_flight import holds_message, without_one


def steps_from(state: State, semantics: Semantics) -> list[tuple[Label, State]]:
    """The steps out of a state that have a next state."""
    steps = semantics.successors(state)
    return [(step.label, step.target) for step in steps if not isinstance(step.target, Trap)]


def may_replace(other: Label, struck: Label) -> bool:
    """True if a step of the spec may explain what a crash has left of the `struck` step.

    The system may take any step by itself, but a request happens only if a client has made it.
    """
    is_same = (other.action, other.parameters) == (struck.action, struck.parameters)
    return is_same or other.kind is not Kind.REQUEST


def states_after_crash(
    state: State, semantics: Semantics, struck: Label | None = None
) -> Iterator[State]:
    """The states after at most one step and a crash, with and without a restart."""
    return ends_after_crash(state, lambda state, _: steps_from(state, semantics), struck)


def ends_after_crash(
    state: State,
    steps: Callable[[State, Kind | None], Iterable[tuple[Label, State]]],
    struck: Label | None,
) -> Iterator[State]:
    """The same, given the `steps` out of a state. It may leave out those of other kinds."""

    def ends(state: State, kind: Kind) -> Iterator[State]:
        return (to for label, to in steps(state, kind) if label.kind is kind)

    first = (to for label, to in steps(state, None) if struck is None or may_replace(label, struck))
    for near in dict.fromkeys((state, *first)):
        for down in ends(near, Kind.CRASH):
            yield down
            yield from ends(down, Kind.RESTART)


def is_covered(crash: TornStep, states: Iterable[Named]) -> bool:
    """True if the crash is like one before or after the step, or leads to one of these states.

    Only the variables that depend on the moment of the crash are compared, and the messages sent.
    """
    if crash.shown in crash.after or (not crash.sent and crash.shown in crash.before):
        return True
    whole = (*crash.before, *crash.after)
    torn = {n: v for n, v in crash.shown.items() if any(state.get(n) != v for state in whole)}
    return any(
        not state_differences(state, torn)
        and all(holds_message(state, message) for message in crash.sent)
        for state in states
    )


def described(crash: TornStep) -> tuple[str, tuple[FieldDiff, ...]]:
    """A crash that the spec lacks, in words, and how it differs from one after the step."""
    done = f"sent {', '.join(map(show, crash.sent))}" if crash.sent else "written part of the step"
    reason = (
        f"{crash.site} can crash when it has {done}, and before it writes {crash.unwritten}; "
        "no crash of the spec leaves that state"
    )
    return reason, state_differences(crash.after[-1], crash.shown)


def only_discards(
    label: Label, before: Named, shown: Named, claimed: Collection[str], roles: SpecRoles
) -> bool:
    """True if code has refused a delivery by taking its message out of the network.

    That is no refusal if the network is among the `claimed` variables.
    """
    changed = [name for name in shown if state_differences(before, {name: shown[name]})]
    if len(changed) != 1 or changed[0] in claimed:
        return False
    network = before[changed[0]]
    arguments = [value for _, value in label.parameters]
    messages = [value for value in arguments if holds_message(network, value)]
    is_network = roles.plays(Role.NETWORK, changed[0])
    if not messages and is_network:
        messages = [part for part in parts_of(network) if _names_any(part, arguments)]
    is_delivery = label.kind is Kind.DELIVER or is_network
    rests = (rest for message in messages for rest in without_one(network, message))
    left = {changed[0]: shown[changed[0]]}
    return is_delivery and any(not state_differences({changed[0]: x}, left) for x in rests)


def discard_doubts(label: Label, before: Named, shown: Named, roles: SpecRoles) -> list[Omission]:
    """The doubt about code that `only_discards`, if that rests on the name of the variable."""
    if only_discards(label, before, shown, (), roles.with_declared(Role.NETWORK, ())):
        return []
    changed = (name for name in shown if state_differences(before, {name: shown[name]}))
    effect = f"the code takes an element out of it in {label.action}, which counts as a refusal"
    guessed = roles.guesses(Role.NETWORK, changed)
    return [roles.doubt(Role.NETWORK, name, effect, before) for name in guessed]


def _names_any(message: Value, arguments: list[Value]) -> bool:
    """True for a record that has one of a step's arguments in a field."""
    return any(value in arguments for _, value in record_fields(message))
