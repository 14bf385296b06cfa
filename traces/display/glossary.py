"""A spec in its author's words: the comments on variables, and the docstrings of records."""

from __future__ import annotations

import ast
import functools
import inspect
import io
import re
import sys
import textwrap
import tokenize
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from quorate.language.base.diagnostics import read_source
from quorate.language.base.sources import class_file, in_notebook
from quorate.language.declare.declarations import (
    is_spec_itself,
)
from quorate.language.declare.parts import NamedMixin
from quorate.language.values.mutable_records import original_class
from quorate.language.values.tuples import field_names, is_record_class

from ..participants.actors import summary

_LIBRARIES = ("quorate.language", "collections", "typing", "builtins")


def attribute_meanings(spec: type) -> dict[str, str]:
    """The meaning of each variable and parameter that has one.

    It is the comment on its line or the string below it, else the comment above its group of
    lines, else the docstring of its enumeration or record.
    """
    found: dict[str, str] = {}
    for owner in reversed(spec.__mro__):
        if not is_spec_itself(owner):
            found |= _meanings(owner)
        for one in vars(owner).values():
            if isinstance(one, NamedMixin):
                found |= {one.prefix + name: text for name, text in _meanings(one.mixin)}
    return found


@functools.lru_cache(maxsize=256)  # to find a class, `inspect` parses its whole file
def class_source(owner: type) -> tuple[Sequence[str], int]:
    """The lines of a class, and the number of the first. Raises OSError or TypeError without."""
    if not in_notebook(owner):
        return inspect.getsourcelines(owner)
    text = read_source(class_file(owner))
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.ClassDef) and node.name == owner.__name__:
            return text.splitlines(keepends=True)[node.lineno - 1 : node.end_lineno], node.lineno
    raise OSError(f"{owner.__name__} has no source")


def _meanings(owner: type) -> Iterator[tuple[str, str]]:
    try:
        source = textwrap.dedent("".join(class_source(owner)[0]))
        body = next(n for n in ast.walk(ast.parse(source)) if isinstance(n, ast.ClassDef)).body
    except (OSError, TypeError, SyntaxError, StopIteration):  # a class without source
        return
    lines = source.split("\n")
    tokens = tokenize.generate_tokens(io.StringIO(source).readline)
    comments = {one.start[0]: _remark(one.string) for one in tokens if one.type == tokenize.COMMENT}
    made = (n.body for n in body if isinstance(n, ast.FunctionDef) and n.name == "__init__")
    statements = [*body, *next(made, ())]
    names = vars(sys.modules[owner.__module__])
    group = ""
    end = 0
    for node, below in zip(statements, [*statements[1:], None], strict=True):
        if not isinstance(node, ast.AnnAssign | ast.Assign):
            continue
        first = node.lineno
        while lines[first - 2].lstrip().startswith("#"):
            first -= 1
        if node.lineno != end + 1:
            group = " ".join(comments.get(at, "") for at in range(first, node.lineno)).strip()
        end = node.end_lineno or node.lineno
        own = " ".join(comments.get(at, "") for at in range(node.lineno, end + 1)).strip()
        if isinstance(below, ast.Expr) and isinstance(below.value, ast.Constant):
            own = summary(str(below.value.value))
        target = node.target if isinstance(node, ast.AnnAssign) else node.targets[0]
        if text := own or group or _of_type(node, names):
            yield ast.unparse(target).removeprefix("self."), text


def _remark(comment: str) -> str:
    """A comment without its sign, and without the parts that are meant for tools."""
    return re.split(r"#\s*(?:noqa|type:|pragma|fmt:)", comment)[0].lstrip("#:").strip()


def _of_type(node: ast.stmt, names: Mapping[str, Any]) -> str:
    annotation = getattr(node, "annotation", None)
    for name in reversed(re.findall(r"\w+", ast.unparse(annotation)) if annotation else ()):
        if _is_authors(kind := names.get(name)) and (text := _of_class(kind)):
            return text
    return ""


def _is_authors(kind: object) -> bool:
    return isinstance(kind, type) and not kind.__module__.startswith(_LIBRARIES)


def _of_class(kind: Any) -> str:
    text = vars(kind).get("__doc__") or ""
    is_generated = text.startswith((f"{kind.__name__}(", "An enumeration"))
    return "" if is_generated else summary(text)


def record_meanings(records: Iterable[type]) -> dict[str, str]:
    """The docstring of each message or other record of the author, by its name with its fields."""
    own = (one for one in map(original_class, records) if _is_authors(one) and is_record_class(one))
    return {f"{one.__name__}({', '.join(field_names(one))})": _of_class(one) for one in own}
