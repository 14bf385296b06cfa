"""The session: sites, a network, and the steps that every environment has."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping
from contextlib import suppress
from copy import copy, deepcopy
from typing import Any, ClassVar, Generic, TypeVar, cast

from quorate.language import Node
from quorate.language.ir.nodes import Kind
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.runtime.storage import MemoryLog, StorageLog
from quorate.support.errors import UsageError
from quorate.traces.partial_states import Named
from quorate.traces.trace import Setting

from ..adapter import RunningTimer, StepRefused, TornStep
from ..evidence.record import current_record, impossible
from .bindings import OpaqueValueBindings
from .clients import ClientHistory
from .clocks import DriftingClocks
from .effect_usage import UsedEffectClasses
from .networks import GONE, Envelope, Network, StepArguments, UndoableNetwork, UnorderedNetwork
from .refusals import PartlyRefusedStep, glimpse
from .results import detached, effects_of, require_run
from .site import NodeUnderTest
from .torn_steps import MessageSent, RecordWritten, StepWritesAndSends
from .translation import ValueTranslator
from .vocabulary import Vocabulary

N = TypeVar("N", bound=Network)
T = TypeVar("T")

_NOT_COPIED = {"translation", "parameters", "label", "chronicle", "_effect_usage"}


class CoreSession(Generic[N]):
    """One run of an implementation whose cores have `handle(event) -> effects`.

    A subclass sets `vocabulary`, and defines `share` or `state`, and `create` or `recover`. Steps
    without an entry in `actions` are handled by their kind (delivery, time-out, crash and so on),
    at the first node among their parameters. Override the matching method if the spec's environment
    behaves differently.
    """

    vocabulary: ClassVar[Vocabulary]
    clients_seen: ClassVar[type[ClientHistory] | None] = None
    """Records what clients see in a simulation, which then checks that it is linearizable."""
    joiners: tuple[str, ...] = ()
    """The sites that are no founders of the cluster, for a simulation with an operator."""

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """A site for each node, under its name, and for each of the others; all are up."""
        words = self.vocabulary
        self.translation = ValueTranslator.of(words.spec, parameters, words.number, words.name)
        words.require_steps(self.translation.shape)
        self.parameters = self.translation.shape.parameters
        """Those of the spec, its defaults included: enumerations as members, node sets as such."""
        self.flaws = flaws
        self.names = self.translation.names(*self.vocabulary.sites)
        self.network: N = cast(N, self.vocabulary.network.of(self.parameters))
        self.isolated: set[str] = set()
        self.clocks = DriftingClocks()
        self.meanings = OpaqueValueBindings()
        """Bindings of the spec's opaque values."""
        self.common: dict[str, Any] = {}
        """Variables that are of no site by itself; see `share`."""
        self.taken: Counter[Kind] = Counter()
        """Number of steps taken, by kind."""
        self.label = Label("", Kind.INTERNAL)
        """The step that is being taken."""
        self.caused: list[Any] = []
        """The effects of all cores in this step so far."""
        self.chronicle: list[tuple[str, Any]] = []
        """The (site, event or effect) pairs of all sites, oldest first."""
        self._outputs = StepWritesAndSends()
        self._effect_usage = UsedEffectClasses(read={*words.answers, *words.demands.values()})
        self._partial_refusal = PartlyRefusedStep()
        every = (*words.others, *self.names)
        read = self._effect_usage.read
        self.sites = {name: NodeUnderTest(name, self.create(name), read=read) for name in every}
        if words.begin is not None:
            for name in self.names:
                self.feed(name, words.begin)

    def __deepcopy__(self, memo: dict[int, Any]) -> CoreSession[N]:
        """An independent copy that shares the immutable parts."""
        copied = copy(self)
        copied.chronicle = copy(self.chronicle)
        for name, value in vars(self).items():
            if name not in _NOT_COPIED:
                setattr(copied, name, deepcopy(value, memo))
        return copied

    def fork(self) -> CoreSession[N]:
        """A copy that can be driven elsewhere."""
        return deepcopy(self)

    def create(self, name: str) -> Any:
        """A fresh core for a site: unless the adapter says otherwise, that of an empty log."""
        return self.recover(name, MemoryLog())[0]

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[Any, ...]]:
        """The core of a site after a crash, from its log, and the effects of its recovery.

        For specs with restarts; without it a step that restarts a site is refused.
        """
        raise StepRefused(f"{name} cannot be restarted: this adapter has no recovery")

    def share(self, site: NodeUnderTest) -> Mapping[str, Any]:
        """One site's entries in the variables that are maps of nodes.

        Defining this instead of `state` makes simulation much faster, since only the site that
        handled an event is read. Such a simulation keeps no history, so do not use it here.
        Immutable values are faster to compare than mutable ones.
        """
        return {}

    def state(self) -> Mapping[str, Any]:
        """The state in the spec's variables, but in the cores' own values: all shares together.

        Values are converted to the spec's types by `ValueTranslator.value`. Variables that are
        omitted or IGNORE are not compared, except those that `environment` supplies.
        """
        shown: dict[str, Any] = {}
        for name in self.names:
            for variable, value in self.share(self.sites[name]).items():
                shown.setdefault(variable, {})[self.translation.nodes[name]] = value
        return shown | self.common

    def unsettled(self) -> str:
        """The work that is still open, in words ("no leader"); empty if there is none.

        If an adapter overrides this, a simulation ends with a time without faults, in which the
        answer has to become empty.
        """
        return ""

    def environment(self) -> Mapping[str, Any]:
        """The variables of `models.environment`: `project` shows those that the spec has.

        A variable of the same name in `state` takes precedence.
        """
        over = self.translation.names_in
        return {
            **self.network.variables(over("channels")),
            "isolated": self.isolated,
            "up": {name: self.sites[name].up for name in over("up")},
            "crashes": self.taken[Kind.CRASH],
            **(self.time() if self.vocabulary.clock else {}),
            "timers": {name for name in over("timers") if self.sites[name].timers},
            **{f"{name}_up": self.sites[name].up for name in self.vocabulary.others},
        }

    def time(self) -> Mapping[str, Any]:
        """The time, and how far clocks are behind it, as `now` and `missed`: see `tick`."""
        return {"now": self.clocks.now, "missed": self.each(lambda s: self.clocks.missed[s.name])}

    def project(self, wanted: Collection[str] | None = None) -> Named:
        """The state in the spec's variables and values: all, or those `wanted`."""
        known = self.translation.shape.variables
        around = {name: value for name, value in self.environment().items() if name in known}
        shown = {**around, **self.state()}
        names = (name for name in shown if wanted is None or name in wanted)
        return {name: self.translation.variable(name, shown[name]) for name in names}

    def close(self) -> None:
        """Hook for releasing resources."""

    def looked_at(self) -> Mapping[str, bool]:
        """See `harness.adapter.ListsEffects`. An adapter with its own `carry_out_one` sees all."""
        if type(self).carry_out_one is not CoreSession.carry_out_one:
            return {}
        return self._effect_usage.looked_at()

    def tears(self, crashes: Collection[Label]) -> Iterator[TornStep]:
        """See `harness.adapter.ReportsTornSteps`."""
        return self._outputs.torn_steps(self.sites, crashes, self.concerned, self._restarted)

    def running_timers(self) -> Iterator[RunningTimer]:
        """See `harness.adapter.HasTimers`."""
        for name, site in self.sites.items():
            for key in sorted(site.timers, key=str):
                copied = self.fork()
                copied.label = Label("", Kind.TIMEOUT)
                with suppress(StepRefused, self.vocabulary.refusal):
                    copied.run_out(name, key)
                yield RunningTimer(name, str(key), copied.project())

    def _restarted(self, name: str, log: MemoryLog) -> Named:
        """The state if a site had just recovered from this log. Nothing changes."""
        # An adapter may count restarts, or note something else in `recover`. The cores of
        # other sites are only read, and take long to copy.
        copied = deepcopy(self, {id(site.core): site.core for site in self.sites.values()})
        site = copied.sites[name]
        site.log = log
        site.core, effects = copied.recover(name, log)
        copied.persist(site, effects_of(effects))  # recovery may finish the writes
        return copied.project()

    # Steps

    def apply(self, label: Label, before: Named, after: Named) -> None:
        """Take the labelled step. A core's refusal is raised as StepRefused."""
        self.label = label
        self.caused.clear()
        self._outputs = StepWritesAndSends()
        refusal = PartlyRefusedStep(len(self.chronicle), changes_nothing=before == after)
        self._partial_refusal = refusal
        try:
            self.step(self.given)
            demanded = self.vocabulary.demands.get(label.action)
            if demanded and not any(isinstance(effect, demanded) for effect in self.caused):
                raise StepRefused(f"nobody asks for {demanded.__name__}")
        except UsageError:
            raise  # it is a ValueError, which may be the cores' refusal
        except (StepRefused, self.vocabulary.refusal) as error:
            refused = StepRefused(str(error))
            refused.partly = refusal.is_partial(len(self.chronicle))
            raise refused from error
        self.taken[label.kind] += 1

    @property
    def given(self) -> StepArguments:
        """The parameters of the step that is being taken."""
        return dict(self.label.parameters)

    def step(self, given: StepArguments) -> None:
        """Take the step of `self.label`: from the table, or as the environment does."""
        action = self.vocabulary.actions.get(self.label.action)
        if callable(action):
            require_run(action(self, given))
            return
        if action is not None:
            self.feed(self.concerned(given), action)
            return
        match self.label.kind:
            case Kind.DELIVER:
                self.receive(given)
            case Kind.DROP:
                self.network.lose(given)
            case Kind.DUPLICATE:
                self.network.duplicate(given)
            case Kind.TIMEOUT:
                self.run_out(self.concerned(given))
            case Kind.CRASH:
                self.crash(self.concerned(given))
            case Kind.RESTART:
                self.restart(self.concerned(given))
            case Kind.PARTITION:
                self.cut_off(self.concerned(given))
            case Kind.HEAL:
                self.isolated.remove(self.concerned(given))
            case Kind.INTERNAL | Kind.REQUEST:
                raise LookupError(f"the adapter has no action {self.label.action!r}")

    def concerned(self, given: StepArguments) -> str:
        """The site that takes a step: the first that is named among its parameters."""
        named = (value.name for value in given.values() if isinstance(value, Node))
        return next((n for n in named if n in self.sites), *self.vocabulary.others[:1])

    def receive(self, given: StepArguments, to: str = "") -> None:
        """Deliver the message that a step names.

        `to` overrides the addressee, for specs in which any node may read a message.
        """
        envelope = self.network.receive(given)
        if any(getattr(choice, "name", "") == GONE for choice in self.label.choices):
            self.network.lose(given)
        event = self.vocabulary.received(envelope.sender, detached(envelope.message))
        try:
            self.feed(to or envelope.to, event)
        except (StepRefused, self.vocabulary.refusal):
            if isinstance(self.network, UndoableNetwork):
                self.network.put_back(envelope)
            raise

    def arrive(self, to: str, *images: Value) -> None:
        """Messages, as the spec writes them, arrive at a site, one after another."""
        for image in images:
            self.receive({"message": image}, to)

    def pass_on(self, sender: str, to: str, kind: type, **fields: Any) -> None:
        """The last message of a class with these fields that a site ever sent arrives at another.

        Use this for messages that the spec omits. Refuses the step if none was sent.
        """
        sent: tuple[Any, ...] = self.sites[sender].sent(kind, **fields)
        if not sent:
            raise StepRefused(f"{sender} has sent no {kind.__name__} with {fields}")
        self.feed(to, self.vocabulary.received(sender, detached(sent[-1])))

    def run_out(self, name: str, key: Hashable = None) -> None:
        """A timer of a site ends. Without `key`, its only one. Refused if none is running."""
        site = self.sites[name]
        timers = self.vocabulary.timers
        if timers is None:
            raise LookupError(f"the adapter has no action {self.label.action!r}, and no timers")
        key = site.end_timer(key)
        try:
            self.feed(name, timers.ran_out(key))
        except (StepRefused, self.vocabulary.refusal):
            site.timers.add(key)
            raise

    def cut_off(self, name: str) -> None:
        """A site is on its own."""
        self.isolated.add(name)

    def crash(self, name: str) -> None:
        """Stop a site. It loses its core, its timers and its unforced records."""
        self.sites[name].crash()

    def restart(self, name: str) -> None:
        """A site gets a new core from its log."""
        site = self.sites[name]
        site.core, effects = self.recover(name, site.log)
        site.up = True
        self.carry_out(site, effects_of(effects))

    def wipe(self, name: str) -> None:
        """A site starts again as if it had never run: its log, too, is gone."""
        self.sites[name].wipe()
        self.restart(name)

    def tick(self, slow: Node | None = None) -> None:
        """Time goes on for all clocks but a slow one, and the cores that are up are told."""
        shown = self.vocabulary.clock
        if shown is None:
            raise LookupError(f"the adapter has no action {self.label.action!r}, and no clocks")
        self.clocks.tick(*(() if slow is None else (slow.name,)))
        for name in self.names:
            if self.sites[name].up:
                self.feed(name, shown(self.clocks.shows(name)))

    # Events and effects

    def feed(self, name: str, event: Any) -> None:
        """Pass an event to the core of a site and carry out its effects."""
        if (site := self.sites.get(name)) is None:
            advice = ": give a node by its `.name`" if isinstance(name, Node) else ""
            raise UsageError(f"feed() takes a site of {list(self.sites)}, not {name!r}{advice}")
        if not site.up:
            raise impossible(StepRefused(f"{name} is down"))
        late = self._partial_refusal.is_late(len(self.chronicle))
        before = glimpse(self.project) if late else None
        try:
            effects = effects_of(site.core.handle(event))
        except self.vocabulary.refusal:
            if record := current_record():  # It counts for the core, even if `BaseCore` raised it.
                record.note_impossible()
            self._partial_refusal.spoilt = late and glimpse(self.project) != before
            raise
        site.history.append(event)
        self.chronicle.append((name, event))
        self.carry_out(site, effects)

    def carry_out(self, site: NodeUnderTest, effects: tuple[Any, ...]) -> None:
        """Carry out effects in order, then feed the application's answers to the core."""
        site.history.extend(effects)
        self.chronicle.extend((site.name, effect) for effect in effects)
        self.caused.extend(effects)
        log = site.log.copy()
        for effect in effects:
            rest = self.persist(site, (effect,))
            if not rest or vars(site.log) != vars(log):
                self._outputs.add(site.name, RecordWritten(effect, log))
                log = site.log.copy()
            for remaining in rest:
                self.carry_out_one(site, remaining)
        self.observe(site)
        for effect in effects:
            if answer := self.vocabulary.answers.get(type(effect)):
                event = answer(self, self.given)
                if event is None:
                    raise StepRefused(f"{site.name} asks, and this step has no answer: {effect}")
                self.feed(site.name, event)

    def persist(self, site: NodeUnderTest, effects: tuple[Any, ...]) -> tuple[Any, ...]:
        """Write the records among some effects to a site's log, and return the rest."""
        return self.vocabulary.write_records(site, effects)

    def carry_out_one(self, site: NodeUnderTest, effect: Any) -> None:
        """Send a message, start or stop a timer; nothing for other effects but to remember them."""
        if isinstance(effect, self.vocabulary.send):
            sent = cast(Any, effect)
            message = detached(sent.message)
            site.outbox.append(message)
            self.send(site.name, sent.to, message)
        elif (timers := self.vocabulary.timers) and isinstance(effect, timers.start):
            site.timers.add(timers.key_of(effect))
        elif timers and isinstance(effect, timers.stop):
            site.timers.discard(timers.key_of(effect))
        else:
            self._effect_usage.unused.add(type(effect))

    def observe(self, site: NodeUnderTest) -> None:
        """Hook called after each event, for recording history that the effects do not show."""

    def send(self, sender: str, to: str, message: Any) -> None:
        """Put a message into the network, unless the spec leaves it out or it cannot get there."""
        image = self.image(sender, to, message)
        if image is None:
            self._effect_usage.unused.add(type(message))
        elif self.reaches(sender, to):
            self._outputs.add(sender, MessageSent(image))
            self.network.send(Envelope(sender, to, message, image))

    def reaches(self, sender: str, to: str) -> bool:
        """Hook: return False to drop a message as it is sent."""
        return True

    def image(self, sender: str, to: str, message: Any) -> Value:
        """A message as the spec writes it, None where the spec leaves it out."""
        return self.translation.message(self.vocabulary.wire, sender, to, message)

    def past(self, kind: type[T]) -> Iterator[tuple[str, T]]:
        """All events or effects of a class that sites ever had, with their names, oldest first."""
        self._effect_usage.read.add(kind)
        return ((name, entry) for name, entry in self.chronicle if isinstance(entry, kind))

    def in_flight(self, *variables: str) -> dict[str, frozenset[Value]]:
        """Split the messages in flight among these set variables, by record type."""
        network = cast(UnorderedNetwork, self.network)
        kinds = self.translation.records_in
        return {name: network.contents(*kinds(name)) for name in variables}

    def imagine(self, name: str, events: Iterable[Any]) -> Any:
        """Feed events to a fresh core outside the run, and return that core."""
        core = self.create(name)
        for event in events:
            effects_of(core.handle(event))
        return core

    def each(self, value: Callable[[NodeUnderTest], Any], *, of: str = "") -> dict[Node, Any]:
        """A map: a value for every node that is a site; `of`, for those of one node set."""
        names = self.translation.names(of) if of else self.names
        return {self.translation.nodes[name]: value(self.sites[name]) for name in names}

    def each_and(self, other: str, **values: Callable[[NodeUnderTest], Any]) -> dict[str, Any]:
        """Maps as variables, and the value of a site that is no node as `OTHER_VARIABLE`."""
        alone = {f"{other}_{name}": value(self.sites[other]) for name, value in values.items()}
        return {name: self.each(value) for name, value in values.items()} | alone

    def each_field(self, value: Callable[[NodeUnderTest], Any], **defaults: Any) -> dict[str, Any]:
        """Variables that are maps of the fields of an object; the default where it has no such.

        `value` is called for the nodes that the variable is about; for all if it is no map.
        """

        def field_of(name: str) -> dict[Node, Any]:
            names = self.translation.names_in(name) or self.names
            sites = [self.sites[name] for name in names]
            nodes = self.translation.nodes
            return {nodes[s.name]: getattr(value(s), name, defaults[name]) for s in sites}

        return {name: field_of(name) for name in defaults}
