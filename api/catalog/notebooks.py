"""The rules for a notebook, where several specs and several versions of a class live together."""

from __future__ import annotations

import inspect
import typing
from collections.abc import Iterator

from quorate.language.base.sources import in_notebook, is_generated
from quorate.language.cpython.reachable_code import ReachableCode
from quorate.language.declare.parts import NamedMixin
from quorate.language.spec import Spec
from quorate.support.annotations import annotations_of
from quorate.support.errors import UsageError

from .objects import module_of


def names_another_spec(name: str, spec: type) -> bool:
    """True if a spec's notebook has a spec of this name that it neither is nor extends.

    Names are compared, so that a claim stays in force when its spec's cell is run again.
    """
    other = vars(module_of(spec)).get(name)
    if not (in_notebook(spec) and isinstance(other, type) and issubclass(other, Spec)):
        return False
    return other.__name__ not in {base.__name__ for base in spec.__mro__}


def require_present_classes(spec: type) -> None:
    """Raise UsageError if a spec holds on to a class that a cell has replaced since."""
    if not in_notebook(spec):
        return
    classes = list(ReachableCode(spec, ()).classes)
    for cls in classes:  # It grows on the way.
        if in_notebook(cls):
            classes += [used for used in _declared_with(cls) if used not in classes]
    # A part is a copy of its mixin, under the same name.
    parts = {mixin.__qualname__: mixin for cls in classes for mixin in _mixins_of(cls)}
    for cls in filter(in_notebook, classes):
        name = cls.__qualname__
        present = vars(module_of(cls)).get(name)
        if name == spec.__qualname__ or not isinstance(present, type):
            continue
        if parts.get(name, cls) not in present.__mro__:
            raise UsageError(
                f"{spec.__name__} still uses an earlier definition of {name}\n"
                f"  help: run the cells that use {name} again, down to that of {spec.__name__}"
            )


def require_source(function: object) -> None:
    """Raise UsageError for code that the scheduler could not tell from Python's generated code."""
    code = getattr(function, "__code__", None)
    if code is not None and is_generated(code.co_filename):
        raise UsageError(
            f"{code.co_qualname} has no source, so the scheduler cannot follow its lines\n"
            "  help: define it in a file or a notebook, not with `python -c` or `exec`"
        )


def _mixins_of(cls: type) -> Iterator[type]:
    return (member.mixin for member in vars(cls).values() if isinstance(member, NamedMixin))


def _declared_with(cls: type) -> Iterator[type]:
    """The classes in the bases of a class, in its annotations, and in those of its methods."""
    hints = [*cls.__bases__, *vars(cls).get("__orig_bases__", ()), *annotations_of(cls).values()]
    for method in filter(inspect.isfunction, vars(cls).values()):
        hints += annotations_of(method).values()
    for hint in hints:  # It grows on the way.
        hints += typing.get_args(hint)
        if isinstance(hint, type):
            yield hint
