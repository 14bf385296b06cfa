"""`Spec`: the base class of every spec, and the live object its methods run on."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, cast

from quorate.support.annotations import annotations_of, signature_of

from .base.sources import note_class_file
from .collections.collections import Nodes
from .declare.computed import defer
from .declare.declarations import start
from .declare.members import CONSTRUCTOR
from .declare.parts import mix_in
from .process.declaration import ProcessMethod
from .values.core import Node, State

if TYPE_CHECKING:
    from .cpython.program import SpecProgram


class Spec:
    """A protocol as state variables and atomic actions.

    An instance is one state of one instance of the protocol: `TwoPhaseCommit(rms=3)` is an initial
    state, and calling an action steps it, so a spec can be explored in a debugger as it is.
    Parameters are given by keyword (a node set by its size); state variables may be given too.
    When you step a spec by hand, call its `@start` methods yourself. A false guard then raises
    `ActionDisabled`, and nothing that a step or a claim has changed is undone.

    An annotated attribute is a variable, unless it is a parameter, a flaw, a `ClassVar` or `Final`.
    One like `limit = 3` is a constant if no step changes it. If it is an int, a bool or an
    enumeration, you can set it like a parameter, so read it as `self.limit`.

    An initial value can use the declarations above it, as in `majority = len(nodes) // 2 + 1`.
    Python hides those names inside a comprehension and in a subclass, so use a `@start` method
    there. `__init__(self)` counts as the first start method, and must not call `super().__init__`.

    A failed `assert` or an uncaught `raise` in a step violates the claim `assertions`. If a step
    raises an exception by accident, even ahead of a guard that is false, or takes ten seconds of
    CPU time, the verdict is `error`. What a step prints is shown only in a counterexample.
    """

    __quorate_spec__ = True
    if TYPE_CHECKING:
        __shape: SpecProgram

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        if "__annotate_func__" in vars(cls):  # Python 3.14 adds it, and it looks like a method.
            cls.__annotations__ = annotations_of(cls)
        own = vars(cls).get("__init__")
        if (
            inspect.isfunction(own)
            and len(signature_of(own).parameters) == 1
            and "__init__" not in own.__code__.co_names
            and CONSTRUCTOR not in vars(cls)
        ):
            del cls.__init__
            type.__setattr__(cls, CONSTRUCTOR, start(own))
        note_class_file(cls)
        defer(cls)
        mix_in(cls)
        members = (one for base in cls.__mro__ for one in vars(base).values())
        if any(isinstance(one, ProcessMethod) for one in members):
            from .process.expansion import expand

            expand(cls)

    def __init__(self, **values: Any) -> None:
        from .cpython.program import parameter_names, program_of

        names = parameter_names(cast(Any, type(self)))
        state = {name: value for name, value in values.items() if name not in names}
        given = {name: value for name, value in values.items() if name in names}
        program = program_of(type(self), given, inferred_hint)
        if unknown := state.keys() - program.variables.keys():
            program_of(type(self), {name: values[name] for name in unknown}, inferred_hint)
        object.__setattr__(self, "__class__", program.by_hand)  # another one, if a flaw is on
        vars(self).update(program.parameters, _Spec__shape=program)
        vars(self).update(program.initial([one for one in program.variables if one not in state]))
        for name, value in state.items():
            setattr(self, name, value)
        if not state and hasattr(self, CONSTRUCTOR):
            getattr(self, CONSTRUCTOR)()

    def _state(self) -> State:
        """The state this object is in, frozen."""
        return self.__shape.state_of(self)

    def __setattr__(self, name: str, value: Any) -> None:
        shape = self.__shape
        if name in shape.variables:
            value = shape.stored(name, value)
        elif not inspect.isdatadescriptor(inspect.getattr_static(type(self), name, None)):
            what = "a parameter" if name in shape.parameters else "not declared"
            raise AttributeError(f"{type(self).__name__}.{name} cannot be set: it is {what}")
        object.__setattr__(self, name, value)

    def lose_volatile(self, node: Node | None = None) -> None:
        """Reset volatile variables to their initial values, as a crash does.

        With a node: its entry in every volatile map whose keys are nodes of its set. Without: the
        volatile variables that are not such maps, which belong to a process that is not a node.
        """
        self.__shape.lose_volatile(self, node)

    def __repr__(self) -> str:
        names = self.__shape.names
        inner = ", ".join(f"{name}={getattr(self, name, None)!r}" for name in names)
        return f"{type(self).__name__}({inner})"


def sizes(parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Parameters as they are given and shown: node sets by their size."""
    return {n: len(v) if isinstance(v, Nodes) else v for n, v in parameters.items()}


def inferred_hint(spec: Any, name: str) -> Any:
    """The annotation that the steps give a variable; None if they give none."""
    from .schema.shape import variable_attributes

    return next((one.annotation for one in variable_attributes(spec) if one.name == name), None)
