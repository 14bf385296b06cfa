"""Traces on disk: ITF JSON. `write` stores a trace; `read_document`, then `decode`, load one.

If the spec ran under CPython, `#meta` has `selfDescribing` instead of `varTypes`, and each value
names its own kind, as in `{"node": "rm1", "sort": "rms"}`. If steps overlapped in the code, or a
fault struck inside one, `overlap` has the steps, the `moment` of the first at which that happened,
the `resource` whose points it counts if that is no `await`, their schedule, and the `queries` that
were asked afterwards. If the code ran with several keys, the states are those of the key that
failed, and `keys` has the steps of all.
`needsResult` marks a trace whose last step has returned a wrong result.

The trace of a TLA+ module has plain ITF values, with objects for records and arrays for functions
on `1..n`. A model value is written as `{"#unserializable": "r1"}`, and `modelValues` under `#meta`
lists those of each constant set.
"""

from .document import ItfDocument, parse_document, read_document
from .files import decode, encode, is_untyped, render_json, write

__all__ = [
    "ItfDocument",
    "decode",
    "encode",
    "is_untyped",
    "parse_document",
    "read_document",
    "render_json",
    "write",
]
