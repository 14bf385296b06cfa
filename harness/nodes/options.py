"""The facts about a cluster that its spec does not state."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, fields, replace
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.suggestions import brief, unknown

from ..guarantees import NetworkGuarantee

UNJUDGED = "none"
ANSWERS = ("register", "counter", "spec", UNJUDGED)
_NEEDS = {guarantee.name.lower(): guarantee for guarantee in NetworkGuarantee}


@dataclass(frozen=True, kw_only=True)
class NodeOptions:
    """The table `[nodes]` of a manifest gives these options, and the nodes can override them."""

    hosts: tuple[str, ...] = ()
    """The node sets whose members run. By default, those that have a share of some variable."""
    others: tuple[str, ...] = ()
    """The names of hosts that belong to no node set, such as a coordinator."""
    colocated: bool = False
    """True if one host runs the first member of each set in `hosts`, the next one the second."""
    requests: tuple[str, ...] | None = None
    """The actions that clients ask for. By default, those that the spec marks as requests."""
    once: tuple[str, ...] = ()
    """The requests that a run has only once, such as the start of the one transaction."""
    administrative: tuple[str, ...] = ()
    """The requests that leave the register or counter as it is, such as changes of members."""
    disruptive: tuple[str, ...] = ()
    """The requests that count as faults and end with them, such as transfers of leadership. They
    too leave the register or counter as it is."""
    fresh: tuple[str, ...] = ()
    """The node sets that only name payloads, so that each request can have a new member."""
    answers: str | None = None
    """The model in which the answers must be linearizable: `register`, `counter`, `spec`, or `none`
    to judge none. With `register`, a request writes its last argument, or else its id, and with
    `counter` it adds 1. Both add the request `read`, which returns the latest value (null at first)
    or the count. The default is `spec` if a request of the spec returns a result."""
    needs: tuple[str, ...] = ()
    """The guarantees of the network. With `order`, no message overtakes another between the same
    two nodes, though TCP and UDP each have their own order. With `no_copies`, none arrives twice.
    With `no_loss`, there are no partitions, and a message is lost only if its receiver is down or a
    crash breaks its connection. With `bounded_delay`, a message takes at most an eighth of
    `timeout`, all clocks agree, and work takes no time."""
    connections: bool = False
    """True if messages arrive once and in order until their connection breaks. Both ends are then
    told, and the next message opens a new one."""
    leases: bool = False
    """True if safety depends on clocks that run at the same rate."""
    restarts: bool | None = None
    """True to crash and restart all hosts, and False for none. By default, as the spec does."""
    power_loss: bool | None = None
    """False if a crash is only `kill -9`. By default, a `SocketNode` or a program also loses
    unsynced writes."""
    failing_writes: bool = False
    """True to let a write or a sync fail, as on a full disk. The node may stop then, which counts
    as a crash, but must not acknowledge what it has not stored. A program needs files and
    `power_loss` for this, since its key `store` cannot fail."""
    lasting_partitions: bool = False
    """True if a connected majority has to make progress while some links stay cut, perhaps in one
    direction only. Raft needs CheckQuorum for that. It does not go with `no_loss` or with
    `administrative` requests."""
    slow_work: bool = True
    """False if the work that a node hands over, such as a write to its disk, never takes time."""
    reimport: tuple[str, ...] = ()
    """The packages that each life of a `SocketNode` imports anew, to have its own globals."""
    survives: tuple[str, ...] = ()
    """The names of further exceptions that may end a task or thread of a `SocketNode`."""
    prints: bool = False
    """True to let through what nodes in Python print and log."""
    tick: float | None = None
    """The milliseconds between two ticks, for nodes that count ticks."""
    timeout: float | None = None
    """The milliseconds of a typical time-out, to which faults are scaled. By default, it is
    measured on an undisturbed cluster. Set it if runs end before much has happened."""
    first_number: int = 1
    """The number of the first node, for code that calls nodes by numbers."""
    skip: tuple[str, ...] = ()
    """The claims, witnesses and scenarios that do not apply to this design. The result names
    them."""
    reports: tuple[str, ...] | None = None
    """The variables that the nodes report. A first report that lacks one is an error, and so is
    any other key. By default, they may report any."""
    volatile: tuple[str, ...] | None = None
    """The variables of a TLA+ module that a crash sets to their initial values. By default, a node
    that is down keeps its last report."""
    unbounded: tuple[str, ...] | None = None
    """The numbers and sets of numbers in a TLA+ module that only bound the model, such as
    `MaxTerm`. They grow to cover the reports. By default, a claim that depends on a likely bound
    has a doubt."""
    recovers: tuple[str, ...] = ()
    """The formulas of a TLA+ module that must become true after the faults have ended. Unprimed
    variables are those of that moment, and primed ones those of the present."""
    derives: Mapping[str, str] = field(default_factory=dict)
    """The history variables of a TLA+ module, each with the definition of its next value, as in
    `{ elected = "NextElected" }`. Primed variables are those after the event."""

    @property
    def node_sets(self) -> tuple[str, ...]:
        """The node sets that these options name."""
        return *self.hosts, *self.fresh

    @property
    def guarantees(self) -> frozenset[NetworkGuarantee]:
        """The guarantees that `needs` names."""
        return frozenset(_NEEDS[name] for name in self.needs)

    @property
    def is_timed(self) -> bool:
        """True if a run is only valid while all clocks keep step."""
        return self.leases or NetworkGuarantee.BOUNDED_DELAY in self.guarantees

    @property
    def allows_slow_work(self) -> bool:
        """True if work may take time. A late reply would break a bound on delays."""
        return self.slow_work and NetworkGuarantee.BOUNDED_DELAY not in self.guarantees

    @property
    def has_reads(self) -> bool:
        """True if clients also send requests with the action `read`."""
        return self.answers in ("register", "counter")

    @property
    def judges_answers(self) -> bool:
        """True if the clients' history is judged."""
        return self.answers not in (None, UNJUDGED)

    @property
    def cuts_power(self) -> bool:
        """True if a crash loses unsynced writes."""
        return self.power_loss is not False

    def updated(self, given: Mapping[str, object]) -> NodeOptions:
        """These options with some of them replaced; `skip` only grows. Raises UsageError."""
        changes = {name: _checked(name, value) for name, value in given.items()}
        changes["skip"] = tuple(dict.fromkeys(self.skip + changes.get("skip", ())))
        return replace(self, **changes)


OPTION_NAMES = tuple(option.name for option in fields(NodeOptions))
_LISTS = {option.name for option in fields(NodeOptions) if str(option.type).startswith("tuple")}
_SWITCHES = {option.name for option in fields(NodeOptions) if str(option.type).startswith("bool")}


def _checked(name: str, value: Any) -> Any:
    match name:
        case "needs":
            for need in _names(name, value):
                if need not in _NEEDS:
                    raise unknown("guarantee in `needs`", need, list(_NEEDS))
            return tuple(value)
        case _ if name in _LISTS:
            return _names(name, value)
        case _ if name in _SWITCHES:
            fits = isinstance(value, bool)
            wanted = "true or false"
        case "answers" if value is None:
            return UNJUDGED
        case "answers":
            fits = value in ANSWERS
            wanted = "one of " + ", ".join(ANSWERS)
        case "tick" | "timeout":
            fits = value is None or (type(value) in (int, float) and 0 < value < 1e9)
            wanted = "a number of milliseconds above 0"
        case "derives":
            fits = isinstance(value, Mapping) and all(type(x) is str for x in value.values())
            wanted = "a table from variables to the names of definitions"
        case "first_number":
            fits = type(value) is int
            wanted = "a whole number"
        case _:
            raise unknown("option of the nodes", name, OPTION_NAMES)
    if not fits:
        raise UsageError(f"the nodes' option {name} is {brief(repr(value))}: give {wanted}")
    return value


def _names(option: str, value: object) -> tuple[str, ...]:
    if isinstance(value, list | tuple) and all(isinstance(name, str) for name in value):
        return tuple(value)
    raise UsageError(f"the nodes' option {option} is {brief(repr(value))}: give a list of names")
