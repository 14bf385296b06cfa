"""Rewrites a `with` that waits, or that a jump leaves, into the statements that it stands for."""

from __future__ import annotations

import ast
import inspect
from typing import Any

from quorate.support.annotations import signature_of

from .source import ParsedFunction, Untranslatable, code, name_of, rebuilt, standing_for, within

_ADVICE = (
    "use `Lock` or `Semaphore` of quorate.models.environment, a method under "
    "`@asynccontextmanager` or `@contextmanager`, or `try` with `finally`"
)
_LOCKS = {"Lock": "Lock", "Semaphore": "Semaphore", "BoundedSemaphore": "Semaphore"}


def suppressing(call: ast.Call, body: list[ast.stmt]) -> list[ast.stmt]:
    """A `try` for `with suppress(...)`."""
    caught = call.args[0] if len(call.args) == 1 else ast.Tuple(call.args, ast.Load())
    return [standing_for(ast.Try(body, [ast.ExceptHandler(caught, None, [])], [], []), call)]


def _methods(*, is_async: bool) -> tuple[str, str]:
    return ("__aenter__", "__aexit__") if is_async else ("__enter__", "__exit__")


def refuse_asyncio_lock(cls: Any, place: ast.expr) -> None:
    """Refuse a lock or a semaphore of asyncio, and name the library's."""
    ours = _LOCKS.get(cls.__name__) if getattr(cls, "__module__", "") == "asyncio.locks" else None
    if ours:
        theirs = f"`asyncio.{cls.__name__}`"
        message = f"a process cannot wait for an {theirs}, which needs an event loop"
        line = "from quorate.models.environment import Lock, Semaphore"
        raise Untranslatable(place, message, f"write `{line}`, and `{ours}` in place of {theirs}")


def require_manager(cls: Any, place: ast.expr, *, is_async: bool) -> None:
    """Refuse an object unless its class is a context manager whose exit ignores the exception."""
    enter, leave = _methods(is_async=is_async)
    methods = [inspect.getattr_static(cls, one, None) for one in (enter, leave)]
    if not all(map(inspect.isfunction, methods)) or cls.__module__.startswith("asyncio."):
        message = f"a process cannot wait in a `with` of `{ast.unparse(place)}`, or jump out of it"
        raise Untranslatable(place, message, _ADVICE)
    function = ParsedFunction.read(methods[1], cls, place)
    unknown = list(signature_of(function.python).parameters)[1:]
    for one in (one for part in function.node.body for one in within(part)):
        result = one.value if isinstance(one, ast.Return) else None
        if name_of(one) in unknown or (result and getattr(result, "value", True)):
            raise Untranslatable(one, f"{leave} looks at the exception, or may swallow it", _ADVICE)


def entering(
    place: ast.expr, target: ast.expr | None, body: list[ast.stmt], *, is_async: bool
) -> list[ast.stmt]:
    """A `try` with `finally` for the object of such a class."""
    enter, leave = _methods(is_async=is_async)

    def call(text: str) -> Any:
        (made,) = code(f"{'await ' * is_async}PLACE.{text}", PLACE=rebuilt(place))
        for part in ast.walk(made):
            vars(part).setdefault("origin", vars(place).get("origin"))
        return made

    first = call(f"{enter}()")
    if target:
        first = standing_for(ast.Assign([target], first.value, lineno=0), place)
    last = call(f"{leave}(None, None, None)")
    return [first, standing_for(ast.Try(body, [], [], [last]), place)]
