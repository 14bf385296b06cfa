"""Strings, functions of Python's library and node sets mean what they mean to CPython."""

from __future__ import annotations

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import Instance, SpecErrors
from quorate.language.retries import with_capacity
from quorate.language.tla_export.layout import lines
from quorate.language.tla_export.terms import TlaCall, TlaName
from quorate.tests.generated.plain_lists import assert_as_python, instance
from quorate.tests.generated.sources import instance_of
from quorate.tests.reference_search import reference_search

VALUES = """
[len(f"{{{i:02}}}{i > 0}{'a'!r}"), int(f"{i}") + int(f"w{i or None}" == "wNone")]
[int("12x"[i]), ord(chr(i + 9))]
[len("ab" * i + str(i)), "cde".index("abcde"[i:]), int(str(i) in "-12")]
[len("%d-%s" % (i, "a")), len("{a}{}".format(i, a=7)), int(str(i).startswith(("-", "3")))]
[len(p) for p in "a,bb,c"[:i].split(",")] + [int(c) for c in "123"[i:]]
[len("--".join(["a", "bc", "a"][i:])), bin(i).count("1")]
[functools.reduce(lambda a, b: b - a, self.xs[i:], 1), functools.reduce(operator.xor, self.ss)]
[math.prod(self.xs[:i]), *map(operator.sub, self.xs, self.dq), operator.neg(i)]
[bisect.bisect(self.xs, i), bisect.bisect_left(self.dq, i), bisect.bisect(self.xs, i, key=abs)]
[*map(int, [1 > i / 2, 1 >= i / 2, 1 < i / 2, 1 <= i / 2, i / 2 > 1, i / 2 < 1, i / 2 >= 0])]
[i.bit_count(), i.bit_length(), math.gcd(i, 6)]
sorted((collections.Counter(self.xs) - collections.Counter([i, 2])).elements())
[x or 9 for x in [None, i, 1]] + [len({i, None}), len(str(min(i > 0, True)))]
sorted({x or None for x in [i, 1]} - {None})
[math.ceil(i / 3), math.floor(i / 3), int(len(self.xs) / 3)]
[x for column in zip(*self.rows[i:]) for x in column]
[a - b for a, b in itertools.combinations_with_replacement(self.xs[i:], 2)]
[*itertools.accumulate(self.xs[i:]), *itertools.islice(self.dq, 1, max(0, i))]
[*itertools.takewhile(lambda x: x > i, self.xs), 9, *itertools.dropwhile(self.odd, self.xs[i:])]
[collections.Counter(self.xs[i:]).most_common(1)[0][1]]
[k for k, _ in collections.Counter([i, 1, 1]).most_common()]
[*collections.Counter([i, 1, i]).most_common(1)[0]]
""".strip().splitlines()


@pytest.mark.parametrize("value", VALUES)
def test_a_value_is_that_of_plain_python(value: str) -> None:
    assert_as_python([f"self.out = {value}"])


def test_insort_changes_the_state_and_locals() -> None:
    assert_as_python(["t = [1]; bisect.insort_left(t, i); bisect.insort(self.xs, i); self.out = t"])


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        ("functools.reduce(operator.sub, self.ss)", "order of a set"),
        ("len(''.join({'a', 'b'}))", "order of a set"),
        ("len(f'{self.xs}')", "cannot be part of a string"),
        ("len('a' + i)", "raises TypeError"),
        ("len(f'{i}{i}{i}{i}{i}')", "combinations"),
    ],
)
def test_a_value_without_a_translation_is_refused(value: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        instance([f"self.out = [{value}]"])


def spec(variables: str, step: str) -> Instance:
    return instance_of(
        "from typing import Literal, assert_never\n"
        "from collections import deque\nfrom quorate.language import *\n"
        f"class Generated(Spec):\n nodes: Nodes\n {variables}\n"
        f" @action\n def go(self, n: Node):\n  {step}\n"
    )


def reached(made: Instance) -> set[str]:
    """The values of the first variable, on which the reference and the evaluator agree."""
    found = with_capacity(made, lambda: reference_search(made.reference()).states)
    assert set(found) == set(reference_search(made.evaluator()).states)
    return {str(state[0]) for state in found}


@pytest.mark.slow
def test_stored_strings_join_the_type() -> None:
    made = spec("s: str = ''; k: int = -1", "if self.k < 6: self.s = f'w{self.k}'; self.k += 3")
    assert explore(made, workers=1).verdict is Verdict.HOLDS
    assert reached(made) == {"", "w-1", "w2", "w5"}
    assert reached(spec("s: str = ''", "if len(self.s) < 3: self.s += 'a'")) == {
        "",
        "a",
        "aa",
        "aaa",
    }


@pytest.mark.parametrize(
    ("value", "values"),
    [("n < max(self.nodes)", {"True", "False"}), ("n", {"node1", "node2"})],
)
def test_nodes_whose_order_shows_are_not_permuted(value: str, values: set[str]) -> None:
    made = spec("s: str = ''", f"self.s = str({value})")
    assert made.ir.sorts[0].ordered
    assert reached(made) == {"", *values}


def test_two_node_sets_share_the_class_of_their_members() -> None:
    variables = "clients: Nodes = parameter(1); last: Node | None = None"
    assert reached(spec(variables, "if n in self.clients: self.last = n")) == {"None", "client1"}
    assert reached(spec(variables, "self.last = choose(self.nodes)")) == {"None", "node1", "node2"}


@pytest.mark.parametrize(
    "body",
    [
        "k = 1\nf = lambda x: x + k\nk = i\nself.out = [f(f(2)), *map(f, self.xs)]",
        (
            "def on(f: object, xs: list) -> list:\n return [f(i) for i in xs]\n"
            "self.out = on(lambda x: x - i, self.xs)"
        ),
        (
            "c = collections.Counter(self.xs); d = c; c -= collections.Counter([i])\n"
            "self.out = [len(d), d[2]]"
        ),
        "t = {1, i}\nif len(t) == 1: self.out = [t.pop(), len(t)]",
        "self.ss &= {i}\nif len(self.ss) < 2: self.out = [self.ss.pop()]",
        "a, b = zip(*[(x, 'a') for x in self.xs[i:]]); self.out = [*a, len(b)]",
        "t = {1, i}\nif len(t) == 1: self.out = [next(iter(t))]",
    ],
)
def test_statements_do_what_plain_python_does(body: str) -> None:
    assert_as_python([body])


def test_a_full_deque_drops_the_element_at_its_other_end() -> None:
    window = "s: int = 0; q: deque[int] = deque([1], maxlen=2)"
    step = "require(not self.s); self.q.append(2); self.q.append(self.q[0] + choose([2])); "
    step += "self.q.appendleft(self.q[1]); self.s = 10 * self.q[0] + self.q[-1]"
    assert reached(spec(window, step)) == {"0", "32"}
    with pytest.raises(SpecErrors, match="maxlen"):
        spec(window, "self.q = deque()")


def test_a_loop_over_columns_cannot_change_the_rows() -> None:
    with pytest.raises(SpecErrors, match="changes what it runs over"):
        instance(["for column in zip(*self.rows): self.rows[0][0] = i"])


def test_assert_never_is_a_claim() -> None:
    made = spec("s: Literal[-1, 1] = 1", "self.s *= -1\n  if self.s > 0: assert_never(self.s)")
    assert explore(made, workers=1).verdict is Verdict.VIOLATED


@pytest.mark.parametrize("part", ["a ", "well-", "x"])
def test_the_export_keeps_a_long_string_on_one_line(part: str) -> None:
    text = f'"{part * 99}"'
    assert any(
        text in line for line in lines(TlaCall("Assert", (TlaName("FALSE"), TlaName(text))), 60)
    )


def test_a_parameter_runs_over_a_constant_range() -> None:
    step = "pass\n @action\n def call(self, k: int):\n  require(0 <= k < 3); self.s = k"
    assert explore(spec("s: int = 0", step), workers=1).verdict is Verdict.HOLDS
