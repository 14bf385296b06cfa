"""Types in Apalache's notation, for `#meta.varTypes`: Apalache demands it of a trace it reads."""

from __future__ import annotations

from quorate.language.ir import types


def apalache_type(kind: types.Type) -> str:
    """Return the Apalache type of an encoded value. Nodes and members are strings."""
    match kind:
        case types.BoolType():
            return "Bool"
        case types.IntType():
            return "Int"
        case types.EnumType() | types.NodeType():
            return "Str"
        case types.DictType("ordered_dict", ((_, held),)):
            return apalache_type(held)
        case types.DictType():
            return apalache_type(types.MapType(kind.key, kind.value))
        case types.OptionType(inner):
            return f"Nothing(Seq(Int)) | Some(Seq({apalache_type(inner)}))"
        case types.RecordType("tuple", fields):
            return f"<<{', '.join(apalache_type(of) for _, of in fields)}>>"
        case types.RecordType(name, fields):
            fits = {field for field, _ in fields} != {"tag", "value"}
            return _record(kind) if fits else f"{name}({_record(kind)})"
        case types.UnionType(variants):
            return " | ".join(f"{variant.name}({_record(variant)})" for variant in variants)
        case types.SetType(element):
            return f"Set({apalache_type(element)})"
        case types.SeqType(element):
            return f"Seq({apalache_type(element)})"
        case types.MapType(key, value):
            return f"({apalache_type(key)} -> {apalache_type(value)})"
        case types.BagType(element):
            return f"({apalache_type(element)} -> Int)"


def _record(kind: types.RecordType) -> str:
    inner = ", ".join(f"{name}: {apalache_type(of)}" for name, of in kind.fields)
    return f"{{ {inner} }}" if inner else "Seq(Int)"  # written as an empty one
