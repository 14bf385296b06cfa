"""Worklists, merges, heaps and other idioms mean what they mean to CPython, or are refused."""

from __future__ import annotations

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import Instance, SpecErrors
from quorate.language.evaluation.traps import ORDER_MATTERS, PAIR_ORDER
from quorate.language.ir.nodes import Apply
from quorate.language.ir.walk import find
from quorate.tests.generated.plain_lists import HEAD, assert_twin_agrees, first_steps
from quorate.tests.generated.sources import instance_of

MORE = """
    while_limit = 7
    recursion_limit = 4
    maybe: Annotated[list[N], at_most(2)] | None = [1, 2]
    table: dict[bool, N] | None = {True: 1}
    def after(self, n):
        return {n // 2, n * 3 % 4}
    def walk(self):
        for x in self.xs:
            yield 4 // x
    def above(self, k):
        return (x for x in self.xs if x > k)
    def put(self, x):
        self.out.append(x)
    def drop(self, x):
        self.xs.remove(x)
    def put_all(self, items):
        for x in items:
            self.out.append(x)
    def put_each(self, k, *items):
        for x in items:
            self.xs[0] = k; self.out.append(x)
    def twice(self, items):
        return sum(items) + sum(items)
    def vote(self, **fields):
        self.xs.reverse()
        return Vote(**fields)
    def count(self, test):
        return sum(map(test, self.xs))
    @action
    def go(self, i: Annotated[int, between(-2, 4)]) -> None:
"""
SEARCH = "seen, todo = set(), {}\nwhile todo:\n n = todo.pop()\n {}\nself.out = sorted(seen)"
FIND = (
    "def found():\n seen, todo = set(), {{1, 2}}\n while todo:\n  n = todo.pop()\n  {}\n"
    " return False\nself.out = [int(found())]"
)
SATURATE = (
    "seen = {{i}}; more = True\nwhile more:\n more = False\n for x in self.ss:\n"
    "  if x not in seen and {}: seen.add(x); more = True\nself.out = sorted(seen)"
)
SUCCESSORS = "for m in self.after(n):\n  if m not in seen: seen.add(m); todo.append(m)"
MARK = "seen.add(n); todo |= self.after(n) - seen"

VISIT = (
    "seen = set()\ndef visit(n):\n seen.add(n)\n for m in {}:\n  if m not in seen: {}\n"
    "visit(i % 4); self.out = sorted(seen)"
)
ACCEPTED = [
    "a, b = (self.xs, self.out) if i else (self.out, self.xs); a += [1]; b += a[:1]",
    "a, b = i, 1; a, b = (a, b) if a < b else (b, a); a += 1; self.out = [a, b]",
    "self.out = [9 if x is None else x for x in (None, *self.xs[i:], None, *range(2))]",
    "s = {None, *self.ss}; self.out = [len(s), int(i in s), int(None in s)]",
    (
        "a, b = (self.xs, self.out) if len(self.xs) > i + 1 else (self.out, self.xs)\n"
        "a.clear(); b.append(i); a += [7]; b.append(len(a))"
    ),
    (
        "a, b = (self.xs, self.xs) if i else (self.xs, self.out)\n"
        "i = 0; a.append(5); b.append(len(b))"
    ),
    SEARCH.format("{1, 8}", "if 3 not in seen and n > i: seen.add(3); todo.add(3)"),
    VISIT.format("self.after(n)", "visit(m)"),
    "d = {1: {2, 3}}; self.put(sum(x for x in d.get(i, ())) + len(d.get(i, [])))",
    SEARCH.format("{i % 4}", MARK),
    SEARCH.format("[i % 4]", SUCCESSORS),
    SEARCH.format("[i % 3]", "if n in seen: continue\n seen.add(n); todo.extend({n // 2, 0})"),
    SEARCH.format("[i % 4]", "new = self.after(n) - seen; seen |= new; todo.extend(new)"),
    FIND.format("if n == i: return True\n  " + MARK),
    SATURATE.format("x // 2 in seen"),
    "for x in self.above(i): self.put(x + any(y > 1 for y in self.above(x)))",
    "t = [x for x in self.ss if x > i]\nif len(t) == 1: self.put(t[0])",
    "self.out = [max(column) for column in zip(*self.votes)]",
    "self.put(sum(a == b == i for (a, x), (b, y) in combinations(self.votes, 2)))",
    "self.out = [len(list(combinations(self.xs, 2))), len(list(permutations(self.ss, 2)))]",
    "a, b = set(), {i}; a |= b; a, b = {7}, a; self.out = sorted(a) + sorted(b)",
    (
        "f = lambda a, b: Vote(max(a.term, b.term), a.who + b.who)\n"
        "self.out = [*functools.reduce(f, self.votes)]"
    ),
    "self.out = sorted(functools.reduce(lambda s, x: s | {x - i}, self.ss, {0}))",
    "self.out = sorted(set.intersection(*[self.ss, {1, i}])) + [len(set.union(self.ss, [i]))]",
    "self.out = [int({i}.isdisjoint(self.walk())), int(i in self.walk())]",
    "self.out = [int({2, i}.issuperset(self.walk()))]",
    "self.xs[3] = i; self.out.extend(self.walk())",
    "heapq.heappush(self.xs, i); self.out = [heapq.heappop(self.xs), *self.xs]",
    "h = [3, i, *self.xs]; heapq.heapify(h); self.out = h",
    "self.out = heapq.nsmallest(i, self.ss) + heapq.nlargest(i, self.dq, key=self.odd)",
    "h = []; heapq.heappush(h, (1, 2)); heapq.heappush(h, (i, 3)); self.out = [*heapq.heappop(h)]",
    "del self.xs[i:]\nwith contextlib.suppress(IndexError): heapq.heappop(self.xs); self.put(1)",
    "self.maybe[i] += 3; self.table[i > 0] = i; del self.table[True]",
    "on = {1: self.put, 2: self.drop, 3: self.drop}\non[i](i)",
    "f = self.put if i > 1 else self.drop\nf(i)",
    "self.put_all(x + i for x in self.xs); self.put(self.count(self.odd))",
    "g = (x + i for x in self.xs); k = 1; self.out = [k, *sorted(g)]",
    "self.put_each(i, 7, *self.xs); self.put_each(0, *self.dq)",
    "self.out = [*self.vote(who=self.xs[0], term=i)]",
    "t = (1,) if i else None\nif isinstance(t, tuple) and isinstance(i, int): self.put(t[0])",
    "b = math.inf\nfor x in self.ss:\n if i * 3 < x and x < b: b = x\nif b < math.inf: self.put(b)",
    "self.put(max(-3, max(self.xs[i:], default=float('-inf'))))",
    "t = [x > i for x in self.ss]; self.put(int(all(x == t[0] for x in t[1:])))",
    "a, *t = [x > i for x in self.ss]; self.put(int(all(x == a for x in t)))",
    "self.put(sum(x == y for a, b in combinations(self.votes, 2) for x, y in zip(a, b)))",
]

ORDERED = [
    SEARCH.format("{1, 8}", "if 3 not in seen and 6 // (n - 8): seen.add(3); todo.add(3)"),
    SEARCH.format("{1, 8}", "if 3 not in seen: t = self.xs[n]; seen.add(3); todo.add(3)"),
    "self.put_each(i, *self.ss)",
    "self.out = [column[0] for column in zip(*self.votes)]",
    "self.put(functools.reduce(lambda a, b: a + b // 2, self.ss))",
    "self.put(functools.reduce(lambda a, b: a + a * b, self.ss, 1))",
    "t = list(self.ss); self.put(int(all(x <= t[0] for x in t)))",
    "t = list(self.ss); self.put(int(all(x == t[0] for x in t[2:])))",
]

TRIED = [
    "self.put(sum(x < y for a, b in combinations(self.votes, 2) for x, y in zip(a, b)))",
    SEARCH.format("{i, 1}", MARK + "; self.put(n)"),
    SEARCH.format("{i, 1}", "if len(seen) < 2: " + MARK),
    SEARCH.format("{i, 1}", "if n + 1 not in seen: " + MARK),
    SEARCH.format("{i, 1}", MARK + "\n if n: break"),
    SEARCH.format("{i, 1}", MARK + "\nself.put(n)"),
    SEARCH.format("{i, 1}; t = seen", "if not t: " + MARK),
    VISIT.format("self.after(len(seen))", "visit(m)"),
    VISIT.format("self.after(n)", "visit(m // 2)"),
    SEARCH.format("[i]", SUCCESSORS.replace("append(m)", "append(n)")),
    SATURATE.format("x // 2 not in seen"),
]

LAZY = [
    "for x in self.above(i): self.drop(x)",
    "if self.above(i): self.put(1)",
    "self.put_all(len(self.out) for x in self.xs)",
    "self.put(self.twice(x for x in self.xs))",
    "self.xs.extend(self.walk())",
    "g = (x + i for x in self.xs); i = 1; self.out = list(g)",
    "g = (x for x in self.xs); self.drop(1); self.out = list(g)",
]


def spec(body: str) -> Instance:
    return instance_of(HEAD + MORE + "".join(f"        {line}\n" for line in body.splitlines()), 1)


@pytest.mark.parametrize("body", ACCEPTED)
def test_an_idiom_does_what_plain_python_does(body: str) -> None:
    assert_twin_agrees(spec(body))


@pytest.mark.parametrize("body", ORDERED)
def test_a_variation_that_shows_the_order_of_a_set_is_refused(body: str) -> None:
    with pytest.raises(SpecErrors, match="Q204"):
        spec(body)


@pytest.mark.parametrize("body", TRIED)
def test_a_variation_that_may_show_the_order_is_checked_at_run_time(body: str) -> None:
    assert any(one.label in (ORDER_MATTERS, PAIR_ORDER) for one in find(spec(body).ir, Apply))


@pytest.mark.parametrize("body", LAZY)
def test_an_iterator_that_differs_from_its_list_is_refused(body: str) -> None:
    with pytest.raises(SpecErrors, match=r"iterator|generator"):
        spec(body)


@pytest.mark.parametrize("test", ["b - b < b", "i + 2**40 > b", "len(t) == 1 or t[0] == 1"])
def test_a_stand_in_for_infinity_or_for_an_order_never_shows(test: str) -> None:
    result = explore(spec(f"b = math.inf; t = list(self.ss)\nassert {test}"), workers=1)
    assert result.verdict is Verdict.ERROR


@pytest.mark.slow
def test_a_search_that_returns_early_hides_no_exception_of_another_order() -> None:
    made = spec(FIND.format("if 4 // (n - 2): return True\n  " + MARK))
    assert not any(first_steps(made.evaluator()))


def declaring(line: str, step: str, before: str = "") -> Instance:
    head = HEAD.replace("class Generated", f"{before}\nclass Generated")
    return instance_of(f"{head}    {line}{MORE}        {step}\n", 1)


def test_maxlen_is_that_of_the_initial_value() -> None:
    line = "q: Annotated[deque[N], at_most(5)] = deque([1], maxlen=3)"
    assert_twin_agrees(declaring(line, "self.put(self.q.maxlen)"))
    with pytest.raises(SpecErrors, match="maxlen"):
        declaring(line, "self.q.maxlen = 2")


def test_a_refusal_names_the_local_that_the_author_wrote() -> None:
    with pytest.raises(SpecErrors, match="'a' is taken from"):
        spec("a, b = (self.ss, 1) if i else self.same((self.ss, 2)); a |= {b}")


def test_another_record_that_contains_itself_is_pointed_to_a_dataclass() -> None:
    with pytest.raises(SpecErrors, match="a frozen dataclass can"):
        declaring("tip: Link | None = None", "pass", "class Link(NamedTuple): up: 'Link | None'")


def test_a_changed_constant_is_shown_its_declaration() -> None:
    with pytest.raises(SpecErrors, match=r"(?s)`k: int = 0`.*`d: list\[int\] = \[0, 1\]`"):
        declaring(
            "from typing import Final; k: Final = 0; d: Final = [0, 1]",
            "self.k += 1; self.d[0] = 1",
        )
