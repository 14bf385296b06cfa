"""Optional ends, empty `*rest`, and choices between unlike things mean what CPython says."""

from textwrap import indent

import pytest

from quorate.language import SpecErrors
from quorate.tests.generated.plain_lists import ACTION, HEAD, assert_twin_agrees
from quorate.tests.generated.sources import instance_of

MEMBERS = """
    slots: Annotated[list[N | None], at_most(6)] = [1]
    def prefix(self, end=None): return self.xs[:end]
    def vote(self, term, *rest): return Vote(term, 1, *rest)
    def cast(self, *votes):
        for vote in votes: self.out.append(vote.who)
    def is_new(self, vote, seen=frozenset()): return vote not in seen
"""


def made(body):
    body = "e = None if i == 3 else i\n" + body
    return instance_of(HEAD + MEMBERS + ACTION.format(0, indent(body, " " * 8)), 1)


@pytest.mark.slow
@pytest.mark.parametrize(
    "cut", [":e", "e:", "e:3", "1:e", "::e", "e::-1", ":e:-1", "e:e:i - 2", ":-i or None"]
)
def test_none_ends_a_slice(cut):
    assert_twin_agrees(made(f"self.out = self.xs[{cut}]; del self.xs[{cut}]"))


@pytest.mark.parametrize(
    "body",
    [
        "self.out = self.prefix() + self.prefix(e) + self.prefix(None)",
        "self.xs[e:] = [7]",
        "self.xs[:e] = [7]",
        "self.out = [*(1, 2, 3)[:e], *(1, 2)[:None]]",
        "self.out = list(itertools.islice(self.xs, e))",
        "self.out = list(itertools.islice(self.xs, e, 4, e))",
        "self.out = [self.vote(i).term]",
        "self.cast(); self.cast(Vote(1, i))",
        "self.out = [int(self.is_new(Vote(1, self.xs[i])))]",
        "self.slots += [None] * i",
        "self.slots = self.slots + [None] * i",
        "self.out = [a for a, b in itertools.takewhile(lambda p: p[1] < i, zip(self.xs, self.dq))]",
        "f = all if i > 0 else any\nself.xs.append(1)\nself.out = [int(f(x > i for x in self.xs))]",
        "key = (lambda x: x) if i else (lambda x: -x)\nself.out = sorted(self.xs, key=key)",
        "some = self.ss if i > 0 else [i, i]\nself.ss.add(3)\nself.out = sorted(some)",
        "some = self.ss if i > 0 else self.xs\nsome.clear()",
        "some = self.votes if i > 0 else []\nfor v in some: self.ss.add(v.who // 2 + 2)",
        "for x in self.xs[:i] or self.ss: self.xs[0] = max(self.xs[0], x)",
        (
            "for k in range(2):\n some = self.ss if k < i else [k]\n if 0 in some: continue\n"
            " self.out.append(len(some))"
        ),
    ],
)
def test_a_step_agrees_with_cpython(body):
    assert_twin_agrees(made(body))


@pytest.mark.parametrize(
    "body",
    [
        "f = (lambda x: x + i) if i else abs\nself.out = [max(self.xs, key=f) for i in range(2)]",
        "for k in range(2):\n f = all if k < i else any\nself.out = [int(f(self.xs))]",
    ],
)
def test_a_function_is_not_moved_to_where_it_would_mean_another(body):
    with pytest.raises(SpecErrors):
        made(body)


@pytest.mark.parametrize(("option", "is_shared"), [("set(s)", False), ("s", True)])
def test_a_chosen_set_is_shared_unless_it_is_new(option, is_shared):
    body = f"self.ss.add(3); q = choose([{option} for s in self.all]); self.ss = q"
    source = HEAD + "    all: list[set[N]] = [{1}, {2}]\n" + ACTION.format(0, " " * 8 + body)
    assert bool(instance_of(source, 1).shape.unsafe) is is_shared
