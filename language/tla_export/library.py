"""Operators that TLA+ does not have and the translation needs. A module gets those it uses."""

from __future__ import annotations

from ..base.graphs import depth_first

_TEXTS = {
    "Min": "Min(S) == CHOOSE x \\in S : \\A y \\in S : x <= y",
    "Max": "Max(S) == CHOOSE x \\in S : \\A y \\in S : x >= y",
    "Range": "Range(s) == {s[i] : i \\in DOMAIN s}",
    "BoundedSeq": "BoundedSeq(S, n) == UNION {[1 .. m -> S] : m \\in 0 .. n}",
    "ShortSeq": """\
\\* Sequences of at most n elements that are too many to list: TLC can tell whether one is of them.
ShortSeq(S, n) == {s \\in Seq(S) : Len(s) <= n}""",
    "Div": """\
\\* Division rounds down, whatever the signs.
Div(a, b) == IF b > 0 THEN a \\div b ELSE (-a) \\div (-b)""",
    "Mod": """\
\\* The remainder has the sign of the divisor.
Mod(a, b) == IF b > 0 THEN a % b ELSE -((-a) % (-b))""",
    "Index": """\
\\* The place in a sequence of an index from 0; negative ones count from the end.
Index(s, i) == IF i >= 0 THEN i + 1 ELSE Len(s) + i + 1""",
    "Position": """\
\\* Where a slice of a sequence begins or ends: from the end if negative, and never outside.
Position(s, n) == IF n >= 0 THEN Min({n, Len(s)}) ELSE Max({0, Len(s) + n})""",
    "Take": "Take(s, n) == SubSeq(s, 1, Position(s, n))",
    "Drop": "Drop(s, n) == SubSeq(s, Position(s, n) + 1, Len(s))",
    "Total": """\
\\* The sum of f(x) over the elements of a set.
Total(S, f(_)) ==
    LET sum[T \\in SUBSET S] ==
            IF T = {} THEN 0 ELSE LET x == CHOOSE x \\in T : TRUE IN f(x) + sum[T \\ {x}]
    IN  sum[S]""",
    "FoldSeq": """\
\\* What step(_, _) makes of a first value and the elements of a sequence, one after another.
FoldSeq(step(_, _), first, s) ==
    LET after[n \\in 0 .. Len(s)] == IF n = 0 THEN first ELSE step(after[n - 1], s[n])
    IN  after[Len(s)]""",
    "FoldRounds": """\
\\* The rounds S = 0 .. n of a `while`. The sets make TLC finish each round before the next.
FoldRounds(step(_, _), first, S) ==
    LET after[n \\in S] == {step(x, n) : x \\in IF n = 0 THEN {first} ELSE after[n - 1]}
    IN  CHOOSE x \\in after[Max(S)] : TRUE""",
    "FoldSet": """\
\\* The same for the elements of a set, in the order of before(_, _).
FoldSet(step(_, _), first, S, before(_, _)) ==
    LET after[T \\in SUBSET S] ==
            IF T = {} THEN first
            ELSE LET last == CHOOSE x \\in T : \\A y \\in T : x = y \\/ before(y, x)
                 IN  step(after[T \\ {last}], last)
    IN  after[S]""",
}
_NEEDS = {
    "FoldRounds": ("Max",),
    "Position": ("Min", "Max"),
    "Take": ("Position",),
    "Drop": ("Position",),
}
NAMES = tuple(_TEXTS)


def definitions(used: set[str]) -> list[str]:
    """The text of the operators that are used, those they need included, in order."""
    needed = set(depth_first(used, lambda name: _NEEDS.get(name, ())))
    return [text for name, text in _TEXTS.items() if name in needed]
