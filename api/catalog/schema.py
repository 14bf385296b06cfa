"""The JSON schema of manifests, for editors. It is derived from the classes that parse them."""

from __future__ import annotations

import ast
import dataclasses
import functools
import inspect
import itertools
import json
import types
import typing
from collections.abc import Iterable, Mapping
from typing import Any

from quorate.harness.guarantees import NetworkGuarantee
from quorate.harness.nodes.options import ANSWERS, NodeOptions
from quorate.language.base.kinds import Kind
from quorate.language.roles.table import Role
from quorate.support.omissions.acceptances import ACCEPTABLE_KINDS, AcceptedDoubt
from quorate.traces.trace import Outcome

from .manifest import RATE_TABLES, entries

Schema = dict[str, Any]

_TEXT: Schema = {"type": "string"}
_TEXTS: Schema = {"type": "array", "items": _TEXT}
_REASONS: Schema = {"additionalProperties": {"type": "string", "pattern": r"\S"}}
_QUANTITY: Schema = {"type": ["string", "number"]}
_PLAIN: dict[type, Schema] = {
    str: _TEXT,
    bool: {"type": "boolean"},
    int: {"type": "integer", "minimum": 0},
    float: {"type": "number", "exclusiveMinimum": 0},
}
_NARROWED: dict[tuple[type, str], Schema] = {
    (entries.InstanceEntry, "expected"): {"enum": list(entries.EXPECTED)},
    (entries.InstanceEntry, "replay"): {"enum": [outcome.value for outcome in Outcome]},
    (entries.InstanceEntry, "empty"): _REASONS,
    (entries.ImplementationEntry, "expected"): {"enum": list(entries.CODE_EXPECTED)},
    (entries.ImplementationEntry, "mistakes"): _REASONS,
    (entries.ImplementationEntry, "folders"): _REASONS,
    (AcceptedDoubt, "kind"): {"enum": list(ACCEPTABLE_KINDS)},
    (AcceptedDoubt, "because"): {"pattern": r"\S"},
    (NodeOptions, "answers"): {"enum": list(ANSWERS)},
    (NodeOptions, "needs"): {"items": {"enum": [need.name.lower() for need in NetworkGuarantee]}},
}
"""Keys whose entry's `validate` allows less than their type."""
_BY_FLAW = {
    "flaws": "For each flaw, the paper or report that it is known from.",
    "no_code": "For each flaw that no implementation can have, the reason.",
}


def _table_of(values: Schema) -> Schema:
    return {"type": "object", "additionalProperties": values}


def _closed(keys: dict[str, Schema], required: Iterable[str] = ()) -> Schema:
    table: Schema = {"type": "object", "properties": keys, "additionalProperties": False}
    if names := list(required):
        table["required"] = names
    return table


def _told(description: str, schema: Schema) -> Schema:
    return {"description": description} | schema


_PART = {
    "needs": _told("The parts that it needs.", _TEXTS),
    "at_least": _told('The number of those that must work, or "2 of 3".', _QUANTITY),
    "availability": _told('Its own availability: 0.999, "99.9%" or "measured".', _QUANTITY),
    "fails": _told('The rate of its own failures, such as "1 / 30 days".', _QUANTITY),
    "repair": _told('The mean time of a repair, such as "1 h".', _QUANTITY),
}
_RATES = {
    "rates": _told(
        'For each action or kind of step, a rate, a mean duration, "instant" or "never".',
        _table_of(_QUANTITY),
    ),
    "choices": _told(
        'For each action, the probabilities of what it chooses, or "uniform".',
        _table_of({"type": ["string", "object", "array"]}),
    ),
    "counters": _told(
        "For each counter, the amount that an action or kind of step adds.",
        _table_of(_table_of({"type": "number", "minimum": 0})),
    ),
    "dependencies": _told("Parts that need each other, by name.", _table_of(_closed(_PART))),
    "bounds": _told(
        "Exceptions to what `quorate measure` takes for a bound.",
        _closed(
            {
                "start_up": _told("Actions that rightly happen only at the start.", _TEXTS),
                "permanent": _told("Faults whose damage is never repaired.", _TEXTS),
            }
        ),
    ),
}
"""The tables that `quorate measure` reads."""


def schema() -> Schema:
    """The schema. Rules that relate two keys, or a key and the spec, are left to the parser."""
    keys = {"model": _entry(entries.ManifestSpecEntry), "nodes": _entry(entries.NodesEntry)}
    keys["model"]["anyOf"] = [{"required": ["spec", "title"]}, {"required": ["extends"]}]
    keys["nodes"]["properties"] |= _entry(NodeOptions)["properties"]
    for name, kind in entries.FAMILIES.items():
        entry = _entry(kind)
        keys[name] = _told(entry["description"], {"type": "array", "items": entry})
    for name, about in _BY_FLAW.items():
        keys[name] = _told(about, {"type": "object"} | _REASONS)
    keys["kinds"] = _told(
        "For actions of a TLA+ module, the kind of step. The others are internal.",
        _table_of(_TEXT | {"enum": [kind.value for kind in Kind]}),
    )
    keys["actors"] = _told(
        "For actions of a TLA+ module, the parameter or the role that takes the step in diagrams.",
        _table_of(_TEXT),
    )
    keys["roles"] = _told(
        "The names that play each role in the spec. An empty list says that none does.",
        _closed({role.value: _told(f"Each of these is {role.noun}.", _TEXTS) for role in Role}),
    )
    keys |= {name: _RATES[name] for name in RATE_TABLES}
    head = {"$schema": "http://json-schema.org/draft-07/schema#", "title": "Quorate manifest"}
    about = "The instances of a model, their expected results, and its implementations."
    spec = _told("A TLA+ module.", {"pattern": r"\.[tT][lL][aA]$"})
    of_module = {"properties": {"model": {"properties": {"spec": spec}, "required": ["spec"]}}}
    of_class = {"properties": {"instances": {"items": {"required": ["parameters"]}}}}
    return head | _told(about, _closed(keys, ["model"])) | {"anyOf": [of_class, of_module]}


def schema_text() -> str:
    """The schema as a file has it."""
    return json.dumps(schema(), indent=2) + "\n"


@functools.cache
def descriptions(kind: type) -> Mapping[str, str]:
    """The docstring below each field of a dataclass, in one line; under "" that of the class."""
    node = ast.parse(inspect.getsource(kind)).body[0]
    assert isinstance(node, ast.ClassDef)
    found = {"": ast.get_docstring(node) or ""}
    for pair in itertools.pairwise(node.body):
        match pair:
            case ast.AnnAssign(ast.Name(name)), ast.Expr(ast.Constant(str(text))):
                found[name] = text
    return {name: " ".join(text.split()) for name, text in found.items()}


def _entry(kind: type) -> Schema:
    hints = typing.get_type_hints(kind)
    texts = descriptions(kind)
    keys = {}
    required = []
    for field in dataclasses.fields(kind):
        key = _value(hints[field.name]) | _NARROWED.get((kind, field.name), {})
        if field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING:
            required.append(field.name)
        elif field.default not in (dataclasses.MISSING, None, "", ()):
            key["default"] = field.default
        keys[field.name] = _told(texts[field.name], key)
    return _told(texts[""], _closed(keys, required))


def _value(hint: Any) -> Schema:
    if isinstance(hint, types.UnionType):
        hint = next(member for member in typing.get_args(hint) if member is not types.NoneType)
    if typing.get_origin(hint) is tuple:
        return _TEXTS
    return _PLAIN.get(hint) or _table_of({"type": ["boolean", "integer", "string"]})
