"""The rarer constructs, one module or package each. None imports another, and the core none.

An extension is imported when a spec uses its construct: when the core calls a hook that it
implements, or looks up a key that it claims below. Without it, the construct is refused.
"""

__all__ = ["CLAIMS"]

CLAIMS = {
    "closures": "ast.FunctionDef",
    "exceptions": "ast.Try",
    "floats": "math statistics builtins.float builtins.round",
    "introspection": "builtins.getattr builtins.hasattr",
    "iterators": (
        "itertools builtins.filter builtins.iter builtins.map builtins.reversed builtins.zip"
    ),
    "library.bisection": "bisect",
    "library.counters": "collections.Counter",
    "library.default_dicts": "collections.defaultdict",
    "library.heaps": "heapq",
    "library.operator_functions": "operator",
    "library.ordered_dicts": "collections.OrderedDict",
    "library.reduction": "functools.reduce math.prod",
    "strings": (
        "ast.JoinedStr builtins.str builtins.repr builtins.format builtins.chr builtins.ord "
        "builtins.bin builtins.hex math.gcd math.lcm"
    ),
}
"""The functions and classes, or whole modules, whose table entries an extension makes."""
