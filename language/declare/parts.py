"""Named parts: a mixin that a spec has several times, such as two networks.

`control = part(Network)` compiles the mixin again with `control_` before each of its own names, and
makes that copy a base of the spec. `self.control.send` is another spelling of `self.control_send`.
"""

from __future__ import annotations

import ast
import inspect
import linecache
import re
import sys
import typing
from collections.abc import Iterator
from typing import Any, TypeVar

from quorate.support.annotations import annotations_of
from quorate.support.errors import UsageError
from quorate.support.files import lines_of

from ..base.diagnostics import read_source
from ..base.kinds import PropertyKind
from ..base.sources import class_file
from .declarations import is_spec_itself, mark_of
from .part_bounds import require_own_bounds
from .processes import expansion_of
from .temporal import FairnessDeclaration

S = TypeVar("S")

_NAMING = re.compile(r"between|at_most|\w+_fairness|always_possible|leads_to|\w*eventually\w*")
"""Functions whose string arguments name members of the class."""


def part(mixin: type[S]) -> S:
    """A named copy of a mixin.

    After `control = part(UnorderedNetwork[Command])`, steps call `self.control.send(...)`.
    Elsewhere the name is a prefix of parameters, variables, steps and hooks: `control_lossy`.

    A type that names such a parameter needs the prefix too. So with `lives = part(Incarnations)`,
    write `Annotated[int, between(0, "lives_max_incarnation")]` in place of `Incarnation`.

    A mixin of your own can be a part if it inherits from no other mixin, and never passes `self` to
    a function. Its methods, and each type that names one of its parameters, must be written inside
    its class.
    """
    return typing.cast(S, NamedMixin(mixin))


class _TooEarlyError(UsageError, AttributeError):
    """A part has its members only once the class of the spec exists."""


class NamedMixin:
    """A part in the body of a spec class. `members` are the names that its mixin declares."""

    def __init__(self, given: Any) -> None:
        self.mixin = typing.get_origin(given) or given
        self.arguments = typing.get_args(given)
        bases = set(getattr(self.mixin, "__bases__", ())) - {typing.Generic}
        if len(bases) != 1 or not is_spec_itself(*bases):
            raise UsageError(f"part() takes a class that derives from Spec alone, not {given!r}")
        names = (*vars(self.mixin), *annotations_of(self.mixin))
        self.members = frozenset(name for name in names if not name.startswith("__"))
        self.prefix = ""

    def __getattr__(self, name: str) -> Any:
        if name not in vars(self).get("members", ()):
            raise AttributeError(f"the part has no {name!r}")
        names = (key for key, one in sys._getframe(1).f_locals.items() if one is self)
        full = f"{next(names, 'PART')}_{name}"
        raise _TooEarlyError(f'a class body names a member of a part in quotes: write "{full}"')

    def __get__(self, spec: object, owner: type) -> Any:
        return self if spec is None else _SpecMixinProxy(spec, self.prefix)


class _SpecMixinProxy:
    """A part of a live spec."""

    def __init__(self, spec: object, prefix: str) -> None:
        vars(self).update(_spec=spec, _prefix=prefix)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._spec, self._prefix + name)

    def __setattr__(self, name: str, value: object) -> None:
        setattr(self._spec, self._prefix + name, value)


def members_of(spec: type) -> set[tuple[str, str]]:
    """The pairs of part and member that a spec class has. A process counts as a part."""
    found = (one for owner in spec.__mro__ for one in vars(owner).items())
    mixins = ((name, one) for name, one in found if isinstance(one, NamedMixin))
    return {(name, own) for name, one in mixins for own in one.members} | expansion_of(spec).members


def mix_in(spec: Any) -> None:
    """Give a new spec class a base for each of its parts."""
    for name, one in list(vars(spec).items()):
        if not isinstance(one, NamedMixin):
            continue
        if one.prefix or name in annotations_of(spec):
            raise UsageError(f"write `{name} = part(...)`, without an annotation")
        one.prefix = f"{name}_"
        for taken in (name, *(one.prefix + member for member in sorted(one.members))):
            if any(taken in vars(base) for base in spec.__mro__[1:]):
                raise UsageError(f"{spec.__name__} already has {taken}: rename the part {name}")
        base = _copy(one)
        written = vars(spec).get("__orig_bases__", spec.__bases__)
        spec.__orig_bases__ = (base[one.arguments] if one.arguments else base, *written)
        spec.__bases__ = (base, *spec.__bases__)


def _copy(one: NamedMixin) -> Any:
    """Compile a mixin under its prefix. The lines of the copy keep their numbers."""
    module = sys.modules[one.mixin.__module__]
    name = one.mixin.__qualname__
    try:
        file = class_file(one.mixin)
        text = read_source(file)
        (written,) = _defining(name, text)
    except (OSError, TypeError, ValueError):
        raise UsageError(f"part() needs {name} defined once, at the top of a file") from None
    require_own_bounds(written, vars(module), one.members)
    lines = [f"{line}\n".encode() for line in lines_of(text)]
    for row, column in sorted(set(_uses(written, one, lines)), reverse=True):
        lines[row - 1] = lines[row - 1][:column] + one.prefix.encode() + lines[row - 1][column:]
    text = b"".join(lines).decode()
    path = f"{file} ({name} as {one.prefix[:-1]})"
    linecache.cache[path] = len(text), None, text.splitlines(keepends=True), path
    made: dict[str, Any] = {}
    exec(compile(ast.Module([*_defining(name, text)], []), path, "exec"), vars(module), made)
    _require_renamed(made[name], one, path)
    return made[name]


def _require_renamed(copy: type, one: NamedMixin, path: str) -> None:
    """Refuse functions and names from outside the class: they would mean members of the spec."""
    for name, member in vars(copy).items():
        used: list[object] = [] if name in expansion_of(copy).generated else [member]
        if isinstance(member, FairnessDeclaration):
            used = [step for step in member.steps if isinstance(step, str)]
        elif mark := mark_of(member):
            used += [mark.when, mark.once, *mark.ranking, *(mark.assuming or ())]
        elif not inspect.isfunction(member):
            continue
        for found in used:
            outside = inspect.isfunction(found) and inspect.getfile(inspect.unwrap(found)) != path
            if outside or (isinstance(found, str) and found in one.members - vars(copy).keys()):
                raise UsageError(
                    f"{copy.__name__} cannot be a part: {name.removeprefix(one.prefix)} uses "
                    f"{getattr(found, '__name__', found)} from outside the class, where names get "
                    "no prefix. Write it out in the class"
                )


def _defining(name: str, text: str) -> list[ast.ClassDef]:
    return [n for n in ast.parse(text).body if isinstance(n, ast.ClassDef) and n.name == name]


def _uses(node: Any, one: NamedMixin, lines: list[bytes]) -> Iterator[tuple[int, int]]:
    """The lines and byte columns at which a class names its own members."""
    names = one.members
    scope = vars(sys.modules[one.mixin.__module__])
    seen: set[str] = set()
    for statement in node.body:
        inner = set()
        if isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef):
            start = lines[statement.lineno - 1].index(b" " + statement.name.encode() + b"(")
            yield statement.lineno, start + 1
            inner = {found for line in statement.body for found in ast.walk(line)}
            yield from _through_self(statement, one)
        for found in ast.walk(statement):
            match found:
                case ast.Name(name, context) if found not in inner and name in names:
                    if name in seen or isinstance(context, ast.Store):
                        seen.add(name)
                        yield found.lineno, found.col_offset
                case ast.Call(ast.Name(name) | ast.Attribute(attr=name)):
                    if _NAMING.fullmatch(getattr(scope.get(name), "__name__", name)):
                        yield from _in_strings(found, names)
        seen.add(getattr(statement, "name", ""))


def _through_self(
    method: ast.FunctionDef | ast.AsyncFunctionDef, one: NamedMixin
) -> Iterator[tuple[int, int]]:
    member = vars(one.mixin).get(method.name)
    if isinstance(member, staticmethod):
        return
    mark = mark_of(member)
    of_steps = mark and isinstance(mark.kind, PropertyKind) and mark.kind.of_steps
    positional = *method.args.posonlyargs, *method.args.args
    selves = [argument.arg for argument in positional[: 2 if of_steps else 1]]
    owners = set()
    for found in ast.walk(method):
        match found:
            case ast.Attribute(ast.Name(owner), name) if owner in selves:
                owners.add(found.value)
                if name in one.members:
                    yield found.end_lineno or 0, (found.end_col_offset or 0) - len(name.encode())
            case ast.Name(owner) if owner in selves and found not in owners:
                raise UsageError(f"{method.name} passes `{owner}` on: in a part, pass the values")


def _in_strings(call: ast.Call, names: frozenset[str]) -> Iterator[tuple[int, int]]:
    for argument in (*call.args, *(one.value for one in call.keywords if one.arg != "per")):
        for found in ast.walk(argument):
            if isinstance(found, ast.Constant) and isinstance(text := found.value, str):
                for word in re.finditer(r"(?<![.\w])\w+", text):
                    if word[0] in names:
                        before = len(text[: word.start()].encode())
                        yield found.lineno, found.col_offset + 1 + before
