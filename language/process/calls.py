"""Refuses calls that would silently do nothing: a missing `await`, or a misspelled point."""

from __future__ import annotations

import ast
import contextlib
import inspect
from collections.abc import Mapping

from ..declare.members import spec_classes
from ..declare.processes import expansion_of
from .declaration import ProcessMethod, point
from .source import MissingSourceError, ParsedFunction, Untranslatable, name_of


def require_right_calls(spec: type, points: Mapping[str, set[str]]) -> None:
    """Read every method of a class, given the names of the points of each process."""
    for owner in spec_classes(spec):
        for name, member in vars(owner).items():
            method = member.function if isinstance(member, ProcessMethod) else member
            if inspect.isfunction(method) and name not in expansion_of(owner).generated:
                with contextlib.suppress(MissingSourceError):
                    _check(spec, ParsedFunction.read(method, owner), points)


def _check(spec: type, function: ParsedFunction, points: Mapping[str, set[str]]) -> None:
    nodes = list(ast.walk(function.node))
    awaited = {one.value for one in nodes if isinstance(one, ast.Await)}
    own = [one.arg for one in function.node.args.args[:1]]
    for call in (one for one in nodes if isinstance(one, ast.Call) and one not in awaited):
        called = None
        match call.func, call.args:
            case ast.Attribute(ast.Attribute(_, name), "at"), [ast.Constant(given), *_]:
                if name in points and given not in points[name]:
                    advice = f"it has {', '.join(sorted(points[name]))}"
                    raise Untranslatable(call, f"the process {name} has no point {given!r}", advice)
            case ast.Attribute(inner, name), _ if name_of(inner) in own:
                called = inspect.getattr_static(spec, name, None)
            case ast.Name(name), _ if name not in function.locals:
                called = function.outer(name)
        is_coroutine = isinstance(called, ProcessMethod) or inspect.iscoroutinefunction(called)
        if called is point or is_coroutine:
            message = f"without `await`, `{ast.unparse(call)}` does nothing"
            raise Untranslatable(call, message, "await it in a process; an action is atomic")
