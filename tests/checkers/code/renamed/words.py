"""Finds the words that a project has chosen itself. It imports nothing of Quorate.

A word that a language or a library needs in one place is kept in all: if the code calls
`file.write(...)`, its own method `write` is not renamed either.
"""

from __future__ import annotations

import ast
import builtins
import importlib
import io
import re
import sys
from collections.abc import Iterator, Mapping
from enum import IntEnum
from functools import cache
from pathlib import Path

WORD = re.compile(r"(?:(?<=\b[WS]F_)|(?<=[\]>]_)|(?<![\w\\%])(?![WS]F_)(?<![\]>]))_*[A-Za-z]\w*")
"""A name, also as the subscript in `WF_vars` or `[Next]_vars`, but not in `\\in` or `%s`."""

_ROOT = Path(__file__).parents[4]
_OF_PYTHON = "self cls and or not in is a r w rw ab rb wb rwb big little py name value index"
_OF_TLA = """
    MODULE EXTENDS CONSTANT CONSTANTS VARIABLE VARIABLES ASSUME THEOREM INSTANCE WITH LOCAL
    RECURSIVE LAMBDA LET IN IF THEN ELSE CASE OTHER CHOOSE EXCEPT UNCHANGED ENABLED SUBSET UNION
    DOMAIN TRUE FALSE BOOLEAN STRING INIT NEXT SPECIFICATION INVARIANT INVARIANTS PROPERTY
    PROPERTIES CONSTRAINT CONSTRAINTS ACTION_CONSTRAINT SYMMETRY VIEW CHECK_DEADLOCK tla cfg
"""
_OF_PROGRAMS = """
    type hello version mode steps start begin apply project close action parameters arguments
    state result refuse error flaws before after
"""
_OF_SYSTEMS = """
    each crash restart folder payload choices deliver intercept automatic bag where
    args options has_run result
"""
_TAKING_FIELDS = "dict", "replace", "_replace", "SimpleNamespace"


class Use(IntEnum):
    """The thing that a word names. Of several uses, the first counts."""

    NUMBER = 0
    SET = 1
    VARIABLE = 2
    CLAIM = 3
    FIELD = 4
    ACTION = 5
    PARAMETER = 6
    STRING = 7
    OTHER = 8


_IN_TLA = {
    Use.NUMBER: r"\b([A-Z]\w*) *==? *\d+(?! *\.\.)",
    Use.SET: r"\b([A-Z]\w*) *==? *(?:\{|\d+ *\.\.)",
    Use.VARIABLE: r"VARIABLES?\s+((?:\w+\s*,\s*)*\w+)",
    Use.CLAIM: r"INVARIANTS?\s+(.*)",
    Use.FIELD: r"(\w+) *\|->",
    Use.ACTION: r"(\w+)(?:\(.*\))? *==",
    Use.PARAMETER: r"\w\((.*?)\) *==",
    Use.STRING: r'"(\w+)"',
    Use.OTHER: r"(.+)",
}


class Vocabulary:
    """The words that some files define, with their `uses`, and those that are `foreign`."""

    def __init__(self, files: Mapping[Path, str]) -> None:
        self.uses: dict[str, Use] = {}
        self.foreign = {*_OF_PYTHON.split(), *_contract()}
        self._modules = {path.stem for path in files if path.suffix == ".py"}
        nodes: list[ast.AST] = []
        for path, text in files.items():
            if path.suffix == ".py":
                self._define(path.stem, Use.OTHER)
                nodes += ast.walk(ast.parse(text))
            elif path.suffix in (".tla", ".cfg"):
                self._read_tla(text)
            elif re.search(r"(?m)^command *=", text):
                self.foreign.update(_OF_PROGRAMS.split())
        self._imported: set[str] = set()
        self._library = [str, bytes, int, list, dict, set, io.TextIOWrapper, OSError]
        for node in nodes:
            self._read_definition(node)
            self._read_import(node)
        self._members = {name for owner in self._library for name in dir(owner)}
        for node in nodes:
            self.foreign.update(self._needed_by(node))

    def _define(self, word: str, use: Use) -> None:
        if WORD.fullmatch(word) and not word.startswith("__"):
            self.uses[word] = min(use, self.uses.get(word, use))

    def _read_tla(self, text: str) -> None:
        text = _without_comments(text)
        keywords = set(_OF_TLA.split())
        self.foreign.update(keywords, _extended(text))
        for use, pattern in _IN_TLA.items():
            for word in WORD.findall(" ".join(re.findall(pattern, text))):
                if word not in keywords:
                    self._define(word, use)

    def _read_definition(self, node: ast.AST) -> None:
        match node:
            case ast.ClassDef(name):
                self._define(name, Use.OTHER)
                for member in node.body:
                    if isinstance(member, ast.AnnAssign):
                        self._define(member.target.id, _use_of_attribute(member, node))
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name):
                marks = set(map(ast.unparse, node.decorator_list))
                self._define(name, Use.ACTION if marks else Use.OTHER)
                if "invariant" in marks:
                    self._define(name, Use.CLAIM)
                for parameter in node.args.args if marks else ():
                    self._define(parameter.arg, Use.PARAMETER)
            case ast.Name(name, ast.Store()) | ast.Attribute(_, name, ast.Store()) | ast.arg(name):
                self._define(name, Use.OTHER)
            case ast.Constant(str(text)):
                self._define(text, Use.STRING)

    def _read_import(self, node: ast.AST) -> None:
        if not isinstance(node, ast.Import | ast.ImportFrom):
            return
        for alias in node.names:
            module = getattr(node, "module", alias.name)
            package = module.partition(".")[0]
            if package in self._modules:
                continue
            self._imported.add(alias.asname or alias.name)
            self.foreign.update(module.split("."), [alias.name])
            if module == "quorate.harness.system":
                self.foreign.update(_of_system())
            if package in sys.stdlib_module_names:
                members = vars(importlib.import_module(module)).values()
                self._library += (member for member in members if isinstance(member, type))

    def _needed_by(self, node: ast.AST) -> Iterator[str]:
        """Yield the words of a node that mean something outside the project."""
        match node:
            case ast.Name(name) if name in vars(builtins):
                yield name
            case ast.Attribute(owner, name) if _first_name(owner) in {"label", *self._imported}:
                yield name
            case ast.Attribute(ast.Attribute() | ast.Call(), name) if name in dir(list) + dir(set):
                if name != "count":  # It is rather a number than a method that is passed on.
                    yield name
            case ast.Call(ast.Name(name) | ast.Attribute(_, name) as function):
                is_method = ast.unparse(function) not in (name, f"self.{name}")
                is_foreign = is_method and (name in self._members or name == "crash")
                if is_foreign:
                    yield name
                if name not in _TAKING_FIELDS and (is_foreign or name not in self.uses):
                    yield from (keyword.arg for keyword in node.keywords if keyword.arg)
            case ast.ClassDef(bases=bases):
                for base in self._imported.intersection(map(_first_name, bases)):
                    yield from _of_mixin(base)
            case ast.Constant(str(prefix)) if len(prefix) > 1 and prefix.endswith("_"):
                for word in self.uses:  # The code computes these, as in `f"on_{kind}"`.
                    if word.startswith(prefix):
                        yield from (word, word.removeprefix(prefix))


def _use_of_attribute(member: ast.AnnAssign, owner: ast.ClassDef) -> Use:
    annotation = ast.unparse(member.annotation)
    if annotation.startswith("Nodes"):
        return Use.SET
    if owner.decorator_list or "NamedTuple" in map(ast.unparse, owner.bases):
        return Use.FIELD
    if member.value is None or _first_name(member.value) in ("parameter", "flaw"):
        return Use.OTHER if annotation == "bool" else Use.NUMBER
    return Use.VARIABLE


def _first_name(node: ast.AST) -> str:
    return re.match(r"\w*", ast.unparse(node))[0]


def _without_comments(text: str) -> str:
    return re.sub(r"(?s)\(\*.*?\*\)|\\\*[^\n]*", "", text)


def _extended(text: str) -> Iterator[str]:
    """Yield the standard modules that a module extends, and their operators."""
    for name in WORD.findall(" ".join(re.findall(r"EXTENDS (.*)", text))):
        for path in _ROOT.glob(f"language/tlaplus/library/{name}.tla"):
            library = _without_comments(path.read_text(encoding="utf-8"))
            yield from re.findall(r"\b[A-Z]\w+", library)
            yield from _extended(library)


@cache
def _classes(pattern: str) -> dict[str, ast.ClassDef]:
    trees = (ast.parse(path.read_bytes()) for path in _ROOT.glob(pattern))
    return {node.name: node for tree in trees for node in tree.body if type(node) is ast.ClassDef}


def _contract() -> Iterator[str]:
    """Yield the members that adapters and sessions may have."""
    for protocol in _classes("harness/adapter.py").values():
        yield from (member.name for member in protocol.body if hasattr(member, "name"))


def _of_system() -> Iterator[str]:
    """Yield the words that a `System` is given, or by which it is called."""
    yield from _OF_SYSTEMS.split()
    classes = _classes("harness/system/*.py")
    for name in ("System", "HostGroup", "Network", "Calls", "Call"):
        for member in classes[name].body:
            match member:
                case ast.FunctionDef(word) | ast.AsyncFunctionDef(word):
                    yield word
                case ast.AnnAssign(ast.Name(word)) | ast.Assign([ast.Name(word)]):
                    yield word


def _of_mixin(name: str) -> Iterator[str]:
    """Yield the members and parameters that a spec inherits from a class of the library."""
    mixin = _classes("models/environment/*.py").get(name)
    if mixin is None:
        return
    for base in mixin.bases:
        yield from _of_mixin(_first_name(base))
    for node in ast.walk(mixin):
        match node:
            case ast.FunctionDef(word) | ast.Attribute(_, word) | ast.arg(word):
                yield word
            case ast.AnnAssign(ast.Name(word)):
                yield word
