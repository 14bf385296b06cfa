"""The reads and writes of calls to native functions, by the rules of `effects`."""

from __future__ import annotations

import _thread
import gc
import heapq
import io
import sys
import threading
import types
import weakref
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from . import effects
from .accesses import AccessLog
from .classes import (
    ADAPTERS,
    ATOMS,
    CURSORS,
    FROZEN,
    MAPPINGS,
    MUTABLE,
    NATIVE_METHODS,
    SEQUENCES,
    native_base,
)
from .operands import EMPTY
from .steps import FINALIZER, Irreducible

_WITHOUT_EFFECT = {id, callable, isinstance, issubclass, globals, _thread.get_ident, sys.exc_info}
_DISTURBING = {sys.settrace, sys.setprofile, gc.collect, gc.enable, sys.getrefcount}
_ON_HEAPS = {heapq.heappush, heapq.heappop, heapq.heapify, heapq.heapreplace, heapq.heappushpop}
_BY_NAME: dict[object, Callable[[AccessLog, Any, str], None]] = {
    getattr: effects.load_attribute,
    hasattr: effects.load_attribute,
    setattr: effects.store_attribute,
    delattr: partial(effects.store_attribute, deletes=True),
}
_OF_OBJECT = {"__getattribute__": getattr, "__setattr__": setattr, "__delattr__": delattr}
_MOVING = {"append", "appendleft", "popleft", "clear", "reverse"}
"""The methods of lists and deques that do not look into elements or arguments."""
_READING = {"copy", "count", "index", "isdisjoint", "issubset", "issuperset", "union"}
_READING |= {"difference", "intersection", "__contains__", "__len__", "__iter__", "__eq__"}
_LOOKING_UP = {"format", "format_map", "translate", "__mod__", "__rmod__"}
"""The methods of texts that can reach the attributes and the missing keys of their arguments."""


def call_operands(log: AccessLog, *operands: object) -> None:
    """A call as it lies on the stack, where the slot for `self` may be empty."""
    call(log, *[operand for operand in operands if operand is not EMPTY])


def call_unpacking(log: AccessLog, *operands: Any) -> None:
    """`function(*arguments, **options)`."""
    function, arguments, *options = (operand for operand in operands if operand is not EMPTY)
    for collection in (arguments, *options):
        effects.iterate(log, collection)
    if type(arguments) in (tuple, list) and all(type(named) is dict for named in options):
        call(log, function, *arguments, *(value for named in options for value in named.values()))
    else:
        effects.require_python(log, function)


def call(log: AccessLog, function: Any, *arguments: Any) -> None:
    """A call. The values of keywords follow the other arguments."""
    kind = type(function)
    if _sets_native_finalizer(function, arguments):
        raise Irreducible(FINALIZER)
    if kind is types.FunctionType:
        if function.__kwdefaults__:
            log.read(function.__kwdefaults__)
    elif kind is types.MethodType:
        call(log, function.__func__, function.__self__, *arguments)
    elif kind is types.GenericAlias:
        call(log, function.__origin__, *arguments)
    elif kind is partial:
        log.read(function.keywords)
        call(log, function.func, *function.args, *arguments, *function.keywords.values())
    elif kind in NATIVE_METHODS and arguments:
        _call_method(log, function.__name__, *arguments)
    elif kind in (types.BuiltinFunctionType, types.MethodWrapperType):
        if function.__self__ is None or type(function.__self__) is types.ModuleType:
            _call_function(log, function, arguments)
        else:
            _call_method(log, function.__name__, function.__self__, *arguments)
    elif _is_pools_reference(function, arguments):
        pass
    elif native_base(kind) is type:
        _construct(log, function, arguments)
    elif native_base(kind) is not object:
        log.opaque()


def _sets_native_finalizer(function: Any, arguments: tuple[Any, ...]) -> bool:
    """True if it gives a weak reference a callback of whose call the interpreter will not tell."""
    is_weak = function is weakref.ref or function is weakref.proxy
    reported = types.FunctionType, types.MethodType, types.NoneType
    return is_weak and any(type(callback) not in reported for callback in arguments[1:])


def _is_pools_reference(function: Any, arguments: tuple[Any, ...]) -> bool:
    """True if it makes or calls a weak reference to a pool, whose end would run a finalizer."""
    if function is weakref.ref and arguments:
        return type(arguments[0]) is ThreadPoolExecutor
    return type(function) is weakref.ref and type(function()) is ThreadPoolExecutor


def _construct(log: AccessLog, cls: type, arguments: tuple[Any, ...]) -> None:
    base = native_base(cls)
    if issubclass(cls, BaseExceptionGroup):
        log.opaque()
    if base is partial and arguments and type(arguments[0]) is partial:
        log.read(arguments[0].keywords)  # They are copied.
    if base in (object, BaseException, super, partial) or (cls is type and len(arguments) == 1):
        return
    if cls in (list, tuple) and arguments:
        effects.iterate(log, arguments[0])
    elif base in effects.CONSTRUCTED:
        effects.inspect(log, *arguments)
    else:
        log.opaque()


def _call_function(log: AccessLog, function: Any, arguments: tuple[Any, ...]) -> None:
    if function in _DISTURBING:
        raise Irreducible(f"it calls {function.__module__}.{function.__name__}")
    if function is len and arguments:
        effects.measure(log, arguments[0])
    elif function is next and arguments:
        effects.iterate(log, arguments[0])
    elif function is vars and arguments:
        effects.load_attribute(log, arguments[0], "__dict__")
    elif function in effects.PURE:
        effects.inspect(log, *arguments)
    elif function in _BY_NAME and len(arguments) > 1 and type(arguments[1]) is str:
        log.key(arguments[1])  # The name may be another in each run.
        _BY_NAME[function](log, *arguments[:2])
    elif function in _ON_HEAPS and arguments:
        effects.update(log, arguments[0], arguments[1:])
    elif function is print and is_output_dropped() and _are_atoms(arguments):
        pass
    elif function not in _WITHOUT_EFFECT:
        log.opaque()


def _call_method(log: AccessLog, name: str, owner: Any, *arguments: Any) -> None:
    base = native_base(type(owner))
    if name in _OF_OBJECT:
        _call_function(log, _OF_OBJECT[name], (owner, *arguments))
    elif name.startswith(("__reduce", "__getstate", "__dir", "__missing")):
        log.opaque()
    elif base in MUTABLE:
        _call_on_collection(log, name, owner, arguments)
    elif base in ATOMS and name in _LOOKING_UP and not _are_atoms(arguments):
        log.opaque()
    elif base in ATOMS or base in FROZEN or base in CURSORS or base in ADAPTERS:
        effects.inspect(log, owner, *arguments)
    elif base is types.GeneratorType:
        effects.resume(log, owner)
    elif base is type and name == "__new__":
        _construct(log, owner, arguments[1:])
    elif base is BaseException and name == "__init__":
        log.write(owner)
    elif (base, name) not in ((object, "__init__"), (threading.local, "__init__")):
        log.opaque()


def _call_on_collection(log: AccessLog, name: str, owner: Any, arguments: tuple[Any, ...]) -> None:
    base = native_base(type(owner))
    if base in MAPPINGS and name in ("keys", "values", "items"):
        return
    if name == "__getitem__" and arguments:
        effects.load_item(log, owner, arguments[0])
    elif base in MAPPINGS and name in ("get", "setdefault", "pop") and arguments:
        # An OrderedDict takes keywords, so its key need not come first.
        for key in arguments[:1] if base is dict else arguments:
            effects.contains(log, key, owner)
            if name == "pop":
                effects.delete_item(log, owner, key)
            elif name == "setdefault" and not effects.has_key(owner, key):
                effects.store_item(log, None, owner, key)
    elif base in SEQUENCES and (name in _MOVING or (name == "pop" and _are_atoms(arguments))):
        effects.change(log, owner)
    elif name in _READING:
        effects.inspect(log, owner, *arguments)
    else:
        effects.update(log, owner, arguments)


def is_output_dropped() -> bool:
    """True if `print` goes to a standard stream of the process, which no run reads."""
    return type(sys.stdout) is io.TextIOWrapper and getattr(sys.stdout, "name", None) in (1, 2)


def _are_atoms(values: tuple[Any, ...]) -> bool:
    return all(type(value) in ATOMS for value in values)
