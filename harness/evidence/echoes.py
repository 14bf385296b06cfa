"""Finds the values that an adapter reports from `after`, without a way through the code.

It follows assignments in the source, on the lines that ran. An experiment with another `after`
could not tell these from a choice that the adapter passes to the code: both change the state.
"""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

from .probes import ProbedFunction
from .syntax import (
    PASSING,
    STORING,
    Definition,
    Work,
    called_name,
    constant_text,
    named_entries,
    nodes_in,
)

RESULT = "the result of `apply`"
_WHOLE = "*"  # the state, or a variable whose name is computed
_CONVERTED = "~"  # before a variable that has gone through a pure function of the code
_ITERATING = "list", "sorted", "tuple", "set", "iter", "len"


class EchoSearch:
    """The flow of the spec's states through the functions of an adapter's files.

    `fixed_keys` are the variables that map a fixed set of keys, which an adapter may well list.
    """

    gets_states = True
    """False if a method `apply` stands for an action of that name."""

    def __init__(
        self,
        trees: Mapping[str, ast.Module],
        ran: Mapping[str, set[int]],
        fixed_keys: Collection[str],
        code: Collection[ProbedFunction],
    ) -> None:
        names = {function.code.co_name for function in code}
        self._storing = STORING - names
        self._pure = names - {x.code.co_name for x in code if x.is_method or x.work is Work.WRITER}
        self._owners = {"self", *(Path(file).stem for file in trees)}
        nodes = {node: ran[file] for file, tree in trees.items() for node in ast.walk(tree)}
        self._ran = {x for x in nodes if isinstance(x, ast.stmt) and x.lineno in nodes[x]}
        self._fixed_keys = fixed_keys
        definitions = (node for node in nodes if isinstance(node, Definition))
        self.functions = [node for node in definitions if self._ran.intersection(node.body)]
        classes = [node for node in nodes if isinstance(node, ast.ClassDef)]
        self._of_others = {
            member for one in classes if not _may_be_session(one) for member in one.body
        }
        self._scope = ""
        self._holds: dict[str, set[str]] = defaultdict(set)
        """The spec's variables in each `.attribute`, `function.local` and `function()`."""
        self._handed: set[str] = set()  # to calls that are not followed

    def _named(self, name: str) -> list[Definition]:
        return [function for function in self.functions if function.name == name]

    def echoed(self, variables: Collection[str]) -> set[str]:
        """Those of the variables that `project` has from `after`, and perhaps RESULT."""
        found = self._reported(variables, slice(2, 3))
        is_returned = any(not name.startswith(_CONVERTED) for name in self._holds["apply()"])
        return found | {RESULT} if is_returned else found

    def suspected(self, variables: Collection[str]) -> set[str]:
        """Those that it may have from `before` or `after`, also by way of any call."""
        found = self._reported(variables, slice(1, 3))
        return found | {name for name in variables if self._handed & {name, _WHOLE}}

    def _reported(self, variables: Collection[str], states: slice) -> set[str]:
        """The variables that `project` has from some parameters of `apply`."""
        self._holds.clear()
        for function in set(self._named("apply")) - self._of_others if self.gets_states else ():
            used = {node.id for node in ast.walk(function) if isinstance(node, ast.Name)}
            for name in used.intersection(_parameters(function)[states]):
                self._holds[f"apply.{name}"].add(_WHOLE)
        known = 0
        while known < (known := sum(map(len, self._holds.values()))):
            for function in self.functions:
                self._scope = function.name
                self._follow(function, set())
        self._scope = "project"
        return {name for one in self._named("project") for name in self._shown(one, variables)}

    def _shown(self, project: Definition, variables: Collection[str]) -> Iterator[str]:
        entries = list(named_entries(project))
        for variable in variables:
            own = [self._sources(value) for name, value in entries if name == variable]
            same = {variable, _WHOLE, _CONVERTED + variable, _CONVERTED + _WHOLE}
            sources = set[str]().union(*own) if own else self._holds["project()"] & same
            sources |= self._holds["project()"] & {variable}  # as when `update` replaces its entry
            if any(name in same or not name.startswith(_CONVERTED) for name in sources):
                yield variable

    def _follow(self, parent: ast.AST, deciding: set[str]) -> None:
        """Follow the statements below a node. `deciding` are the variables that lead there."""
        for node in ast.iter_child_nodes(parent):
            if isinstance(node, Definition) or (
                isinstance(node, ast.stmt) and node not in self._ran
            ):
                continue
            within = deciding
            match node:
                case ast.Assign(targets, value):
                    for target in targets:
                        self._assign(target, value, deciding)
                case ast.AugAssign() | ast.AnnAssign() | ast.NamedExpr() if node.value:
                    self._assign(node.target, node.value, deciding)
                case ast.For() | ast.comprehension():
                    self._store(node.target, self._items(node.iter))
                case ast.Return(ast.expr() as value):
                    self._holds[f"{self._scope}()"] |= self._sources(value)
                case ast.If() if not any(map(called_name, nodes_in([*node.body, *node.orelse]))):
                    within = deciding | self._sources(node.test)
                case ast.Call():
                    self._call(node)
            self._follow(node, within)

    def _assign(self, target: ast.expr, value: ast.expr, deciding: set[str]) -> None:
        if isinstance(target, ast.Tuple) and isinstance(value, ast.Tuple):
            for part, item in zip(target.elts, value.elts, strict=False):
                self._assign(part, item, deciding)
        elif not (isinstance(target, ast.Subscript) and _is_name_of(target.slice, value)):
            self._store(target, self._sources(value) | deciding)

    def _call(self, call: ast.Call) -> None:
        if not self._callees(call) and called_name(call) not in (*PASSING, "apply"):
            self._handed.update(*map(self._sources, (*call.args, *call.keywords)))
        for function in self._callees(call):
            given = [*zip(_parameters(function), call.args, strict=False)]
            for name, value in (*given, *((word.arg, word.value) for word in call.keywords)):
                self._holds[f"{function.name}.{name}"] |= self._sources(value)
        match call:
            case ast.Call(ast.Name("setattr"), [owner, key, value]):
                self._store(
                    ast.Attribute(owner, constant_text(key) or _WHOLE), self._sources(value)
                )
            case ast.Call(ast.Attribute(target, method)) if method in self._storing:
                for argument in (*call.args, *call.keywords):
                    # An object of a library may have such a method too. Its attributes are its own.
                    self._store(target, self._sources(argument), "[]")

    def _callees(self, call: ast.Call) -> list[Definition]:
        match call.func:
            case ast.Name(name) | ast.Attribute(ast.Call(ast.Name("super")), name):
                return self._named(name)
            case ast.Attribute(ast.Name(owner), name) if owner in self._owners:
                named = self._named(name)
                return [one for one in named if one not in self._of_others] or named
        return []

    def _place(self, node: ast.AST) -> str:
        match node:
            case ast.Name(name):
                return f"{self._scope}.{name}"
            case ast.Attribute(ast.Name("self"), name):
                return f"self.{name}"
            case ast.Attribute(attr=name):
                return f".{name}"
            case ast.Subscript(value) | ast.Starred(value):
                return self._place(value)
        return ""

    def _store(self, target: ast.expr, sources: set[str], part: str = "") -> None:
        if isinstance(target, ast.Tuple | ast.List):
            for element in target.elts:
                self._store(element, sources)
        elif place := self._place(target):
            self._holds[place + part] |= sources

    def _items(self, collection: ast.expr) -> set[str]:
        if (
            isinstance(collection, ast.Subscript)
            and constant_text(collection.slice) in self._fixed_keys
        ):
            return set()
        return self._sources(collection)

    def _sources(self, node: ast.AST) -> set[str]:
        """The variables of `after` in a value. The result of a call of the code has none."""
        match node:
            case ast.Name():
                return self._holds[self._place(node)] | self._holds[f"{self._place(node)}[]"]
            case ast.Attribute(value):
                own = self._place(node)
                places = (
                    own,
                    f"{own}[]",
                    self._place(ast.Attribute(value, _WHOLE)),
                    self._place(value),
                )
                return {source for place in places for source in self._holds[place]}
            case ast.Subscript(value, key) | ast.Call(ast.Attribute(value, "get"), [key, *_]):
                sources = self._sources(value)
                return {constant_text(key) or _WHOLE} if _WHOLE in sources else sources
            case ast.Call():
                return self._returned(node)
            case ast.comprehension():
                return set()
            case ast.DictComp(key, value) if _is_name_of(key, value):
                return set()
        return {source for part in ast.iter_child_nodes(node) for source in self._sources(part)}

    def _returned(self, call: ast.Call) -> set[str]:
        name = called_name(call)
        if self._callees(call):
            return set(self._holds[f"{name}()"])
        if name in _ITERATING and call.args:
            return self._items(call.args[0])
        if name in self._pure - PASSING and len(call.args) == 1 and not call.keywords:
            return {_CONVERTED + x.removeprefix(_CONVERTED) for x in self._sources(call.args[0])}
        if name not in PASSING:
            return set()
        parts: list[ast.AST] = [*call.args, *call.keywords]
        if isinstance(call.func, ast.Attribute) and name not in ("copy", "deepcopy"):
            parts = [call.func.value]
        elif isinstance(call.func, ast.Attribute):
            parts.append(call.func.value)
        return {source for part in parts for source in self._sources(part)}


def _may_be_session(kind: ast.ClassDef) -> bool:
    return bool(kind.bases) or any(getattr(one, "name", "") == "project" for one in kind.body)


def _parameters(function: Definition) -> list[str]:
    names = (one.arg for one in (*function.args.posonlyargs, *function.args.args))
    return [name for name in names if name != "self"]


def _is_name_of(key: ast.expr, value: ast.expr) -> bool:
    """True for an entry of a table that only translates names into the spec's nodes."""
    node = ast.unparse(value)
    return ast.unparse(key) in (f"{node}.name", f"str({node})")
