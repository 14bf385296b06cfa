"""Dicts and constant tables mean what CPython makes of plain dicts."""

from __future__ import annotations

import copy
import re
import sys
from textwrap import indent
from types import SimpleNamespace
from typing import Any

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import Instance
from quorate.language.ir.verifier import verify
from quorate.language.values.labels import Trap
from quorate.tests.generated.sources import instance_of

HEAD = """
from collections import Counter, defaultdict
from typing import *
from quorate.language import *
Small = Annotated[int, between(0, 3)]
class Hop(NamedTuple):
    to: int
    cost: int
@record
class Stamp:
    clock: dict[Small, int]
IDS = {3: 1, 1: 2, 500: 3}
GRAPH = {"a": {"b", "c"}, "b": set(), "c": {"a"}}
MOVES = {("a", 1): "b", ("b", 2): None}
GRID = [[1, 2], [], [3]]
HOPS = (Hop(1, 5), Hop(0, 7))
ODD = range(1, 8, 2)
QUORUMS = [{0, 1}, frozenset({1, 2})]
CONFIG = {"most": 3, "name": "a"}
SQUARES = {n: n * n for n in range(40)}
class Generated(Spec):
    nodes: Nodes
    STEPS = [4, 5]
    COSTS: ClassVar[dict[int, int]] = {1: 9}
    MOST: Final[int] = 2
    out: int = 1
"""
VARIABLES = {
    "d": "dict[KEY, int] = {2: 5, 1: 7}",
    "e": "dict[KEY, int] = {}",
    "maybe": "dict[KEY, int | None] = {1: None, 2: 4}",
    "lists": "dict[KEY, list[int]] = {1: [3, 4], 2: []}",
    "sets": "dict[KEY, set[Small]] = {1: {3}}",
    "deep": "dict[KEY, dict[KEY, int]] = {1: {2: 3}}",
    "pairs": "dict[tuple[KEY, bool], int] = {(1, True): 2}",
    "rows": "list[dict[KEY, int]] = [{1: 2}]",
    "count": "Counter[KEY] = Counter({1: 2})",
    "votes": "dict[KEY, set[Small]] = defaultdict(set)",
    "table": "dict[KEY, dict[KEY, int]] = defaultdict(lambda: defaultdict(lambda: -1))",
    "total": "Map[Small, int] = {0: 1, 1: 2, 2: 3, 3: 4}",
    "sent": "set[Stamp] = set()",
}

# `$x` is `self.x`, and `=>` stores to `self.out`.
BODIES = r"""
=> $d[1] + len($d) + (2 in $d) + (9 in $d) + (None in $d) + bool($e)
=> $d[3]
=> $d[$out + 8]
if $d[0] > 1: pass
=> $d.get(0, 20) + $d.get(1, 30) + ($d.get(9) or 100)
=> $d.get(1, $d[0])
$d[0] = 1; $d[1] += 2; del $d[2]
$e[1] += 1
del $d[1], $d[1]
=> $d.pop(1) + $d.pop(1, 10) + $d.pop(9, 100)
=> $d.setdefault(1, 0) + $d.setdefault(len($d) + 1, 9)
$d.update({0: 1, 1: 1}); $e.update($d); $d.clear()
$e.update((k + 1, v) for k, v in [(0, 1), (0, 2)]); $d |= $e
$e = $d | {1: 0}; $d = {0: 0, 1: 0, **$d, 2: 9}
old = $d.copy(); other = dict($d); $d[1] = 0; => old[1] + other[1]
$e = {k: v + 1 for k, v in $d.items() if v > 5}; $d = dict.fromkeys(range(2), 4)
$e = dict(zip([1, 2], [3, 4]))
$e = {v - 5: k for k, v in $d.items()}
=> ($d == {1: 7, 2: 5}) + 2 * ($e == {}) + 4 * ($d != $e) + 8 * ({9: 1} == $d)
=> sum($d) + sum($d.values()) + max($d.keys()) + len($d.keys() - {1}) + len(set($d.values()))
=> (7 in $d.values()) + ((1, 7) in $d.items()) + sorted($d.items())[0][1] + sorted($d)[1]
=> sorted($d.values())[0] + list($d.values()).count(5) + ($e.items() <= $d.items())
=> max($d, key=$d.get) + min($d.items(), key=lambda item: item[1])[0]
for k, v in $d.items(): $d[k] = v + k
for k, v in list($d.items()):\n if v > 5: del $d[k]
for k in list($d): $e[k] = $d.pop(k)
for v in $d.values(): $e[0] = $e.get(0, 0) + 1
for v in $d.values(): $out += v
for (k, up), v in $pairs.items(): $pairs[k, up] = v + k
=> (1 in $maybe) + 2 * ($maybe.get(1, 5) is None); $maybe[0] = None; del $maybe[2]
if $maybe[2] is not None: => $maybe[2]
$lists[2].append($lists[1].pop(0)); $lists[1][-1] += 5; $lists[1].insert(0, 2)
$lists[0].append(1)
$lists[2].pop()
$lists.setdefault(0, []).append(1); q = $lists.setdefault(1, []); q.append(2)
q = $lists.get(1)\nif q is not None: q.append(1)
for q in $lists.values(): q.append(1)
q = $lists.pop(1); q.append(1); => len(q) + len($lists.get(0, []))
$sets[1].add(0); $sets[1].remove(3); $sets[1] |= {1, 2}; $sets[1].discard(1); $sets[0] = set()
$sets[1].remove(0)
$deep[1][2] += 1; $deep[0] = {}; $deep[0][1] = $deep.get(3, {}).get(1, 6)
row = $deep[1]; row[0] = 1; del row[2]; row.update({3: 3}); => len(row) + row.pop(0)
row = $deep[1]; row |= {0: 1}; other = $d; other.clear(); => len(other)
$pairs[2, False] = $pairs[1, True] + ((9, True) in $pairs)
$rows[0][2] = 1; $rows.append({0: 0}); $rows = [*$rows, {}]
stamp = Stamp($d); => stamp.clock[1] + stamp.clock.get(0, 1) + (stamp in $sent)
=> $count[0] + $count[1]; $count[2] += 1; del $count[3]
$count.update([1, 1, 3]); $count.subtract({0: 2}); => $count.total()
=> max(Counter(v % 2 for v in $d.values()).values())
$count.pop(0)
$votes[1].add(2); => len($votes[2]); => len($votes.get(3, set()))
=> 1 if $votes[0] and $votes[1] else 2
$votes[1].add(0); => 1 if any($votes[k] for k in range(3)) else 0
$votes[1].add(0); => sum(len($votes[k]) for k in $votes) + (2 in $votes and 0 in $votes[2])
$table[1][2] += 1; => $table[0][0]
t = {}\nfor v in [1, 1, 200]: t[v] = t.get(v, 0) + 1\n=> t[1] + len(t)
t = {}\nfor v in [1, 1]:\n if v in t: t[v] += 1\n else: t[v] = 1\n$e = t
t = dict($d); t[70] = 1; del t[1]; t.update({0: 2}); => sum(t) + t.pop(2); t.clear()
t: dict[int, list[int]] = {}; t.setdefault(1, []).append(2); $lists = t
t = {}; t.setdefault(1, []).append(2); $lists = t
t = defaultdict(list); t[1].append(2); u = len(t[2]); $lists = dict(t)
t = defaultdict(int)\nfor k in $d: t[k % 1] += 1\n$e = dict(t)
t = {1: None, 2: 3}; u = t; u[0] = 1; $maybe = t
t = {n: 0 for n in $nodes}\nfor n in $nodes: del t[n]\n=> len(t)
=> {1: 2}[$out + 1]
=> $total.get(9, 5) + $total.get(1) + (4 in $total) + (0 in $total); $e = dict($total)
for k, v in $total.items(): $total[k] = k * v
$total.update($d)
$total = {k: k for k in range(4)}
t = {}; t[1] = {}; t[1][2] = 3; $deep = t
t = {frozenset({1}): 2}; => t[frozenset($sets[1] - {3} | {1})]
t: dict[int, int] = Counter(); t[3] += 1; => t[2] + len(t)
t = defaultdict(int); u = t[500]; => len(t)
t = $votes[1]; t.add(1)\nif $votes[2]: pass
=> IDS[$out] + IDS.get(7, 10) + (500 in IDS) + len(IDS) + SQUARES[$out + 30]
=> IDS[$out + 1]
for k, v in IDS.items(): => $out * 10 + k + v
=> list(IDS)[0] + list(IDS.values())[$out]
=> sum(len(GRAPH[m]) for n in GRAPH for m in GRAPH[n]) + (MOVES["b", $out + 1] is None)
=> GRID[0][$out] + HOPS[$out].cost + ODD[$out] + (2 in ODD) + CONFIG["most"] + GRID.index([3])
=> GRID[$out][0]
=> sum(q <= {1, 2} for q in QUORUMS) + $STEPS[$out] + $COSTS[$out] + $MOST
t = dict(IDS); t[0] = 0; u = GRID[0].copy(); u.append(1); => len(t) + len(u)
"""


def instance(body: str, key: str) -> Instance:
    used = [name for name in VARIABLES if re.search(rf"\${name}\b", body)]
    lines = [f"{name}: {VARIABLES[name].replace('KEY', key)}" for name in used]
    text = body.replace("=>", "$out =").replace("$", "self.").replace(r"\n", "\n")
    lines += ["@action", "def go(self):", indent(text, "    ")]
    return instance_of(HEAD + indent("\n".join(lines), "    "))


def by_python(made: Instance) -> list[Any] | None:
    """The state after the action has run on built-in values; None if it raises."""
    spec = sys.modules["generated_spec"].Generated
    values = {name: value for name, value in vars(spec).items() if not name.startswith("_")}
    plain = SimpleNamespace(**copy.deepcopy(values), nodes={"a", "b"})
    try:
        spec.go(plain)
    except LookupError:
        return None
    return [frozen(getattr(plain, variable.name)) for variable in made.ir.variables]


def frozen(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: frozen(item) for key, item in value.items()}
    return tuple(map(frozen, value)) if isinstance(value, list) else value


@pytest.mark.slow
@pytest.mark.parametrize("body", BODIES.strip().splitlines())
def test_both_encodings_compute_what_python_does(body: str) -> None:
    for key in ("Small", "int") if any(f"${name}" in body for name in VARIABLES) else ("int",):
        made = instance(body, key)
        assert not verify(made.ir)
        for semantics in (made.reference(), made.evaluator()):
            (step,) = semantics.successors(*semantics.initial_states())
            found = None if isinstance(step.target, Trap) else list(step.target)
            assert found == by_python(made)


def test_a_comprehension_whose_result_depends_on_the_order_is_an_error() -> None:
    result = explore(instance("$e = {0: k for k in set($d)}", "Small"))
    assert result.verdict is Verdict.ERROR
    assert "give each key one value" in result.violations[0].message
