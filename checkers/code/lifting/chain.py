"""A chain of refinement mappings, from the states of one instance to those of an abstract one."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from pathlib import Path

from quorate.language.base.sources import class_file
from quorate.language.cpython.program import SpecProgram
from quorate.language.declare.declarations import mark_of
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.instance import Instance, instantiate
from quorate.language.ir.nodes import Refinement, SpecIR
from quorate.language.ir.types import NodeType, Type
from quorate.language.ir.walk import state_read
from quorate.language.reference import ReferenceSemantics
from quorate.language.retries import with_capacity
from quorate.language.schema.shape import SpecSchema, shape_of
from quorate.language.spec import sizes
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Trap, Trapped
from quorate.language.values.universe import Universe
from quorate.support.errors import UsageError
from quorate.traces.itf.values import Json, ValueCodec
from quorate.traces.trace import stored


def refinements_to(concrete: type, abstract: type, through: Sequence[str] = ()) -> tuple[str, ...]:
    """Name the mappings from one spec to the other: `through`, or else the only shortest chain.

    Raises UsageError.
    """
    every = sorted(_chains(concrete, abstract), key=len)
    if not every:
        raise UsageError(f"{concrete.__name__} has no @refines that leads to {abstract.__name__}")
    fitting = [c for c in every if (c == tuple(through) if through else len(c) == len(every[0]))]
    if len(fitting) != 1:
        allowed = " or ".join(str(list(one)) for one in every)
        raise UsageError(f"`through` must name the mappings to {abstract.__name__}: {allowed}")
    return fitting[0]


def _chains(spec: type, abstract: type) -> Iterator[tuple[str, ...]]:
    members = {name: one for owner in reversed(spec.__mro__) for name, one in vars(owner).items()}
    for name, member in members.items():
        mark = mark_of(member)
        if mark is None or mark.role != "refinement":
            continue
        if _origin(mark.abstract) == _origin(abstract):
            yield (name,)
        yield from ((name, *rest) for rest in _chains(mark.abstract, abstract))


def _origin(spec: type) -> tuple[Path, str]:
    """Identify a class whose file may have been imported under two names."""
    return Path(class_file(spec)).resolve(), spec.__qualname__


class RefinementChain:
    """Maps the states of a spec through its refinements."""

    def __init__(self, concrete: Instance, abstract: Instance, names: Sequence[str]) -> None:
        self.concrete = concrete
        self.abstract = abstract
        self.names = tuple(names)
        read = self.sources([one.name for one in abstract.ir.variables])
        self._read = [at for at, one in enumerate(concrete.ir.variables) if one.name in read]
        self._known: dict[State, State | None] = {}

    def _links(self) -> list[tuple[SpecIR, Refinement]]:
        """Each mapping, with the spec that has it."""
        links: list[tuple[SpecIR, Refinement]] = []
        for name in self.names:
            ir = links[-1][1].abstract if links else self.concrete.ir
            links.append((ir, next(one for one in ir.refinements if one.name == name)))
        return links

    @cached_property
    def _programs(self) -> list[SpecProgram]:
        """The spec that each mapping leads to, with its parameters. Raises `Trapped`."""
        reference = self.concrete.reference()
        assert isinstance(reference, ReferenceSemantics)
        if (machine := reference.machine) is None:
            raise UsageError(f"CPython cannot run the mappings of {self.concrete.name}")
        with machine.entered():
            snapshot = next(one for one in machine.initial_states() if not isinstance(one, Trap))
        found = []
        for name in self.names:
            with machine.entered():
                machine, snapshot = machine.abstract(name, snapshot)
            found.append(machine.program)
        return found

    @cached_property
    def _middle(self) -> list[Universe]:
        """The classes of the specs in between, which may have the names of the concrete one's."""
        programs = self._programs[:-1]
        return [instantiate(one.spec, one.parameters, followed=True).universe for one in programs]

    @cached_property
    def _shape(self) -> SpecSchema:
        return shape_of(self._programs[-1].spec, self._programs[-1].parameters)

    def sources(self, variables: Collection[str]) -> frozenset[str]:
        """The concrete variables that these abstract ones are computed from."""
        for _, link in reversed(self._links()):
            pairs = zip(link.abstract.variables, link.mapping, strict=True)
            variables = {n for one, how in pairs if one.name in variables for n in state_read(how)}
        return frozenset(variables)

    def image(self, state: State) -> State | None:
        """As `computed`, once for all states that agree on what the mappings read."""
        key = tuple(state[at] for at in self._read)
        if key not in self._known:
            self._known[key] = self.computed(state)
        return self._known[key]

    def computed(self, state: State) -> State | None:
        """The abstract state; None if a mapping traps. Raises UsageError for other parameters."""
        try:
            universes = self.concrete.universe, *self._middle
            for (ir, link), universe in zip(self._links(), universes, strict=True):
                state = IREvaluator(ir, universe).abstract(link.name, state)
            shape = self._shape
        except Trapped:
            return None
        given = stored(sizes(shape.parameters))
        for name, wanted in stored(self.abstract.parameters).items():
            if given.get(name) != wanted:
                told = f"{name} = {given[name]}" if name in given else f"no {name}"
                raise UsageError(
                    f"the mapping gives {self.abstract.name} {told}, but the trace has {wanted}"
                )
        return with_capacity(self.abstract, lambda: self._adopted(shape, state))

    def _adopted(self, shape: SpecSchema, state: State) -> State:
        """The same state in the abstract instance's own nodes and classes."""
        universe = self.abstract.universe
        writer = _NodeRenamingCodec(shape.universe, universe)
        reader = ValueCodec(universe)
        return tuple(
            reader.decode(writer.encode(value, one.type), one.type, one.name)
            for one, value in zip(self.abstract.ir.variables, state, strict=True)
        )


class _NodeRenamingCodec(ValueCodec):
    """Writes nodes under the names of another universe: `participant1` as `rm1`."""

    def __init__(self, source: Universe, target: Universe) -> None:
        super().__init__(source)
        self._target = target

    def encode(self, value: Value, kind: Type) -> Json:
        if isinstance(kind, NodeType):
            value = self._target.nodes[kind.sort.name][value.index]
        return super().encode(value, kind)
