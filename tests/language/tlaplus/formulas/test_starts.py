"""An initial predicate keeps its states when its comprehensions are not built."""

import pytest

from quorate.language.tlaplus.core.structure import parts_of
from quorate.language.tlaplus.core.terms import Binder, Binding
from quorate.language.tlaplus.formulas import starts

HEAD = r"""
VARIABLES x, y
Rows == [1..2 -> 0..2]
Rising(least) == {r \in Rows : least <= r[1] /\ r[1] <= r[2]}
Next == UNCHANGED <<x, y>>
Init == """


@pytest.mark.parametrize(
    ("init", "is_built"),
    [
        (r"y \in 0..1 /\ x \in Rising(y)", False),
        (r"y = 0 /\ x \in {[row |-> r] @@ (ToString(y) :> y) : r \in Rows}", False),
        (r"y = 0 /\ x \in {r[1] + r[2] : r \in Rows}", True),
        (r"y = 0 /\ x \in {s \in {<<r[1], r>> : r \in Rows} : s[1] > 0}", False),
        (r"y = 0 /\ x \in {r \in Rows : r[1] = 0 \/ 4 \div r[1] = 2}", False),
        (r"\E n \in 1..2 : LET m == n - 1 IN y = n /\ x \in Rising(m)", False),
        (r"y = 0 /\ x \in {<<a, b>> : a \in 0..1, b \in Rows}", False),
        (r"y = 0 /\ x \in {<<<<0, 1>>>>} /\ x \in {<<r>> : r \in Rows}", True),
        (r"y = 0 /\ x \in {n \in 0..2 : n > 0}", True),
    ],
)
def test_the_states_are_the_same(init, is_built, read, monkeypatch):
    def states(instance):
        return set(instance.module_evaluator.initial_states(instance.specification.init))

    expected = states(read(HEAD + init))
    monkeypatch.setattr(starts, "_MOST_BUILT", 5)
    instance = read(HEAD + init)
    binders = {it.binder for it in parts_of(instance.specification.init) if isinstance(it, Binding)}
    assert states(instance) == expected != set()
    assert bool(binders & {Binder.FILTER, Binder.IMAGE}) == is_built
