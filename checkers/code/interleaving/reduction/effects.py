"""The reads and writes that the interpreter makes for an operator, an attribute or a variable.

Each function is called before the operation. It notes at least what native code will touch, and
leaves out the Python code that this calls, which is followed by itself. Whatever is not listed is
opaque. State that only opaque steps change needs no reads, since they depend on every step.
"""

from __future__ import annotations

import gc
import math
import threading
import types
from collections import defaultdict
from typing import Any

from quorate.harness.user_errors import is_own

from .accesses import SIZE, AccessLog
from .classes import (
    ADAPTERS,
    ATOMS,
    CURSORS,
    FROZEN,
    INERT,
    MAPPINGS,
    MISSING,
    MUTABLE,
    NATIVE_METHODS,
    SEQUENCES,
    VIEWS,
    WITH_PLAIN_ATTRIBUTES,
    attributes_of,
    class_attribute,
    forget_classes,
    is_plain_key,
    is_special,
    native_base,
)
from .steps import WHOLE, Identity

PURE = frozenset(
    {abs, all, any, ascii, bin, chr, divmod, format, hash, hex, iter, len, max, min, next, oct}
    | {ord, pow, repr, round, sorted, sum, math.ceil, math.floor, math.isclose, math.sqrt}
)
"""The functions that only look into their arguments, call them, and advance them if iterators."""
CONSTRUCTED = ATOMS | MUTABLE | FROZEN | ADAPTERS | {object, BaseException, types.SimpleNamespace}
"""The classes whose constructors are pure in the same sense."""
FIXED_ATTRIBUTES = frozenset(
    {"_lock", "_cond", "_condition", "mutex", "not_empty", "not_full", "all_tasks_done"}
)
"""The attributes that lead from a condition, a queue or the like to its lock."""
_CLASSES = object()
"""Stands for all classes, so that a lookup is one read however many bases it goes through."""
_MOST_OBJECTS = 2000
_HARMLESS_DESCRIPTORS = {
    *NATIVE_METHODS,
    types.FunctionType,
    types.ClassMethodDescriptorType,
    staticmethod,
    type(vars(Identity)["number"]),
}
_FIELDS = types.MemberDescriptorType, types.GetSetDescriptorType
_ALWAYS_TRUE = BaseException, types.BuiltinFunctionType, types.MethodType


def opaque(log: AccessLog, *_: object) -> None:
    """An operation that may do anything."""
    log.opaque()


def introduce(log: AccessLog, value: object) -> None:
    """Number a value that is stored. The earlier that is, the more runs agree on its number."""
    if type(value) in MUTABLE:
        log.identity(value)


# -- values ----------------------------------------------------------------------------------------


def inspect(log: AccessLog, *values: Any) -> None:
    """All that a pure function may do with values, and with everything in them."""
    log.work.uses_results = True
    todo = [value for value in values if type(value) not in ATOMS]
    seen: set[int] = set()
    for value in todo:  # It grows on the way.
        if len(seen) > _MOST_OBJECTS:
            log.opaque()
            return
        if id(value) not in seen:
            seen.add(id(value))
            todo += [part for part in _inspected_parts(log, value) if type(part) not in ATOMS]


def _inspected_parts(log: AccessLog, value: Any) -> list[Any]:
    base = native_base(type(value))
    if base is object and "keys" in (attributes_of(value) or ()):
        log.opaque()  # `dict` calls it, and it may be native.
    if base in INERT or _is_pure(value, base):
        return []
    if base is types.GeneratorType:
        resume(log, value)
        return []
    if base is types.MethodType and type(value.__func__) is types.FunctionType:
        return []
    if base in MUTABLE:
        _read_contents(log, value)
    elif base in CURSORS or base in ADAPTERS:
        change(log, value)
    elif not (base in FROZEN or base in VIEWS):
        log.opaque()
        return []
    return [part for part in gc.get_referents(value) if part is not type(value)]


def _is_pure(value: Any, base: type) -> bool:
    if base is type:
        return native_base(value) in CONSTRUCTED
    return base is types.BuiltinFunctionType and value in PURE


def _read_contents(log: AccessLog, collection: object) -> None:
    log.work.uses_contents = True
    log.read(collection)


def change(log: AccessLog, collection: object) -> None:
    """Any change of a collection or an iterator itself."""
    log.work.uses_contents = True
    log.write(collection)


def resume(log: AccessLog, generator: Any) -> None:
    """The next turn of a generator. It stands for its local variables."""
    if not generator.gi_running and generator.gi_yieldfrom is not None:
        iterate(log, generator.gi_yieldfrom)  # `close` and `throw` reach it without an instruction.
    log.write(generator)
    log.work.generators.append(log.identity(generator))


def measure(log: AccessLog, value: object) -> None:
    """The length or the truth of a value."""
    base = native_base(type(value))
    if base in MUTABLE:
        log.read(value, SIZE)
    elif not (base in INERT or base in FROZEN or base in _ALWAYS_TRUE):
        inspect(log, value)


def iterate(log: AccessLog, value: object) -> None:
    """Going through a value, without looking into its elements."""
    kind = type(value)
    if kind in MUTABLE:
        log.read(value)
    elif kind is types.GeneratorType:
        resume(log, value)
    elif kind in CURSORS:
        log.write(value)
        _read_source(log, value)
    elif kind in VIEWS:
        _read_source(log, value)
    elif kind not in FROZEN:
        inspect(log, value)


def _read_source(log: AccessLog, cursor: object) -> None:
    for source in gc.get_referents(cursor):
        if native_base(type(source)) in MUTABLE:
            _read_contents(log, source)


def loop(log: AccessLog, iterator: object) -> None:
    """The next iteration of a `for`. Its iterator is private, unless `begin_loop` has met it."""
    if type(iterator) in CURSORS and not log.known(iterator):
        _read_source(log, iterator)
    else:
        iterate(log, iterator)


def begin_loop(log: AccessLog, value: object) -> None:
    """`iter`. The iterators of dicts, sets and deques remember a state, to notice changes."""
    if type(value) is not list:
        iterate(log, value)


def update(log: AccessLog, target: object, value: object) -> None:
    """An operator such as `+=`."""
    if native_base(type(target)) in MUTABLE:
        change(log, target)
    inspect(log, target, value)


def remainder(log: AccessLog, left: object, right: object) -> None:
    """`%`, by which a text looks up keys, and so may add them."""
    if native_base(type(right)) is defaultdict:
        log.opaque()
    inspect(log, left, right)


# -- items -----------------------------------------------------------------------------------------


def part_at(log: AccessLog, collection: Any, key: Any) -> Identity:
    """The part of a mutable collection that a key or an index selects."""
    base: Any = native_base(type(collection))
    if base in MAPPINGS and is_plain_key(key):
        return log.key(key)
    if base in SEQUENCES and type(key) is int:  # A change of its length writes the whole.
        return log.key(key + base.__len__(collection) if key < 0 else key)
    inspect(log, key)
    log.work.uses_contents = True
    return WHOLE


def contains(log: AccessLog, key: object, collection: object) -> None:
    """`key in collection`."""
    log.work.uses_results = True
    if native_base(type(collection)) in MAPPINGS:
        log.read(collection, part_at(log, collection, key))
    else:
        inspect(log, key, collection)


def load_item(log: AccessLog, collection: Any, key: object) -> None:
    """`collection[key]`."""
    base = native_base(type(collection))
    if base in MUTABLE:
        log.read(collection, part_at(log, collection, key))
        if base is defaultdict and not has_key(collection, key):
            store_item(log, None, collection, key)
            inspect(log, vars(defaultdict)["default_factory"].__get__(collection))
            log.work.uses_contents = True
    elif base in ATOMS or base is tuple or (base is type and _makes_alias(collection)):
        inspect(log, key)
    elif base is not object:
        log.opaque()


def _makes_alias(cls: type) -> bool:
    """True if a subscript only gives a class its parameters, as in `Queue[int]`."""
    method = class_attribute(cls, "__class_getitem__")
    return cls in MUTABLE or (type(method) is classmethod and method.__func__ is types.GenericAlias)


def store_item(log: AccessLog, value: object, collection: Any, key: object) -> None:
    """`collection[key] = value`."""
    base = native_base(type(collection))
    if base in MUTABLE:
        log.write(collection, part_at(log, collection, key))
        if base in MAPPINGS and not has_key(collection, key):
            log.write(collection, SIZE)
        if type(key) is slice:
            iterate(log, value)
    elif base is not object:
        log.opaque()


def delete_item(log: AccessLog, collection: object, key: object) -> None:
    """`del collection[key]`."""
    store_item(log, None, collection, key)
    base = native_base(type(collection))
    if base in MUTABLE:
        log.write(collection, SIZE if base in MAPPINGS else WHOLE)


def load_slice(log: AccessLog, collection: object, start: object, stop: object) -> None:
    """`collection[start:stop]`."""
    load_item(log, collection, slice(start, stop))


def store_slice(log: AccessLog, value: object, collection: object, *bounds: object) -> None:
    """`collection[start:stop] = value`."""
    store_item(log, value, collection, slice(*bounds))


def has_key(mapping: Any, key: object) -> bool:
    """True if a dict is known to have a key."""
    return is_plain_key(key) and dict.__contains__(mapping, key)


# -- attributes and variables ----------------------------------------------------------------------


def load_attribute(log: AccessLog, owner: Any, name: str) -> None:
    """`owner.name`."""
    kind = type(owner)
    if kind in ATOMS or kind in (list, dict, set, tuple):
        return
    if kind is super:
        load_inherited(log, owner.__self__, name)
        return
    base = native_base(kind)
    if base not in WITH_PLAIN_ATTRIBUTES or (base is threading.local and name == "__dict__"):
        log.opaque()
        return
    log.read(_CLASSES, log.name(name))
    _get(log, class_attribute(kind, name), owner)
    if base is type:
        _get(log, class_attribute(owner, name), owner)
    elif base is not threading.local and (attributes := attributes_of(owner)) is not None:
        log.read(attributes, log.name(name))
        if base is types.ModuleType and name not in attributes:
            log.opaque()  # Its `__getattr__` can be anything.


def load_inherited(log: AccessLog, owner: Any, name: str) -> None:
    """`super().name`."""
    log.read(_CLASSES, log.name(name))
    bases = type(owner).__mro__
    if type in bases:
        bases += owner.__mro__
    for base in bases:
        _get(log, vars(base).get(name), owner)


def _get(log: AccessLog, descriptor: Any, owner: object) -> None:
    kind = type(descriptor)
    if descriptor is MISSING or kind in _HARMLESS_DESCRIPTORS:
        return
    if kind in _FIELDS:
        if descriptor.__name__ in (
            "__traceback__",
            "__context__",
        ):  # They change while it is raised.
            log.opaque()
        log.read(owner, log.name(descriptor.__name__))
    elif kind is property:
        require_python(log, descriptor.fget)
    elif kind is classmethod:
        require_python(log, descriptor.__func__)
    else:
        require_python(log, class_attribute(kind, "__get__"))


def require_python(log: AccessLog, function: Any) -> None:
    """A call that the interpreter makes by itself, if there is such a function."""
    if type(function) is types.MethodType:
        function = function.__func__
    if function is not MISSING and type(function) is not types.FunctionType:
        log.opaque()


def store_attribute(log: AccessLog, owner: Any, name: str, *, deletes: bool = False) -> None:
    """`owner.name = ...`, or `del owner.name`."""
    base = native_base(type(owner))
    descriptor = class_attribute(type(owner), name)
    kind = type(descriptor)
    log.read(_CLASSES, log.name(name))
    if base is type and is_special(name):
        forget_classes()
        log.opaque()
    elif base not in WITH_PLAIN_ATTRIBUTES or _is_library(owner, base):
        log.opaque()
    elif kind is types.MemberDescriptorType and base is object:
        log.write(owner, log.name(descriptor.__name__))
    elif kind is property:
        require_python(log, descriptor.fdel if deletes else descriptor.fset)
    elif (setter := class_attribute(kind, "__delete__" if deletes else "__set__")) is not MISSING:
        require_python(log, setter)
    elif base is type:
        log.write(_CLASSES, log.name(name))
        if deletes or name not in vars(owner):
            log.write(_CLASSES, SIZE)
    elif base is not threading.local and (attributes := attributes_of(owner)) is not None:
        store_name(log, attributes, name, deletes=deletes)


def _is_library(owner: object, base: type) -> bool:
    """True for a module that is not the program's. Native code may read its variables."""
    return base is types.ModuleType and not is_own(vars(owner).get("__file__") or "<built-in>")


def store_name(log: AccessLog, names: dict[str, Any], name: str, *, deletes: bool = False) -> None:
    """An assignment to a name in a dict of attributes or of global variables."""
    log.write(names, log.name(name))
    if deletes or not has_key(names, name):
        log.write(names, SIZE)
    if name in FIXED_ATTRIBUTES and has_key(names, name):
        log.opaque()


def load_global(log: AccessLog, frame: types.FrameType, name: str) -> None:
    """A global or built-in name."""
    if type(frame.f_globals) is not dict:
        log.opaque()
    log.read(frame.f_globals, log.name(name))
    if not has_key(frame.f_globals, name):
        log.read(frame.f_builtins, log.name(name))


def enter_context(log: AccessLog, manager: object) -> None:
    """The beginning of a `with`."""
    require_python(log, class_attribute(type(manager), "__enter__"))


def throw(log: AccessLog, *errors: object) -> None:
    """`raise`, which makes an exception of a class, and changes one that exists."""
    for error in errors:
        if issubclass(type(error), BaseException):
            log.write(error)
        else:
            inspect(log, error)
