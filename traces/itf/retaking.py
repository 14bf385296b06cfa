"""Reads a trace that another translation of its spec has written, by taking its steps again.

Releases differ in the locals that a process keeps, and in which specs they compile. The steps, the
points and the author's variables stay the same, so they say which run it is.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from quorate.language.declare.processes import variables_of
from quorate.language.instance import Instance
from quorate.language.outline import SpecOutline
from quorate.language.retries import with_capacity
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trap

from ..formatting import GenericRecord
from ..trace import Trace, TraceError
from .document import ItfDocument, object_at
from .files import decode, decode_label, is_untyped, require_variables
from .untyped import untyped
from .values import Json, ValueCodec

_LENDERS = 500
"""Reachable states whose locals are tried in the first state of an `inductive` trace."""


def decoded(document: ItfDocument, instance: Instance) -> Trace:
    """The trace of a document, for which the instance gets enough capacity."""
    if needs_retaking(document, instance):
        return with_capacity(instance, lambda: retaken(document, instance))
    return with_capacity(instance, lambda: decode(document, instance.ir, instance.universe))


def needs_retaking(document: ItfDocument, instance: Instance) -> bool:
    """True if the states of a document may be those of the instance in another form."""
    if instance.universe.of_tla:
        return False
    if is_untyped(document) is instance.compiled:
        return True
    return bool(instance.processes) and {*document.variables} != {*_names(instance)}


def lacks_variables(document: ItfDocument, instance: Instance) -> bool:
    """True if the spec has the variables of a document, and further ones."""
    return {*document.variables} < {*_names(instance)}


def retaken(document: ItfDocument, instance: Instance, *, completes: bool = False) -> Trace:
    """The run of an instance that a document stands for. Raises TraceError.

    From a step that the spec does not have, the states are the stored ones, and a replay diverges.
    If it `completes` the states, the variables that they lack get the values of the spec's steps.
    """
    return _Retaking(document, instance, completes).trace()


def _names(instance: Instance) -> tuple[str, ...]:
    return tuple(one.name for one in instance.ir.variables)


class _Retaking:
    def __init__(self, document: ItfDocument, instance: Instance, completes: bool) -> None:
        self._document = document
        self._ir = instance.ir
        self._semantics = instance.evaluator()
        self._codec = ValueCodec(instance.universe)
        self._has_lost_types = not (instance.compiled or is_untyped(document))
        self._names = _names(instance)
        self._header = document.required_header()
        self._processes = instance.processes
        tables = *self._header.processes, *instance.processes
        self._locals = {name for one in tables for name in one.variables}
        self._locals |= variables_of(instance.spec or object)  # A base may have further ones.
        self._locals -= {one.variable() for one in tables}
        if completes:
            self._locals |= {*self._names} - {*document.variables}
        require_variables(document, self._ir, self._locals)

    def trace(self) -> Trace:
        document = self._document
        loop = self._document.loop
        starts = [one for one in self._semantics.initial_states() if not isinstance(one, Trap)]
        if self._header.property_kind == "inductive" and not self._has_lost_types:
            starts = self._anywhere(starts)
        runs = self._fitting([Trace(self._names, (one,), (), self._header) for one in starts])
        for _ in document.states[1:] if runs else ():
            runs = self._fitting([longer for run in runs for longer in self._continued(run)])
        if not runs:
            raise TraceError(f"{document.path}: {self._ir.name} has no initial state")
        closed = (one for one in runs if loop is None or one.states[loop] == one.states[-1])
        run = next(closed, runs[0])
        meta = document.with_end(self._header, lambda item, at: self._label(item, at, run.states))
        trace = replace(run, meta=replace(meta, processes=self._processes), loop=loop)
        trace.validate()
        return trace

    def _anywhere(self, starts: list[State]) -> list[State]:
        """The first state, which need not be reachable, with what it lacks from states that are."""
        for state in starts:
            steps = self._semantics.successors(state) if len(starts) < _LENDERS else ()
            ends = dict.fromkeys(one.target for one in steps if not isinstance(one.target, Trap))
            starts += [one for one in ends if one not in starts]
        first = self._document.states[0]
        where = f"{self._document.path}: state 0"
        stored = {
            at: self._codec.decode(first[one.name], one.type, f"{where}, {one.name}")
            for at, one in enumerate(self._ir.variables)
            if one.name in first
        }
        return [tuple(stored.get(at, own) for at, own in enumerate(one)) for one in starts]

    def _continued(self, run: Trace) -> Iterable[Trace]:
        """A run with each end of the next stored step; if there is none, with its last state."""
        where = f"{self._document.path}: state {len(run)}, #meta"
        told = self._label(self._document.state_meta[len(run)], where, run.states[-1:])
        steps = self._semantics.taken(run.states[-1], told)
        ends = [(one.label, one.target) for one in steps if not isinstance(one.target, Trap)]
        ends = [one for one in ends if one[0].is_told_as(told)] or ends or [(told, run.states[-1])]
        for label, end in ends:
            yield replace(run, states=(*run.states, end), labels=(*run.labels, label))

    def _fitting(self, runs: list[Trace]) -> list[Trace]:
        """The runs that end in their stored state, or else the first one with that as its end."""
        loop = self._document.loop or 0
        fitting = [one for one in runs if self._stored(one) == one.states[-1]]
        distinct = {(one.states[-1], one.states[loop : loop + 1]): one for one in fitting[::-1]}
        forced = (replace(one, states=(*one.states[:-1], self._stored(one))) for one in runs[:1])
        return [*distinct.values()][::-1] or [*forced]

    def _stored(self, run: Trace) -> State:
        """The stored state at the end of a run, with the run's own locals."""
        index = len(run.labels)
        values = []
        for variable, own in zip(self._ir.variables, run.states[-1], strict=True):
            where = f"{self._document.path}: state {index}, {variable.name}"
            item = self._document.states[index].get(variable.name)
            if variable.name in self._locals:
                values.append(own)
            elif self._has_lost_types:
                values.append(_among(untyped(item, where), [own]))
            else:
                values.append(self._codec.decode(item, variable.type, where))
        return tuple(values)

    def _label(self, item: Json, where: str, states: Iterable[State]) -> Label:
        """A stored step. Arguments without types are sought among those that some states allow."""
        if not (self._has_lost_types and isinstance(self._ir, SpecOutline)):
            return decode_label(item, where, self._ir, self._codec)
        given = object_at(object_at(item, where).get("parameters", {}), f"{where}, parameters")
        blank = item | {"parameters": dict.fromkeys(given)}
        label = decode_label(blank, where, self._ir, self._codec)
        names = [name for name, _ in label.parameters]
        bindings = self._ir.semantics.bindings
        known = (
            one
            for state in states
            if type(state) is not tuple
            for one in bindings(label.action, state)
        )
        values = _among(tuple(untyped(given[name], where) for name in names), known)
        return replace(label, parameters=tuple(zip(names, values, strict=True)))


def _among(stored: Value, values: Iterable[Value]) -> Value:
    """The value of a spec that one without types stands for; itself if there is none."""
    return next((one for one in values if _is_like(stored, one)), stored)


def _is_like(stored: Any, own: Any) -> bool:
    if isinstance(stored, GenericRecord):
        is_named = stored.tag in ("", type(own).__name__)
        fields = ((value, getattr(own, name, stored)) for name, value in stored.fields)
        return is_named and all(_is_like(*pair) for pair in fields)
    if isinstance(own, Mapping):  # An ordered dict is stored as a sequence of pairs.
        pairs = stored.items() if isinstance(stored, Mapping) else stored
        return isinstance(stored, Mapping | tuple) and _is_like(
            frozenset(pairs), frozenset(own.items())
        )
    if isinstance(stored, frozenset):
        is_as_large = isinstance(own, frozenset) and len(own) == len(stored)
        return is_as_large and all(any(_is_like(one, other) for other in own) for one in stored)
    if stored == () and not isinstance(own, tuple):  # a record without fields
        return own is not None
    if isinstance(stored, tuple):
        return (
            isinstance(own, tuple) and len(own) == len(stored) and all(map(_is_like, stored, own))
        )
    return bool(stored == own or (isinstance(stored, str) and stored == getattr(own, "name", None)))
