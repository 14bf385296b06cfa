"""Says for each function how its calls are recorded.

The code of the program, of libraries and of Python is followed by its instructions. Our own
functions are opaque, unless they are listed here.
"""

from __future__ import annotations

import re
from enum import Enum, auto
from types import CodeType

from quorate.harness.user_errors import is_foreign, is_quorates


class Role(Enum):
    """The ways to record a call."""

    FOLLOWED = auto()
    OPAQUE = auto()
    FORWARDING = auto()  # It has no effect besides those of the functions that it calls.
    SUBMIT = auto()
    JOB = auto()
    # The others are recorded as a whole, with all that they call.
    IGNORED = auto()
    POINT = auto()
    IMPORT = auto()
    ACQUIRE = auto()
    USE_LOCK = auto()
    NEW_THREAD = auto()
    START = auto()
    JOIN = auto()
    IS_ALIVE = auto()
    EXIT = auto()
    SLEEP = auto()
    CLOCK = auto()
    HASH = auto()


TRANSPARENT = Role.FOLLOWED, Role.OPAQUE, Role.FORWARDING, Role.SUBMIT, Role.JOB
"""The roles within which further calls are recorded."""
_OF_QUORATE = {
    Role.FORWARDING: """
        _with_points.operation _routed.routed _InterceptedBuiltin.__call__ _wall call_plain
        as_program.program submit.<genexpr> SimulatedLock.__getattr__ _invoke_callbacks
        _Callbacks.__iter__
    """,
    Role.IGNORED: """
        ThreadScheduler.trace_lines ScheduledThread._profile wait
        StepwiseOrder.run_others SimulatedLock.__init__ is_foreign is_servers_library actor
        current_group responsible_line Scheduler.numbered FaultTargets.hosted_call _keep.<lambda>
        _Watch._tick RealLocks.allow_switch _take_no_time ProbedFile.fire PoolJob.__init__
    """,
    Role.POINT: "ThreadScheduler.point",
    Role.SUBMIT: "submit",
    Role.JOB: "submit.job",
    Role.ACQUIRE: "SimulatedLock.acquire SimulatedLock._restore",
    Role.USE_LOCK: "SimulatedLock.release SimulatedLock.__exit__ SimulatedLock.locked",
    Role.START: "start",
    Role.JOIN: "join",
    Role.EXIT: "join_remaining",
    Role.SLEEP: "_sleep",
    Role.CLOCK: "Scheduler.time",
    Role.HASH: "_hash_of.numbered",
}
_OF_PYTHON = {
    # Only its owner changes the fields of an RLock, and the lock within it says who that is.
    Role.FORWARDING: """
        threading._RLock.acquire threading._RLock.release threading._RLock.__exit__
        threading._RLock._acquire_restore threading._RLock._release_save threading._RLock._is_owned
    """,
    Role.OPAQUE: """
        threading._RLock.locked threading._RLock.__repr__ threading.Thread.__repr__
        threading.enumerate threading.active_count
    """,
    Role.IGNORED: """
        threading.current_thread inspect.isawaitable functools.partialmethod.__get__
        abc.ABCMeta.__instancecheck__ abc.ABCMeta.__subclasscheck__
    """,
    Role.NEW_THREAD: "threading.Thread.__init__",
    Role.IS_ALIVE: "threading.Thread.is_alive",
}
_OURS = {name: role for role, names in _OF_QUORATE.items() for name in names.split()}
_PYTHONS = {name: role for role, names in _OF_PYTHON.items() for name in names.split()}
_SCHEDULING = re.compile(r"\.(harness|interleaving|watchdog)\b")
_OPAQUE_PACKAGES = "asyncio", "weakref", "_weakrefset"
"""Their state is also used by our loop, or changed when an object is freed."""


def role_of(code: CodeType, module: str) -> Role:
    """The role of a function."""
    file = code.co_filename
    name = code.co_qualname.replace("<locals>.", "")
    if is_foreign(file):
        return Role.FOLLOWED
    if is_quorates(file):
        return _OURS.get(name, Role.OPAQUE) if _SCHEDULING.search(module) else Role.OPAQUE
    if file.startswith("<frozen importlib"):
        return Role.IMPORT
    if module.partition(".")[0] in _OPAQUE_PACKAGES:
        return Role.OPAQUE
    return _PYTHONS.get(f"{module}.{name}", Role.FOLLOWED)
