"""Puts the reports of the hosts together into one state of the spec."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

from quorate.harness.nodes.reports import Compacted, NotDurable
from quorate.language.collections.frozen import FrozenSeq
from quorate.language.observable.reported.protocol import ReportedSemantics, WrongReport
from quorate.language.values.core import FrozenMap, Node, Value
from quorate.language.values.reported import UNKNOWN
from quorate.language.values.tla import TlaSequence
from quorate.support.errors import UsageError
from quorate.support.suggestions import brief, unknown
from quorate.traces.partial_states import Named

from .compaction import SequenceArchive

_ABSENT: Any = object()
"""No report, or the entry of a dict that lacks the key."""
_MOST_DROPPED = 100_000


@dataclass(slots=True)
class HostShare:
    """A host's part of the state. `values` and `durable` are replaced, and never changed."""

    values: Named = field(default_factory=dict)
    durable: Named = field(default_factory=dict)
    """The values on disk of the variables that are different in memory."""
    reports: dict[str, Any] = field(default_factory=dict)


class ClusterShares:
    """The `shares` of the hosts in one run, and the `reported` state that they make up.

    A host that is `silent` has never reported, and is taken to be in the initial state for now.
    """

    def __init__(
        self,
        semantics: ReportedSemantics,
        hosts: Mapping[str, tuple[Node, ...]],
        derivable: Collection[str],
        expected: Collection[str] | None = None,
    ) -> None:
        """`expected` is the option `reports`. Raises UsageError."""
        for name in expected or ():
            if name not in semantics.variables:
                raise unknown("variable in the nodes' option `reports`", name, semantics.variables)
        self._expected = expected
        self._semantics = semantics
        self._hosts = hosts
        self._derivable = derivable
        self._keys = {
            name: {
                host: key
                for host, nodes in hosts.items()
                for key in variable.keys
                if key in nodes or key == host or (isinstance(key, Node) and key.name == host)
            }
            for name, variable in semantics.variables.items()
        }
        self.ever_reported: set[str] = set()
        self.ever_changed: set[str] = set()
        self.ever_compacted: set[str] = set()
        self.ever_compacted_unseen: set[str] = set()
        self.begin()

    def begin(self) -> None:
        """Start a run."""
        self.shares = {host: HostShare() for host in self._hosts}
        self.silent = set(self._hosts)
        self.reported: Named = {}
        self.awaited: frozenset[str] = frozenset()
        self._outdated: set[str] = set()
        self._owners: dict[str, str] = {}
        self._archives: defaultdict[str, SequenceArchive] = defaultdict(SequenceArchive)
        self._assemble_all()

    def report(self, host: str, state: Mapping[str, Any]) -> None:
        """Take a report. Raises UsageError."""
        share = self.shares[host]
        if state != share.reports:
            if not isinstance(state, Mapping):
                raise UsageError(f"{host} reports {brief(repr(state))}: give a map from variables")
            for name, report in state.items():
                if share.reports.get(name, _ABSENT) != report:
                    self._take(host, name, report)
        if host in self.silent:
            self._require_expected(host, state)
        if host in self.silent or host in self._outdated:
            self.silent.discard(host)
            self._outdated.discard(host)
            self._assemble_all()

    def _require_expected(self, host: str, state: Mapping[str, Any]) -> None:
        own = (name for name in self._expected or () if host in self._keys[name])
        if missing := ", ".join(f"`{name}`" for name in own if name not in state):
            raise UsageError(f"{host} does not report {missing}, as the option `reports` demands")

    def crash(self, host: str, *, is_cut: bool) -> None:
        """Lose what is volatile or not durable. A cut event may have changed the rest unseen."""
        share = self.shares[host]
        variables = self._semantics.variables
        # A leader's role must not stand beside the term before its own.
        is_mixed = bool(share.durable) and any(variables[x].may_be_volatile for x in share.values)
        for name, value in {**share.durable, **self.wiped(host, share.values)}.items():
            self._store(host, name, value)
        share.durable = {}
        share.reports = {}
        if is_cut or is_mixed:
            self.wait_for(host)

    def shows_disk(self, host: str, state: object) -> bool:
        """True if a report gives all durable variables as `NotDurable`, and so is not half-done."""
        if not isinstance(state, Mapping):
            return False
        variables = self._semantics.variables
        names = variables.keys() & {*state, *self.shares[host].values}
        reports = [state.get(name) for name in names if variables[name].is_durable]
        return bool(reports) and all(
            isinstance(report, NotDurable) or (type(report) is dict and "#not_durable" in report)
            for report in reports
        )

    def wait_for(self, host: str) -> None:
        """Take a host's values as provisional until its next report."""
        if host not in self._outdated:
            self._outdated.add(host)
            self._assemble_all()

    def wiped(self, host: str, values: Named) -> Named:
        """The volatile ones among a host's values, as a crash leaves them."""
        return {
            name: self._part(host, name, self._semantics.variables[name].after_crash)
            for name, value in values.items()
            if self._semantics.variables[name].is_volatile and value is not UNKNOWN
        }

    def with_present_share(self, reported: Named, host: str, names: Collection[str]) -> Named:
        """An earlier state, with the values that a host has now for some variables."""
        state = dict(reported)
        for name in reported.keys() & self.shares[host].values.keys() & set(names):
            key = self._keys[name].get(host)
            if key is None:
                state[name] = self.reported[name]
            elif state[name] is not UNKNOWN:
                entry = self.reported[name].get(key, _ABSENT)
                state = dict(self.with_share(state, host, {name: entry}))
        return state

    def with_share(self, reported: Named, host: str, values: Named) -> Named:
        """A state in which a host has other values."""
        state = dict(reported)
        for name, value in values.items():
            key = self._keys[name].get(host)
            if key is None:
                state[name] = value
            elif value is _ABSENT:
                state[name] = FrozenMap(pair for pair in state[name].items() if pair[0] != key)
            else:
                state[name] = state[name].with_item(key, value)
        return state

    def mirrored(self, state: Named, models: Mapping[str, str]) -> Named:
        """A state in which some hosts each have the entries of another."""
        for host, model in models.items():
            shared = self.shares[host].values.keys() & self.shares[model].values.keys()
            known = (name for name in shared if state.get(name, UNKNOWN) is not UNKNOWN)
            state = self.with_share(state, host, {x: self._part(model, x, state[x]) for x in known})
        return state

    def _initial(self, host: str, name: str) -> Value:
        return self._part(host, name, self._semantics.variables[name].initial)

    def _part(self, host: str, name: str, whole: Value) -> Value:
        key = self._keys[name].get(host)
        return whole if key is None or whole is UNKNOWN else whole.get(key, _ABSENT)

    def _take(self, host: str, name: str, report: Any) -> None:
        if name not in self._keys:
            raise unknown(f"variable in the report of {host}", str(name), self._keys)
        if self._expected is not None and name not in self._expected:
            raise UsageError(f"{host} reports `{name}`, which the option `reports` does not list")
        share = self.shares[host]
        try:
            value, durable = self._value_and_durable(host, name, report)
        except WrongReport as error:
            raise UsageError(f"{host} reports a wrong `{name}{error.path}`: {error}") from None
        except RecursionError:
            raise UsageError(f"{host} reports a `{name}` that is nested too deeply") from None
        share.reports[name] = report
        if durable is not value and durable != value:
            share.durable = {**share.durable, name: durable}
        elif name in share.durable:
            share.durable = {other: old for other, old in share.durable.items() if other != name}
        if name in share.values:
            if name not in self.ever_changed and value != share.values[name]:
                self.ever_changed.add(name)
        elif value is UNKNOWN:
            return
        else:
            self._introduce(host, name)
        self._store(host, name, value)

    def _introduce(self, host: str, name: str) -> None:
        """Prepare for a host's first value of a variable."""
        others = [other for other, share in self.shares.items() if name in share.values]
        if others and (host not in self._keys[name] or name in self._owners):
            raise UsageError(
                f"{others[0]} and {host} both report `{name}`, which has no entry for each of "
                "them: only the host that owns it reports it"
            )
        self.ever_reported.add(name)
        if host not in self._keys[name]:
            self._owners[name] = host
        elif name not in self.reported:
            keys = self._semantics.variables[name].keys
            self.reported = {**self.reported, name: FrozenMap(dict.fromkeys(keys, UNKNOWN))}

    def _store(self, host: str, name: str, value: Value) -> None:
        share = self.shares[host]
        shown = None if value is _ABSENT else value
        if share.values.get(name, _ABSENT) != shown or value is _ABSENT:
            share.values = {**share.values, name: shown}
            self.reported = self.with_share(self.reported, host, {name: value})

    def _value_and_durable(self, host: str, name: str, report: Any) -> tuple[Value, Value]:
        report = _from_json(report, "#not_durable", NotDurable)
        if not isinstance(report, NotDurable):
            value = self._decoded(host, name, report)
            return value, value
        return self._decoded(host, name, report.value), self._decoded(host, name, report.durable)

    def _decoded(self, host: str, name: str, report: Any) -> Value:
        report = _from_json(report, "#compacted", Compacted)
        if isinstance(report, Compacted):
            value = self._expanded(host, name, report)
        elif report is None and self._initial(host, name) is _ABSENT:
            return _ABSENT
        else:
            value = self._plain(host, name, report)
        if type(value) in (FrozenSeq, TlaSequence):
            self._archives[name].add(value)
        return value

    def _plain(self, host: str, name: str, report: Any) -> Value:
        if host in self._keys[name]:
            return self._semantics.decoded_entry(name, report)
        return self._semantics.decoded(name, report)

    def _expanded(self, host: str, name: str, report: Compacted) -> Value:
        dropped = report.dropped
        if type(dropped) is not int or not 0 <= dropped <= _MOST_DROPPED:
            problem = f"expected a number from 0 to {_MOST_DROPPED}, found {brief(repr(dropped))}"
            raise WrongReport(problem).inside(".dropped")
        if dropped:
            self.ever_compacted.add(name)
        rest = self._plain(host, name, report.rest)
        last = self._semantics.decoded_element(
            name,
            UNKNOWN if report.last is None or not dropped else report.last,
            of_entry=host in self._keys[name],
            length=dropped + len(rest) if isinstance(rest, tuple) else 0,
        )
        if rest is UNKNOWN:
            return rest
        archive = self._archives[name]
        prefix = archive.prefix(host, dropped, last)
        if archive.has_unseen:
            self.ever_compacted_unseen.add(name)
        return (TlaSequence if type(rest) is TlaSequence else FrozenSeq)((*prefix, *rest))

    def _assemble_all(self) -> None:
        """Give provisional values to what the silent hosts may report, and to nothing else."""
        reported = dict(self.reported)
        awaited = {name for host in self._outdated for name in self.shares[host].values}
        for name, variable in self._semantics.variables.items():
            if any(name in share.values for share in self.shares.values()):
                if name not in self._owners:
                    reported[name] = self._with_provisional_entries(name)
                    if not self.silent.isdisjoint(self._keys[name]):
                        awaited.add(name)
            elif self.silent and name not in self._derivable:
                reported[name] = variable.initial
                awaited.add(name)
            else:
                reported.pop(name, None)
        self.reported = reported
        self.awaited = frozenset(awaited)

    def _with_provisional_entries(self, name: str) -> Value:
        old = self.reported[name]
        entries: dict[Value, Value] = dict.fromkeys(self._semantics.variables[name].keys, UNKNOWN)
        for host, key in self._keys[name].items():
            if host in self.silent:
                entries[key] = self._initial(host, name)
            elif name in self.shares[host].values:
                entries[key] = old.get(key, _ABSENT)
        new = FrozenMap(pair for pair in entries.items() if pair[1] is not _ABSENT)
        return old if new == old else new


def _from_json(report: Any, tag: str, cls: Any) -> Any:
    if type(report) is not dict or tag not in report:
        return report
    try:
        return cls(**report[tag])
    except TypeError:
        keys = ", ".join(cls.__match_args__)
        raise WrongReport(f"expected {tag} with {keys}, found {brief(repr(report))}") from None
