"""The variant of a spec in which an uncaught exception waits while its `finally` blocks run.

It has a further local and further points, and does not compile. It takes the same steps as the spec
until a step fails, so a check needs it only then. The same goes for the further variant whose loops
keep their iterators, and a change under a loop that cannot be followed.
"""

from __future__ import annotations

import traceback
from typing import TypeVar, cast

from ..base.kinds import TrapKind
from ..base.origin import LANGUAGE_FOLDER
from ..cpython.failures import trap_of
from ..declare.flaws import GENERATED
from ..declare.processes import CURSOR, UNWINDING
from ..values.labels import Trap, Trapped
from .cursors import Cursor

S = TypeVar("S", bound=type)
Failure = tuple[str, str, str, int | None]
"""The fields of a `Trap`, as plain values."""


def unwinding(spec: S, *, cursors: bool = False) -> S:
    """The variant of a spec class."""
    same = {name: getattr(spec, name) for name in ("__module__", "__qualname__", "__doc__")}
    own = {GENERATED: True, UNWINDING: staticmethod(lambda: (_failure_of, _error_of))}
    own |= {CURSOR: staticmethod(Cursor)} if cursors else {}
    return cast(S, type(spec.__name__, (spec,), same | own))


def _failure_of(error: BaseException) -> Failure:
    files = {frame.f_code.co_filename for frame, _ in traceback.walk_tb(error.__traceback__)}
    trap = trap_of(error, {one for one in files if not one.startswith(LANGUAGE_FOLDER)})
    return trap.kind.value, trap.subject, trap.message, trap.line


def _error_of(failure: Failure) -> Trapped:
    return Trapped(Trap(TrapKind(failure[0]), *failure[1:]))
