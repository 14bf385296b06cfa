r"""Finds the actions that wait for messages, so that none is delivered before it is sent.

What is known of an action decides about its guards. If it only waits for one message, they describe
the world. If it may do more than that, or the variable may be no network, they are in doubt.

For example, take `Purge(m) == m \in msgs /\ ...`. If `Purge` is a delivery, `msgs` is derived to be
a network, since it alone holds the argument. Without that kind, only the name says so: the guard is
still not tested, but the result names the guess.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from quorate.checkers.specs.explorer.queries.graph import StateGraph
from quorate.harness.assumptions import Assumptions
from quorate.harness.false_guards import GuardTrials
from quorate.harness.in_flight import holds_message, messages_in, taken_out
from quorate.language.base.kinds import Kind
from quorate.language.guards import Guard
from quorate.language.instance import Instance
from quorate.language.roles.table import Guess, Role
from quorate.language.roles.words import POSSIBLE_NETWORK
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label
from quorate.support.omissions import Omission
from quorate.traces.participants.nodes import names_in_use

from .messages import is_compound, looks_like_message, named_message, routing_guesses
from .needs import StepNeeds, some
from .sample import SampledStep

_UNTESTED = "the guards that wait for such a message were not tested"
_EXCUSED = "a crash may lose what a step adds to it"
_ALIKE = 8  # other messages that are tried in place of a step's own


@dataclass(frozen=True)
class Receipt:
    """The `variables` in which an action waits for messages, and the `guards` that were seen to.

    The `holders` are those that hold its argument, each with its position. They are `carriers` if
    they are known to be a network. It `consumes` if it takes messages out. A `doubt` says why its
    waiting guards may be up to the code all the same, as when they have `refused` some steps for
    the content of a message. All this would be different without the `guesses`.
    """

    variables: frozenset[str] = frozenset()
    guards: frozenset[Guard] = frozenset()
    holders: tuple[tuple[str, int], ...] = ()
    carriers: frozenset[int] = frozenset()
    consumes: bool = False
    refused: tuple[Label, ...] = ()
    doubt: str = ""
    guesses: tuple[Guess, ...] = ()


@dataclass(frozen=True)
class Network:
    """The `variables` that are known to hold messages, and the actions that wait for some."""

    variables: frozenset[str]
    receipts: Mapping[str, Receipt]
    trials: GuardTrials
    doubt: Callable[[Guess, str], Omission]

    @classmethod
    def of(
        cls, graph: StateGraph, sample: Sequence[list[SampledStep]], assumptions: Assumptions
    ) -> Network:
        """Learn from the steps of each action, and from the variables that the adapter names."""
        start = graph.state(int(graph.initial[0]))
        finder = _ReceiptFinder(graph.instance, start, sample, assumptions)
        receipts = {action: finder.receipt(action) for action in finder.awaited}
        return cls(finder.known, receipts, finder.trials, finder.doubt)

    def doubts(self, untested: Iterable[Guard]) -> list[Omission]:
        """A doubt for each guess that has kept one of some guards from being tested."""
        guesses = {
            guess
            for guard in untested
            for guess in self.receipt(guard.action).guesses
            if guard.reads & self.receipt(guard.action).variables
        }
        return [self.doubt(guess, _UNTESTED) for guess in sorted(guesses, key=repr)]

    def receipt(self, action: str) -> Receipt:
        """The receipt of an action, which is empty if it waits for no message."""
        return self.receipts.get(action) or Receipt()

    def received(self, label: Label, taken: Iterable[Value]) -> frozenset[Value]:
        """The messages of a step: its argument, or else those `taken` out of the network."""
        return frozenset([named_message(label)] if self.receipt(label.action).carriers else taken)

    def lacks_message(self, label: Label, state: State) -> bool:
        """True for the delivery of a message that is not on its way."""
        carriers = self.receipt(label.action).carriers
        return not all(named_message(label) in messages_in(state[at]) for at in carriers)

    def waits(self, guard: Guard, state: State, label: Label) -> bool:
        """True if a guard of a step waits for a message."""
        receipt = self.receipt(label.action)
        if guard in receipt.guards or self.trials.waits(guard, state, label, receipt.variables):
            return True
        read = (state[at] for name, at in receipt.holders if name in guard.reads)
        return any(named_message(label) not in messages_in(value) for value in read)


def lossy_variables(
    instance: Instance, start: State, sample: Sequence[list[SampledStep]], assumptions: Assumptions
) -> dict[str, Omission | None]:
    """The variables from which a message may be missing after a crash, as it was not sent yet.

    Each has its doubt, if it is only guessed to be a network.
    """
    finder = _ReceiptFinder(instance, start, sample, assumptions)
    return {
        name: finder.doubt(Guess(Role.NETWORK, name), _EXCUSED) if name in finder.guessed else None
        for name in finder.lossy()
    }


class _ReceiptFinder:
    """Finds the variables that are `known` to hold messages, and those `awaited` by each action."""

    def __init__(
        self,
        instance: Instance,
        start: State,
        sample: Sequence[list[SampledStep]],
        assumptions: Assumptions,
    ) -> None:
        ir = instance.ir
        seen = [start, *(step.after for steps in sample for step in steps)]
        self.trials = GuardTrials(instance, seen)
        self._names = [variable.name for variable in ir.variables]
        self._steps = {steps[0].label.action: steps for steps in sample}
        self._needs = StepNeeds(instance, start, self.trials.empty)
        self._instance = instance
        self._roles = roles = assumptions.roles_in(instance)
        self._named = frozenset(roles.names(Role.NETWORK, self._names))
        self._is_declared = Role.NETWORK in roles.declared
        self._has_deliveries = any(action.kind is Kind.DELIVER for action in ir.actions)
        self._certain = self._sources(self._named)
        self.known = frozenset[str]().union(*self._certain.values())
        self._sure = self._named.difference(roles.guesses(Role.NETWORK, self._names))
        self._derived = self._certain if self._sure == self._named else self._sources(self._sure)
        self.guessed = self.known.difference(self._sure, *self._derived.values())
        found = {x: own or self._guessed(self._steps[x]) for x, own in self._certain.items()}
        self.awaited = {action: variables for action, variables in found.items() if variables}

    def doubt(self, guess: Guess, effect: str) -> Omission:
        """The doubt about a guess, whose line to paste keeps the other networks."""
        roles = self._roles.with_derived(Role.NETWORK, self.known)
        fields = () if guess.role is Role.NETWORK else names_in_use(self._instance, guess.role)
        return roles.doubt(*guess, effect, fields)

    def lossy(self) -> frozenset[str]:
        """The variables that deliveries draw on, and other networks whose elements are messages."""
        if self._is_declared:
            return self._named
        found = set(filter(self._has_messages, self.known))
        for action, awaited in self.awaited.items():
            if self._steps[action][0].label.kind is Kind.DELIVER:
                found |= self._certain[action] or {x for x in awaited if self._is_in(action, x)}
        return frozenset(found)

    def _is_in(self, action: str, name: str) -> bool:
        """True if an action's argument is always in a variable, as a message or as a channel."""
        at = self._names.index(name)
        pairs = ((step.before[at], named_message(step.label)) for step in self._steps[action])
        return all(x is not None and holds_message(value, x) for value, x in pairs)

    def receipt(self, action: str) -> Receipt:
        """The receipt of an action that waits."""
        steps = self._steps[action]
        awaited = self.awaited[action]
        emptied = ((self.trials.emptied(step.before, awaited), step.label) for step in some(steps))
        false = (guard for trial in emptied for guard in self.trials.false(*trial) or ())
        guards = frozenset(guard for guard in false if guard.reads & awaited)
        refusals = list(self._refused(action, guards)) if self._certain[action] else []
        refused = tuple(dict.fromkeys(label for label, routing in refusals if not routing))
        guesses = [Guess(Role.NETWORK, name) for name in self._only_named(action)]
        if not refused:
            guesses += (routing[0] for _, routing in refusals)
        return Receipt(
            variables=awaited,
            guards=guards,
            holders=tuple((x, self._names.index(x)) for x in awaited & self._holding(steps)),
            carriers=frozenset(map(self._names.index, self._carriers(action))),
            consumes=any(self._taken(step, awaited) for step in steps),
            refused=refused,
            doubt=self._doubt(action, guards, refused),
            guesses=tuple(dict.fromkeys(guesses)),
        )

    def _doubt(self, action: str, guards: frozenset[Guard], refused: Sequence[Label]) -> str:
        names = ", ".join(sorted(self.awaited[action]))
        if not self._certain[action]:
            return f"it may wait for a message in {names}"
        if [] in self._sufficient[action] or self._minds_others(action, guards):
            return f"it counts the messages in {names}"
        if refused:
            return f"it picks among the messages in {names} by their content"
        return ""

    def _carriers(self, action: str) -> frozenset[str]:
        return self._certain[action] & self._holding(self._steps[action])

    # -- the variables -----------------------------------------------------------------------------

    def _only_named(self, action: str) -> frozenset[str]:
        """The variables in which an action would not be taken to wait, but for some name."""
        steps = self._steps[action]
        if self._certain[action]:
            return self._certain[action] - self._derived[action] - self._sure
        if steps[0].label.kind is Kind.DELIVER:
            return frozenset()
        sure = self._sure | (self.known - self.guessed)
        holding = self._holding(steps) if steps[0].label.kind is Kind.INTERNAL else frozenset()
        return self.awaited[action] - sure - holding

    def _sources(self, networks: frozenset[str]) -> dict[str, frozenset[str]]:
        return {action: self._source(steps, networks) for action, steps in self._steps.items()}

    def _source(self, steps: list[SampledStep], networks: frozenset[str]) -> frozenset[str]:
        """The variables from which an action is known to take its messages."""
        kind = steps[0].label.kind
        named = self._needs.variables(steps, networks)
        if self._is_declared:
            return named
        holding = self._holding(steps)
        if kind is Kind.INTERNAL and not self._has_deliveries:
            return frozenset(x for x in named if x in holding or self._has_messages(x))
        if kind is not Kind.DELIVER:
            return frozenset()
        has_message = is_compound(named_message(steps[0].label))
        carrying = self._needs.variables(steps, holding) if has_message else frozenset()
        found = named or carrying
        is_ambiguous = bool(carrying) and (len(found) > 1 or not found <= carrying)
        return frozenset() if is_ambiguous else found

    def _guessed(self, steps: list[SampledStep]) -> frozenset[str]:
        """The variables in which any other action may wait for a message."""
        kind = steps[0].label.kind
        if self._is_declared:
            return frozenset()
        if kind is Kind.DELIVER:
            return self._needs.variables(steps, self._names)
        if kind is not Kind.INTERNAL:
            return self._needs.variables(steps, self.known)
        possible = {*self._named, *self.known, *self._holding(steps)}
        possible.update(filter(self._has_messages, self._names))
        likely = filter(POSSIBLE_NETWORK.fullmatch, self._names)
        possible.update(name for name in likely if any(map(is_compound, self._sent[name])))
        return self._needs.variables(steps, possible)

    def _holding(self, steps: list[SampledStep]) -> frozenset[str]:
        """The variables that have an action's message before each of its steps."""
        pairs = [(step.before, named_message(step.label)) for step in steps]
        return frozenset(
            name
            for at, name in enumerate(self._names)
            if all(x is not None and x in messages_in(state[at]) for state, x in pairs)
        )

    def _has_messages(self, name: str) -> bool:
        return any(looks_like_message(message, self._roles) for message in self._sent[name])

    @cached_property
    def _sent(self) -> dict[str, list[Value]]:
        """The elements that steps have put into each variable."""
        found: dict[str, set[Value]] = {name: set() for name in self._names}
        for step in (step for steps in self._steps.values() for step in steps):
            for at in step.changed:
                found[self._names[at]] |= taken_out(step.after[at], step.before[at])
        return {name: sorted(values, key=repr) for name, values in found.items()}

    # -- the messages ------------------------------------------------------------------------------

    def _taken(self, step: SampledStep, variables: Iterable[str]) -> set[Value]:
        places = map(self._names.index, variables)
        return {x for at in places for x in taken_out(step.before[at], step.after[at])}

    @cached_property
    def _sufficient(self) -> dict[str, list[list[Value] | None]]:
        """For some steps of each action, the messages of which each alone enables it."""
        return {
            action: [self._needs.sufficient(step, awaited) for step in some(self._steps[action])]
            for action, awaited in self.awaited.items()
        }

    def _minds_others(self, action: str, guards: frozenset[Guard]) -> bool:
        """True if further messages on their way make one of the waiting guards false."""
        awaited = self.awaited[action]
        places = list(map(self._names.index, awaited))
        every = (step for steps in self._steps.values() for step in steps)
        fullest = max(every, key=lambda x: sum(len(messages_in(x.before[at])) for at in places))
        for step in some(self._steps[action]):
            false = self.trials.false(self._needs.crowded(step, awaited, fullest), step.label)
            if not guards.isdisjoint(false or ()):
                return True
        return False

    def _refused(
        self, action: str, guards: frozenset[Guard]
    ) -> Iterator[tuple[Label, list[Guess]]]:
        """Yield steps whose waiting refuses a message that nobody else takes.

        Each has the guesses by which that is mere routing, and none if it is for the content.
        """
        awaited = self.awaited[action]
        others = (x for x in self.awaited if x != action and self._is_receiver(x))
        taken = {m for x in others for messages in self._sufficient[x] for m in messages or ()}
        left = [message for name in awaited for message in self._sent[name] if message not in taken]
        for step, messages in zip(some(self._steps[action]), self._sufficient[action], strict=True):
            for own in (messages or [])[:1]:
                routed = ((x, routing_guesses(own, x, step.label, self._roles)) for x in left)
                alike = [(other, routing) for other, routing in routed if routing is not None]
                for other, routing in sorted(alike, key=lambda pair: len(pair[1]))[:_ALIKE]:
                    state, label = self._needs.exchanged(step, awaited, own, other)
                    if self._is_refused(state, label, guards):
                        yield label, routing

    def _is_refused(self, state: State, label: Label, guards: frozenset[Guard]) -> bool:
        """True if one of the waiting guards is false, or one on a message that is not named."""
        false = self.trials.false(state, label)
        if false is None or not guards.isdisjoint(false):
            return True
        return not self._carriers(label.action) and any(guard.is_drawn for guard in false)

    def _is_receiver(self, action: str) -> bool:
        return self._steps[action][0].label.kind in (Kind.DELIVER, Kind.INTERNAL)
