"""Bodies for `plain_lists.py` that put a collection into others, take it out again, and use it."""

from __future__ import annotations

from typing import Any

from quorate.tests.generated.ir.names import Below
from quorate.tests.generated.plain_lists import HEAD

SEQUENCES = (
    "[i]", "(i,)", "deque([i])", "self.xs[:2]", "tuple(self.rows[1])", "sorted([i, 1])",
    "tuple(k for k in [i])", "self.rows[0].copy()", "[i] * 2", "tuple([i, 1])[::-1]",
)  # fmt: skip
SETS = "{i}", "frozenset([i])", "frozenset([i]) | {1}", "{k for k in [i]}", "self.ss - {1}"

ROUTES = (
    "Y = X", "Y = [X][::-1][0]", "Y = (1, X)[1]", "_, Y = self.same((1, X))", "Y = {1: X}[1]",
    "T = []; T.append(X); Y = T.pop()", "T = {}; T[1] = X; Y = T.pop(1)",
    "T = []; T.extend([X]); Y = T[0]", "T = {}; T.setdefault(1, X); Y = T[1]",
    "Y = max([X], key=len)", "Y = next(r for r in [X])", "Y = list(zip([X], [1]))[0][0]",
    "Y = sorted([X], key=len)[0]", "Y = copy.deepcopy([X])[0]", "Y = [[X]][0][0]",
    "T = deque([X]); Y = T.popleft()", "for _, r in enumerate([X]): Y = r",
    "for r in {1: X}.values(): Y = r", "Y = {k: X for k in range(2)}[1]", "Y = {1: X}.get(1)",
    "T = defaultdict(list); T[1].append(X); Y = T[1][0]", "Y = list(map(list, [X]))[0]",
    "T = [X]; T = [tuple(r) for r in T]; Y = T[0]", "[*Y] = X", "Y = X if i else X",
    "T = []; self.push(T, X); Y = T[0]", "Y = dict(zip([1], [X]))[1]", "Y = ([X] + [X])[1]",
    "T = [[i]]\nfor _ in range(2): Y = T[0]; T = [X]", "Y = next(combinations(X, 1))",
)  # fmt: skip

USES = (
    "u = X + [1]", "u = (1,) + X", "u = (1,); u += X", "u = sum([X], [])", "u = X < [1]",
    "u = {X}", "u = set([X])", "u = {(1, X): 1}", "u = {}; u[X] = 1", "u = set(); u.add(X)",
    "u = set(); u.update([X])", "u = {*[X]}", "u = collections.Counter([X])",
    "u = dict.fromkeys([X], 1)", "u = {r for r in [X]}", "u = dict([(X, 1)])",
    "u = {tuple(X)}.isdisjoint([X])", "u = {tuple(X)}.issubset([X])", "u = max(X, list(X))",
    "u = sorted([X, tuple(X)])", "u = X in {tuple(X): 1}", "u = min([X, list(X)])",
    "u = functools.reduce(operator.add, [X, [1]])", "u = {tuple(X)}; u.discard(X)",
    "assert X == list(X)", "assert [X] == [tuple(X)]", "assert X in [list(X)][:]",
    "assert [tuple(X)].count(X)", "assert X in (list(r) for r in [X])",
    "u = [list(X)]; u.remove(X)", "assert X in {1: tuple(X)}.values()",
)  # fmt: skip


def nesting_body(below: Below) -> str:
    """A body that raises if the class of the collection does not suit its use."""
    values = SEQUENCES + SETS
    lines = [f"x0 = {values[below(len(values))]}"]
    for at in range(1 + below(2)):
        route = ROUTES[below(len(ROUTES))]
        lines.append(route.replace("X", f"x{at}").replace("Y", f"x{at + 1}").replace("T", f"t{at}"))
    return "\n".join([*lines, USES[below(len(USES))].replace("X", f"x{len(lines) - 1}")])


def raises(body: str) -> bool:
    """True if a body fails under plain CPython."""
    scope: dict[str, Any] = {}
    exec(HEAD.replace("Generated(Spec)", "Plain"), scope)
    try:
        exec(body, scope | {"self": scope["Plain"](), "i": 1})
    except (TypeError, ValueError, AssertionError):
        return True
    return False
