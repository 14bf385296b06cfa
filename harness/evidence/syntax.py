"""Facts about functions, classes and loops that their source shows."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from enum import IntEnum

Definition = ast.FunctionDef | ast.AsyncFunctionDef

CONSTRUCTORS = "__init__", "__post_init__", "__new__"
STORING = {"add", "append", "appendleft", "extend", "insert", "setdefault", "update"}
"""The methods that put a value into a collection."""
READING = {
    *("abs", "all", "any", "bool", "dict", "enumerate", "float", "frozenset", "getattr", "hasattr"),
    *("int", "isinstance", "iter", "len", "list", "max", "min", "range", "set", "sorted", "str"),
    *("sum", "tuple", "zip", "copy", "deepcopy", "get", "items", "keys", "values", "count"),
    *("exists", "read_text", "read_bytes", "loads", "fetchone", "fetchall", "time", "monotonic"),
    "plain",  # of the harness
}
"""The functions and methods that are known to change nothing."""
PASSING = {*READING, "next", "replace", "Map", "Set", "Seq", "Bag"}
"""The calls whose result is made of what they are given."""
CHANGING = {*STORING, "clear", "discard", "pop", "popleft", "remove"}
"""The methods that change a collection."""
_LOGGING = {"print", "print_exc", "debug", "info", "warning", "error", "exception"}


class Work(IntEnum):
    """The most that a function may do.

    A GETTER returns one value or builds an object. A READER chooses among several answers.
    """

    NONE = 0
    GETTER = 1
    READER = 2
    WRITER = 3


def called_name(node: ast.AST) -> str:
    """The last name of the function in a call; empty for any other node."""
    match node:
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)):
            return name
    return ""


def nodes_in(statements: Iterable[ast.AST]) -> Iterator[ast.AST]:
    """All nodes of some statements."""
    return (node for statement in statements for node in ast.walk(statement))


def constant_text(node: ast.expr | None) -> str:
    """The value of a literal string; empty for any other node."""
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else ""


def named_entries(function: Definition) -> Iterator[tuple[str, ast.expr]]:
    """Yield the values that a function puts into dicts, each with its key if that is a literal."""
    for node in ast.walk(function):
        match node:
            case ast.Dict(keys, values):
                yield from zip(map(constant_text, keys), values, strict=True)
            case ast.keyword(str(name), value):
                yield name, value
            case ast.Assign([ast.Subscript(slice=key)], value):
                yield constant_text(key), value


def work_of(function: Definition, methods: set[str]) -> Work:
    """The work of a function, apart from that of the `methods` of its class which it calls."""
    if function.name in CONSTRUCTORS:
        return Work.GETTER
    nodes = list(nodes_in(function.body))
    answers = sum(isinstance(node, ast.Return | ast.IfExp) for node in nodes)
    if not answers or any(_may_write(node, methods) for node in nodes):
        return Work.WRITER
    return Work.GETTER if answers == 1 else Work.READER


def _may_write(node: ast.AST, methods: set[str]) -> bool:
    match node:
        case ast.Call(func=ast.Attribute(value=ast.Name(id="self"), attr=name)):
            return name not in methods
        case ast.Call(args=[ast.Constant(str(text)), *_]) if text.upper().startswith("SELECT "):
            return False
        case ast.Call():
            return called_name(node) not in READING and called_name(node) not in _LOGGING
        case ast.Attribute() | ast.Subscript():
            return not isinstance(node.ctx, ast.Load)
    return isinstance(node, ast.Raise | ast.Assert | ast.Global | ast.Nonlocal | ast.While)


def has_memory(kind: ast.ClassDef) -> bool:
    """True if methods change the object itself, and not only a store that it was given."""
    made = set()
    changed = set()
    for member in kind.body:
        is_setup = not isinstance(member, Definition) or member.name in CONSTRUCTORS
        for node in ast.walk(member):
            match node:
                case ast.Attribute(value=ast.Name(id="self"), ctx=ast.Store()) if not is_setup:
                    return True
                case ast.Assign(targets=[target]) | ast.AnnAssign(target=target) if is_setup:
                    if node.value and _makes_collection(node.value):
                        made |= _attributes(target) or {ast.unparse(target)}
                case ast.Subscript(ctx=ast.Store() | ast.Del()) if not is_setup:
                    changed |= _attributes(node.value)
                case ast.Call() if called_name(node) in CHANGING and not is_setup:
                    changed |= _attributes(node.func)
    return bool(made & changed)


def _attributes(node: ast.AST) -> set[str]:
    return {part.attr for part in ast.walk(node) if isinstance(part, ast.Attribute)}


def _makes_collection(value: ast.expr) -> bool:
    makers = "dict", "list", "set", "deque", "defaultdict", "Counter", "field", "load", "loads"
    displays = ast.Dict | ast.List | ast.Set | ast.comprehension
    return any(isinstance(x, displays) or called_name(x) in makers for x in ast.walk(value))


def is_periodic(loop: ast.stmt) -> bool:
    """True for a loop that sleeps and takes no input, as that of a heartbeat does."""
    if not isinstance(loop, ast.While):
        return False
    simple = [one for one in loop.body if isinstance(one, ast.Expr | ast.Assign | ast.AugAssign)]
    calls = set(map(called_name, nodes_in(simple)))
    inputs = "get", "pop", "read", "recv", "receive", "wait", "accept"
    sleeps = "sleep" in calls or "wait" in map(called_name, ast.walk(loop.test))
    return sleeps and not any(name.startswith(inputs) for name in calls)


def is_broad(caught: Iterable[ast.expr]) -> bool:
    """True if a handler of these classes catches any exception."""
    names = {node.id for node in nodes_in(caught) if isinstance(node, ast.Name)}
    return not names or bool(names & {"Exception", "BaseException"})


def does_nothing(statement: ast.stmt) -> bool:
    """True for a statement that at most writes a log."""
    match statement:
        case ast.Return(value=None | ast.Constant(None)) | ast.Expr(ast.Constant()):
            return True
        case ast.Expr(call):
            return called_name(call) in _LOGGING
    return isinstance(statement, ast.Pass | ast.Continue | ast.Break)


def imported_names(tree: ast.Module) -> Iterator[str]:
    """Yield the packages and the names that a file imports, also inside functions."""
    for node in ast.walk(tree):
        if isinstance(node, ast.alias):
            yield node.name.partition(".")[0]
        elif isinstance(node, ast.ImportFrom) and node.module:
            yield node.module.partition(".")[0]


def called_on_import(tree: ast.Module) -> set[tuple[str, bool]]:
    """The names of the functions that a file's import uses, each with True for a method.

    A method counts only on an object of the file's own classes, since others share its name.
    """
    classes = {node.name for node in ast.walk(tree) if isinstance(node, ast.ClassDef)}
    owners = set(classes)
    for node in tree.body:
        if isinstance(node, ast.Assign) and called_name(node.value) in classes:
            owners.update(map(ast.unparse, node.targets))
    found = set()
    for used in _used_on_import(tree):
        match used:
            case ast.Name(name):
                found.add((name, False))
            case ast.Attribute(ast.Name(owner) | ast.Call(ast.Name(owner)), name) if (
                owner in owners
            ):
                found.add((name, True))
    return found


def _used_on_import(node: ast.AST) -> Iterator[ast.expr]:
    used = [node.func] if isinstance(node, ast.Call) else getattr(node, "decorator_list", [])
    yield from used
    for child in used if isinstance(node, Definition) else ast.iter_child_nodes(node):
        if not (isinstance(child, ast.If) and "__main__" in ast.unparse(child.test)):
            yield from _used_on_import(child)


def is_stub(function: Definition) -> bool:
    """True for a function whose body only holds a place."""
    match function.body[ast.get_docstring(function) is not None :]:
        case [] | [ast.Pass() | ast.Expr(ast.Constant()) | ast.Raise()]:
            return True
    return False
