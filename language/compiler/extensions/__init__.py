"""The rarer constructs, one module or package each. None imports another, and the core none.

An extension is imported when a spec uses its construct: when the core calls a hook that it
implements, or looks up a key that it claims below. Without it, the construct is refused.
"""

__all__ = ["CLAIMS"]

CLAIMS = {
    "bitwise": (
        "builtins.int.BitAnd builtins.int.BitOr builtins.int.BitXor builtins.int.LShift "
        "builtins.int.RShift builtins.int.Pow builtins.int.MatMult"
    ),
    "closures": "ast.FunctionDef",
    "exceptions": "ast.Try",
    "floats": "math statistics builtins.float builtins.round",
    "introspection": "builtins.getattr builtins.hasattr builtins.type",
    "iterators": (
        "itertools builtins.filter builtins.iter builtins.map builtins.reversed builtins.zip"
    ),
    "library.bisection": "bisect",
    "library.copying": "copy",
    "library.counters": "collections.Counter",
    "library.default_dicts": "collections.defaultdict",
    "library.flags": "enum.Flag",
    "library.heaps": "heapq",
    "library.operator_functions": "operator",
    "library.ordered_dicts": "collections.OrderedDict",
    "library.reduction": "functools.reduce math.prod",
    "patterns": "ast.MatchSequence ast.MatchMapping",
    "slicing": "builtins.list.Mult builtins.tuple.Mult",
    "strings": (
        "ast.JoinedStr builtins.str builtins.repr builtins.format builtins.chr builtins.ord "
        "builtins.bin builtins.hex builtins.int.bit_count builtins.int.bit_length "
        "math.gcd math.lcm"
    ),
}
"""The modules, classes, functions, methods or operators whose table entries an extension makes."""
