"""Loops over sets, and a twin that runs them under CPython in every order."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterable, Iterator, Sequence
from textwrap import indent
from typing import Any

from quorate.language import Instance
from quorate.language.collections.frozen import freeze
from quorate.language.ir.nodes import TrapKind
from quorate.language.ir.verifier import verify
from quorate.language.values.labels import Trap
from quorate.tests.generated.ir.names import Below
from quorate.tests.generated.plain_lists import HEAD, instance

ERROR = frozenset({"error"})
VIOLATED = frozenset({"violated"})


class _DisabledError(Exception):
    pass


def _require(test: object) -> None:
    if not test:
        raise _DisabledError


def _endings(made: Instance, scope: dict[str, Any], i: int) -> Iterator[frozenset[Any]]:
    """The outcome of `go` for each order in which `ANY(...)` and `POP(...)` give elements."""
    names = [variable.name for variable in made.ir.variables]
    todo: list[list[int]] = [[]]

    def in_any_order(items: Iterable[Any]) -> Iterator[Any]:
        left = list(items)
        while left:
            if not given:
                todo.extend([*taken, other] for other in range(1, len(left)))
            taken.append(given.pop(0) if given else 0)
            yield left.pop(taken[-1])

    def popped(items: Any) -> Any:
        items.remove(item := next(in_any_order(items)))
        return item

    scope.update(ANY=in_any_order, POP=popped, require=_require)
    while todo:
        given = todo.pop()
        taken = list[int]()
        twin = type("Plain", (), {name: copy.deepcopy(vars(made.spec)[name]) for name in names})()
        try:
            scope["go"](twin, i)
            yield frozenset({tuple(freeze(getattr(twin, name)) for name in names)})
        except _DisabledError:
            yield frozenset()
        except AssertionError:
            yield VIOLATED
        except (LookupError, ValueError, ZeroDivisionError):
            yield ERROR


def translated(bodies: Sequence[str]) -> Instance:
    """A spec with an action for each body."""
    return instance(
        [re.sub(r"POP\((.*?)\)", r"\1.pop()", body.replace("ANY", "")) for body in bodies]
    )


def assert_as_every_order(bodies: Sequence[str], *, exact: bool = True) -> None:
    """Each step ends as all its orders do, or in an error if they differ.

    Unless `exact`, any step may end in an error.
    """
    made = translated(bodies)
    assert not verify(made.ir), (bodies, verify(made.ir))
    found: dict[tuple[str, Any], frozenset[Any]] = {}
    for step in made.evaluator().successors(made.evaluator().initial_states()[0]):
        ending = frozenset({step.target})
        if isinstance(step.target, Trap):
            ending = VIOLATED if step.target.kind is TrapKind.ASSERT else ERROR
        found[step.label.action, step.label.parameters[0][1]] = ending
    for at, body in enumerate(bodies):
        scope: dict[str, Any] = {}
        exec(f"{HEAD.partition('class Vote')[0]}def go(self, i):\n{indent(body, ' ')}", scope)
        for i in range(-2, 5):
            endings = set(_endings(made, scope, i))
            right = endings if len(endings) == 1 else {ERROR} | endings & {VIOLATED}
            ending = found.get((f"go{at}", i), frozenset())
            assert ending in right or (ending == ERROR and not exact), (body, i, ending, endings)


_PARTS = {
    "V": "x|x|i|a|1|x % 2|x % 3|len(s)|len(t)|self.xs[K]|len(self.dq)|d.get(K, 0)|2 // (x - i)",
    "K": "0|x % 2|x % 4|x % 5|x % 4 - 2|i",
    "C": "V > i|V == i|x != i|V in s|V < V|V not in self.ss",
    "S": "a = V|a = max(a, V)|a = (a + V) % 5|s.add(V)|s.discard(V)|t.append(V)|self.xs[K] = V"
    "|d[K] = V|self.dq.pop()|self.ss.discard(V)|self.ss.remove(V)|require(C)|require(C)|assert C"
    "|self.rows[K].clear()|self.out.append(V)|u[K] = V|self.dq.popleft()",
    "B": "S|S|if C: S|if C: S|if C: S; break|if C: continue|if C: S\n else: S|if C: return"
    "|for y in @({x, 2}):\n  if y > i: S|if C: S; b = 1\n else: b = 2\n s.add(b)",
}


def order_body(below: Below) -> str:
    """A loop whose order may matter. Some are refused."""

    def filled(hole: re.Match[str]) -> str:
        options = _PARTS[hole[0]].split("|")
        return re.sub("[A-Z]", filled, options[below(len(options))])

    source = ("{1, 2, 8}", "set(self.ss)", "[z % 2 for z in self.ss]")[below(3)]
    text = f"a = 0; s = {{0}}; t = [0]; u = [0, 0, 0]; d = {{0: 1}}\nfor x in @({source}):\n"
    text += " B\n" * (1 + below(3)) + "self.out += [a, sum(s), sum(t), u[0], sum(d.values())]"
    return re.sub("[A-Z]", filled, text).replace("@", "ANY")
