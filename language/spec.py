"""`Spec`: the base class of every spec, and the live object its methods run on."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from typing import Any, cast

from .cpython.program import Program, parameter_names, program_of
from .declare.computed import defer
from .declare.declarations import current_run, start
from .declare.members import CONSTRUCTOR
from .declare.parts import mix_in
from .ir.nodes import Durability
from .ir.types import DictType, MapType, NodeType
from .runtime.collections import Nodes, copied
from .runtime.conversion import adopt, freeze
from .schema.shape import Shape, shape_of, variable_attributes
from .values.core import Node, State


class Spec:
    """A protocol as state variables and atomic actions.

    An instance is one state of one instance of the protocol: `TwoPhaseCommit(rms=3)` is an initial
    state, and calling an action steps it, so a spec can be explored in a debugger as it is.
    Parameters are given by keyword (a node set by its size); state variables may be given too.
    """

    __shape: Any  # its `Program` or, under the reference interpreter, its `Shape`

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        own = vars(cls).get("__init__")
        if (
            inspect.isfunction(own)
            and len(inspect.signature(own).parameters) == 1
            and "__init__" not in own.__code__.co_names
            and CONSTRUCTOR not in vars(cls)
        ):
            del cls.__init__
            type.__setattr__(cls, CONSTRUCTOR, start(own))
        defer(cls)
        mix_in(cls)

    def __init__(self, **values: Any) -> None:
        if current_run() is not None:
            self.__init_for_reference(values)
            return
        names = parameter_names(cast(Any, type(self)))
        state = {name: value for name, value in values.items() if name not in names}
        program = program_of(
            type(self), {n: values[n] for n in values if n in names}, inferred_hint
        )
        if unknown := state.keys() - program.variables.keys():
            program_of(type(self), {name: values[name] for name in unknown}, inferred_hint)
        object.__setattr__(self, "__class__", program.by_hand)  # another one, if a flaw is on
        vars(self).update(program.parameters, _Spec__shape=program)
        vars(self).update(program.initial([one for one in program.variables if one not in state]))
        for name, value in state.items():
            setattr(self, name, value)
        if not state and hasattr(self, CONSTRUCTOR):
            getattr(self, CONSTRUCTOR)()

    def __init_for_reference(self, values: Mapping[str, Any]) -> None:
        names = {one.name for one in variable_attributes(type(self))}
        shape = shape_of(type(self), {n: v for n, v in values.items() if n not in names})
        object.__setattr__(self, "__class__", shape.spec)  # another one, if a flaw is on
        object.__setattr__(self, "_Spec__shape", shape)
        for name, value in shape.parameters.items():
            object.__setattr__(self, name, value)
        for name, variable in shape.variables.items():
            setattr(self, name, values.get(name, variable.initial))

    @classmethod
    def _from_state(cls, shape: Shape, state: State) -> Any:
        """A live object in a given state."""
        new = cls.__new__(cls)
        object.__setattr__(new, "_Spec__shape", shape)
        for name, value in shape.parameters.items():
            object.__setattr__(new, name, value)
        for name, value in zip(shape.variables, state, strict=True):
            object.__setattr__(new, name, adopt(value, shape.place(name)))
        return new

    def _copied(self) -> Any:
        """Another live object in the same state."""
        new = object.__new__(type(self))
        for name, value in vars(self).items():
            held = copied(value) if name in self.__shape.variables else value
            object.__setattr__(new, name, held)
        return new

    def _state(self) -> State:
        """The state this object is in, frozen."""
        if isinstance(self.__shape, Program):
            return self.__shape.state_of(self)
        return tuple(freeze(getattr(self, name)) for name in self.__shape.variables)

    def __setattr__(self, name: str, value: Any) -> None:
        shape = self.__shape
        if name in shape.variables:
            ours = isinstance(shape, Program)
            value = shape.stored(name, value) if ours else adopt(value, shape.place(name))
        elif not isinstance(getattr(type(self), name, None), property):
            what = "a parameter" if name in shape.parameters else "not declared"
            raise AttributeError(f"{type(self).__name__}.{name} cannot be set: it is {what}")
        object.__setattr__(self, name, value)

    def lose_volatile(self, node: Node | None = None) -> None:
        """Reset volatile variables to their initial values, as a crash does.

        With a node: its entry in every volatile map whose keys are nodes of its set. Without: the
        volatile variables that are not such maps, which belong to a process that is not a node.
        """
        if isinstance(self.__shape, Program):
            self.__shape.lose_volatile(self, node)
            return
        for name, variable in self.__shape.variables.items():
            if variable.durability is not Durability.VOLATILE:
                continue
            initial = adopt(variable.initial, self.__shape.place(name))
            by_node = isinstance(getattr(variable.type, "key", None), NodeType)
            if node is None and not by_node:
                setattr(self, name, initial)
            elif node is not None and by_node and _keyed_by(variable.type, node):
                if node in initial:
                    getattr(self, name)[node] = initial[node]
                else:
                    getattr(self, name).pop(node, None)

    def __repr__(self) -> str:
        names = getattr(self.__shape, "names", self.__shape.variables)
        inner = ", ".join(f"{name}={getattr(self, name, None)!r}" for name in names)
        return f"{type(self).__name__}({inner})"


def _keyed_by(kind: object, node: Node) -> bool:
    return (
        isinstance(kind, MapType | DictType)
        and isinstance(kind.key, NodeType)
        and kind.key.sort.name == node.sort.name
    )


def sizes(parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Parameters as they are given and shown: node sets by their size."""
    return {n: len(v) if isinstance(v, Nodes) else v for n, v in parameters.items()}


def inferred_hint(spec: Any, name: str) -> Any:
    """The annotation that the steps give a variable; None if they give none."""
    return next((one.annotation for one in variable_attributes(spec) if one.name == name), None)
