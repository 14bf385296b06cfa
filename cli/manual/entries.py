"""Makes the entries of the reference pages from the source, so that none can be out of date.

A page asks for names with `<!-- reference: MODULE NAME... -->`. Without names, it gets all that the
module exports. `NAME:a,b` shows only these members of a class, and `NAME:` none.
`<!-- keys: MODULE CLASS -->` stands for the keys of a manifest's table, and `<!-- table: NAME -->`
for the `public` names, the kinds of `doubts`, or the `flaws` of the built-in models.
"""

from __future__ import annotations

import ast
import dataclasses
import importlib
import inspect
import itertools
import json
import re
import sys
import textwrap
from collections.abc import Iterator
from types import ModuleType
from typing import Any

from quorate.api.catalog.schema import descriptions
from quorate.language.declare.temporal import ClaimDecorator
from quorate.support.omissions import Cause, OmissionClass, OmissionKind

from .flaws import flaw_tables
from .public import PUBLIC, public_names

_Function = ast.FunctionDef | ast.AsyncFunctionDef
_TOML_TYPES = {
    "str": "string",
    "int": "integer",
    "bool": "boolean",
    "tuple": "list",
    "float": "number",
}


def entries(kind: str, path: str, *names: str) -> str:
    """The Markdown for which a mark with these words stands."""
    if kind == "table":
        table = {"public": _public, "doubts": _doubts, "flaws": flaw_tables}[path]
        return "\n".join(table()).strip()
    module = importlib.import_module(path)
    if kind == "keys":
        return "\n".join(_keys(getattr(module, *names)))
    paragraphs = [f"In `{path}`:"]
    for name in names or module.__all__:
        paragraphs += _entry(module, name)
    return "\n\n".join(filter(None, paragraphs))


def _section(heading: str, *columns: str) -> str:
    """A heading, and the head of the table below it."""
    return f"\n{heading}\n\n| {' | '.join(columns)} |\n|{' --- |' * len(columns)}"


def _public() -> Iterator[str]:
    for heading, modules in PUBLIC.items():
        yield _section(f"### {heading}", "module", "for", "names")
        for module in modules:
            names = ", ".join(f"`{name}`" for name in public_names(module))
            yield f"| `quorate.{module.path}` | {module.purpose} | {names} |"


def _doubts() -> Iterator[str]:
    """A row for each kind of omission, under its cause. The gravest classes come first."""
    classes = list(OmissionClass)
    kinds = sorted(OmissionKind, key=lambda kind: (classes.index(kind.class_), kind.name))
    for cause in Cause:
        yield _section(f"## {str(cause).capitalize()}", "kind", "class", "meaning", "remedy")
        yield from (_kind_row(x) for x in kinds if x.cause is cause)


def _kind_row(kind: OmissionKind) -> str:
    remedy = re.sub(r"`.*?`|--[a-z-]+", lambda code: f"`{code[0].strip('`')}`", kind.remedy)
    remedy = remedy[0].upper() + remedy[1:]
    return f"| `{kind.name.lower()}` | {kind.class_.value} | {kind.meaning} | {remedy}. |"


def _entry(module: ModuleType, asked: str) -> Iterator[str]:
    """The paragraphs about one name."""
    name, selected, members = asked.partition(":")
    thing = getattr(module, name)
    yield f"### `{name}`"
    if inspect.isfunction(thing):
        node = _definition(thing)
        assert isinstance(node, _Function)
        if node.name == name:  # the decorators share one function, whose signature says nothing
            yield f"`{_signature(node)}`"
        yield inspect.getdoc(thing) or ""
    elif isinstance(thing, type) and thing.__module__.startswith("quorate."):
        node = _definition(thing)
        assert isinstance(node, ast.ClassDef)
        if node.bases and not selected:
            yield f"`class {name}({', '.join(map(ast.unparse, node.bases))})`"
        yield ast.get_docstring(node) or ""
        yield "\n".join(
            item for one, item in _members(thing, node) if not selected or one in members.split(",")
        )
    elif isinstance(thing, ClaimDecorator):
        yield thing.__doc__ or ""
    else:
        yield from _constant(module, name)


def _definition(thing: Any) -> ast.stmt:
    return ast.parse(textwrap.dedent(inspect.getsource(thing))).body[0]


def _signature(node: _Function) -> str:
    arguments = re.sub(r"^(self|cls)(, |$)", "", ast.unparse(node.args))
    returns = ast.unparse(node.returns) if node.returns else "None"
    prefix = "async " if isinstance(node, ast.AsyncFunctionDef) else ""
    return f"{prefix}{node.name}({arguments})" + ("" if returns == "None" else f" -> {returns}")


def _members(owner: type, node: ast.ClassDef) -> Iterator[tuple[str, str]]:
    """The public attributes and methods that the class itself defines, each with its list item."""
    lines = inspect.getsource(owner).splitlines()
    for member, text in _documented(node.body):
        if isinstance(member, _Function):
            marks = "".join(f"@{ast.unparse(one)} " for one in member.decorator_list)
            name = member.name
            shown = marks + _signature(member)
        else:
            name = _target(member)
            shown = ast.unparse(member)
            shown = re.sub(r" = (_\w+|(dataclasses\.)?field\(.*\))$", " = ...", shown)
            text = text or _comment(lines, member)
        if name == "__init__" or not name.startswith("_"):
            yield name, f"- `{shown}`" + (f": {text}" if text else "")


def _documented(body: list[ast.stmt]) -> Iterator[tuple[ast.stmt, str]]:
    """The functions and assignments of a body, each with its docstring in one line."""
    for node, after in itertools.zip_longest(body, body[1:]):
        if isinstance(node, _Function):
            yield node, " ".join((ast.get_docstring(node) or "").split())
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            match after:
                case ast.Expr(ast.Constant(str(text))):
                    yield node, " ".join(text.split())
                case _:
                    yield node, ""


def _target(node: ast.stmt) -> str:
    if isinstance(node, ast.Assign):
        return ast.unparse(node.targets[0])
    return ast.unparse(node.target) if isinstance(node, ast.AnnAssign) else ""


def _comment(lines: list[str], node: ast.stmt) -> str:
    """The comment at the end of a declaration's line, or on the line above."""
    above, own = lines[node.lineno - 2 : node.lineno]
    return own.partition("  # ")[2] or "".join(re.findall(r"^ *# (.*)", above))


def _constant(module: ModuleType, name: str) -> Iterator[str]:
    """The assignment and docstring of a constant or alias, from the module that defines it."""
    thing = getattr(module, name)
    tree = ast.parse(inspect.getsource(module))
    imports = (node for node in ast.walk(tree) if isinstance(node, ast.alias))
    defined_as = next((alias.name for alias in imports if alias.asname == name), name)
    for path, source in sorted(sys.modules.items()):
        if path.startswith("quorate.") and vars(source).get(defined_as) is thing:
            for node, text in _documented(ast.parse(inspect.getsource(source)).body):
                if _target(node) == defined_as:
                    yield text or f"`{ast.unparse(node)}`"
                    return
    raise LookupError(f"{module.__name__}.{name} has no definition to show")


def _keys(entry: Any) -> Iterator[str]:
    """The table of a manifest's entry: a row for each field of its dataclass."""
    texts = descriptions(entry)
    yield "| key | type | default | meaning |"
    yield "| --- | --- | --- | --- |"
    for field in dataclasses.fields(entry):
        if field.name not in texts:
            raise LookupError(f"{entry.__name__}.{field.name} has no docstring")
        kind = _TOML_TYPES.get(re.split(r"\W", str(field.type))[0], "table")
        yield f"| `{field.name}` | {kind} | {_default(field)} | {texts[field.name]} |"


def _default(field: dataclasses.Field[Any]) -> str:
    if field.default is dataclasses.MISSING:
        return "required" if field.default_factory is dataclasses.MISSING else ""
    return "" if field.default in (None, "", ()) else f"`{json.dumps(field.default)}`"
