"""The declarative part of an adapter."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from types import ModuleType
from typing import Any, Protocol, TypeAlias

from quorate.language import Spec
from quorate.language.schema.shape import SpecSchema, variable_attributes
from quorate.runtime import contract
from quorate.runtime.storage import StorageLog
from quorate.support.errors import UsageError
from quorate.support.suggestions import suggestion

from ..guarantees import NetworkGuarantee
from .networks import Network, StepArguments, UnorderedNetwork
from .results import effects_of
from .site import NodeUnderTest, TimerEffects
from .translation import Wire, itself

Action: TypeAlias = Callable[[Any, StepArguments], object] | object
"""The code for a step: an event for its site, or a function of session and step parameters."""

_DEFAULT: Any = object()


def at_first(event: Callable[..., Any]) -> Action:
    """A step that is one event, at the node that is its first parameter, made of the others."""
    return lambda self, given: self.feed(self.concerned(given), event(*list(given.values())[1:]))


class JournalWriter(Protocol):
    """Writes to the log of a site, from its start to its crash."""

    def write(self, effects: tuple[Any, ...], /) -> tuple[Any, ...]:
        """Write the records among some effects, and return the other effects."""


@dataclass(frozen=True, kw_only=True)
class Vocabulary:
    """Maps a spec's steps and messages to the events and effects of the cores.

    The defaults are the classes of `runtime.contract`. A vocabulary that gives `send`
    describes its cores in full: it has no `timers` and no `accusation` unless it gives those too.
    """

    spec: type[Spec]
    """The spec whose steps are taken; `project` is by its types."""
    network: type[Network] = UnorderedNetwork
    """Messages in flight, as the spec keeps them."""
    sites: tuple[str, ...] = ()
    """The node sets whose nodes run a core, where not all do (values may be nodes too)."""
    others: tuple[str, ...] = ()
    """Sites that are no nodes of the spec. The first takes the steps that name no node."""
    begin: Any = None
    """An event that every node takes before the first step, where the spec has no step for it."""
    send: type = _DEFAULT
    """The class of effects that send a `message` `to` a site."""
    received: Callable[[str, Any], Any] = contract.Received
    """The event that a message came, made of sender and message."""
    persist: Callable[[tuple[Any, ...], StorageLog], tuple[Any, ...]] | None = None
    """Writes the records among some effects to a log, and returns the other effects."""
    journal: Callable[[StorageLog], JournalWriter] | None = None
    """Creates a stateful writer for a log, as an alternative to `persist`."""
    refusal: type[Exception] = contract.ProtocolError
    """The exception that cores raise for an impossible event."""
    accusation: type[Exception] | None = _DEFAULT
    """The refusal of a message that no correct peer sends. Between correct cores, a failure."""
    needs: tuple[NetworkGuarantee, ...] = ()
    """The guarantees that the cores need of their network; by default none."""
    timers: TimerEffects | None = _DEFAULT
    """None where the spec's time-outs are not the ends of timers that cores set."""
    clock: Callable[[int], Any] | None = None
    """Creates the event that reports a clock's time; None if the cores use no clock."""
    wire: Mapping[type, Wire] = field(default_factory=dict)
    """Translations of messages, by class. The default is the spec's record of the same name."""
    number: Callable[[Any], int] = int
    """Converts a core's value, such as a ballot or None, to the spec's integer."""
    name: Callable[[Any], Any] = itself
    """Converts a core's value, such as a command, to the name of the spec's node."""
    actions: Mapping[str, Action] = field(default_factory=dict)
    """The spec's own steps, by name; they go before the environment's."""
    unprompted: tuple[str, ...] = ()
    """Actions that a simulation asks for though they are no requests: time-outs without a timer."""
    once: tuple[str, ...] = ()
    """Steps that are asked for once only: a transaction has a name, and does not begin again."""
    answers: Mapping[type, Callable[[Any, StepArguments], Any]] = field(default_factory=dict)
    """Immediate answers to effects: functions from session and step parameters to an event.

    Returning None refuses the step: the core should not have asked.
    """
    demands: Mapping[str, type] = field(default_factory=dict)
    """An effect that a step must bring about, by the step's name; without it, it is refused."""

    def __post_init__(self) -> None:
        """Fill in the defaults that depend on `send`."""
        on_contract = self.send is _DEFAULT
        usual = {
            "send": contract.Send,
            "timers": TimerEffects(),
            "accusation": contract.RemoteError,
        }
        for name, value in usual.items():
            if getattr(self, name) is _DEFAULT:
                object.__setattr__(self, name, value if on_contract else None)

    @cached_property
    def variables(self) -> tuple[str, ...]:
        """The names of the spec's variables."""
        return tuple(attribute.name for attribute in variable_attributes(self.spec))

    def write_records(self, site: NodeUnderTest, effects: tuple[Any, ...]) -> tuple[Any, ...]:
        """Write the records among some effects to a site's log, and return the rest."""
        if self.journal is not None:
            if site.journal is None:
                site.journal = self.journal(site.log)
            return effects_of(site.journal.write(effects))
        if self.persist is not None:
            return effects_of(self.persist(effects, site.log))
        if any(isinstance(effect, contract.Persist) for effect in effects):
            raise UsageError(f"{site.name} writes a record: the vocabulary needs `persist`")
        return effects

    def require_steps(self, shape: SpecSchema) -> None:
        """Raise UsageError for a step name that looks like a typo.

        Steps of other specs are allowed, since vocabularies extend one another.
        """
        steps = [method.name for method in shape.methods if method.mark.role == "action"]
        wordless = [name for name in steps if name not in self._steps]
        for name in self._steps:
            near = "" if name in steps else suggestion(name, wordless)
            if near and not _is_defined(name, Spec):
                raise UsageError(f"{self.spec.__name__} has no step {name!r}; {near}")

    def require_known(self) -> None:
        """Raises UsageError for a step that no spec has, which only a hand-driven test can take."""
        for name in self._steps:
            if not hasattr(self.spec, name) and not _is_defined(name, Spec):
                raise UsageError(f"{self.spec.__name__} has no step {name!r}")

    @cached_property
    def _steps(self) -> tuple[str, ...]:
        return (*self.actions, *self.unprompted, *self.once, *self.demands)

    @classmethod
    def of(cls, cores: ModuleType, **words: Any) -> Vocabulary:
        """The vocabulary of a package that exports Send, Received, persist, and ProtocolError.

        Its RemoteError, if it has one, is the `accusation`. `words` are the other fields, and those
        for which the package has another name.
        """
        usual = {"send": cores.Send, "received": cores.Received, "persist": cores.persist}
        usual["accusation"] = getattr(cores, "RemoteError", None)
        return cls(**{"refusal": cores.ProtocolError, **usual, **words})


def _is_defined(name: str, spec: type[Spec]) -> bool:
    """True if a spec, or any that derives from it, has a method of this name."""
    return name in vars(spec) or any(
        _is_defined(name, subclass) for subclass in spec.__subclasses__()
    )
