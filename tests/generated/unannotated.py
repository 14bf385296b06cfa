"""Random variables whose type shows only in a step. The step has a node `n` and a bool `b`."""

from __future__ import annotations

from quorate.tests.generated.ir.names import Below

_PLAIN = (("int", "len(self.nodes)"), ("bool", "not b"), ("Node", "n"), ("str", "'a'"))
_STORES = (
    ("list[{}]", "[]", "{}.append({})"),
    ("list[{}]", "[]", "{} += [{} for _ in range(2)]"),
    ("list[{}]", "[]", "alias = {}; alias.insert(0, {})"),
    ("deque[{}]", "deque()", "{}.extend([{}])"),
    ("set[{}]", "set()", "{}.add({})"),
    ("set[{}]", "set()", "{0} = {0} | {{{1}}}"),
    ("dict[Node, {}]", "{}", "{}[n] = {}"),
    ("dict[{}, bool]", "{}", "{}.setdefault({}, b)"),
    ("{} | None", "None", "{}, _ = {}, 0"),
)
_AROUND = (
    ("dict[Node, {}]", "each({})", "[n]"),
    ("list[{}]", "[{}]", "[-1]"),
    ("dict[str, {}]", "{{'a': {}}}", "['a']"),
)


def _value(below: Below, depth: int) -> tuple[str, str]:
    if not depth or below(2):
        return _PLAIN[below(len(_PLAIN))]
    hint, text = _value(below, depth - 1)
    other, second = _value(below, 0)
    return (
        (f"tuple[{hint}, {other}]", f"({text}, {second})"),
        (f"frozenset[{other}]", f"frozenset([{second}])"),
        (hint, f"({second}, {text})[1]"),
    )[below(3)]


def variable(below: Below) -> tuple[str, str, str]:
    """The annotation of `x`, its initial value, and a statement that stores to it."""
    inner, value = _value(below, 2)
    hint, initial, store = _STORES[below(len(_STORES))]
    hint = hint.format(inner)
    path = ""
    for _ in range(below(3)):
        outer, made, step = _AROUND[below(len(_AROUND))]
        hint = outer.format(hint)
        initial = made.format(initial)
        path = step + path
    return hint, initial, store.format(f"self.x{path}", value)
