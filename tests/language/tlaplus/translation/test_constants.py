"""An operator that chooses from a constant set becomes a table, with the same values and errors."""

import pytest

from quorate.language.ir import nodes
from quorate.language.ir.walk import find
from quorate.tests.language.tlaplus.generated.grammar import CONSTANTS, Source, module_text
from quorate.tests.language.tlaplus.translation.twins import Twins

NAMES = '{"new", "ready", "done"}'
RANK = r"Op(s) == CHOOSE i \in DOMAIN Order : Order[i] = s"


@pytest.fixture
def compared(tmp_path):
    def twins_of(operator, values, call):
        lines = [
            "VARIABLES x, y",
            'Order == <<"new", "ready", "done">>',
            operator,
            rf"Init == x \in {values} /\ y = 0",
            rf"Next == y' = ({call}) /\ UNCHANGED x",
        ]
        cfg = f"{CONSTANTS} INIT Init NEXT Next"
        twins = Twins(Source("Small", module_text("Small", lines, ()), cfg).write(tmp_path))
        _, seen = twins.walk(20)
        twins.translate(seen)
        assert list(twins.differences(twins.initial)) == []
        return twins

    return twins_of


def has_loop(twins):
    return any(find(twins.translation.ir.actions, nodes.For))


@pytest.mark.parametrize(
    ("operator", "values", "call"),
    [
        pytest.param(RANK, NAMES, "Op(x)", id="an inverse"),
        pytest.param(RANK, '{"new", "done", "lost"}', "Op(x)", id="an argument without a result"),
        pytest.param(RANK, '{"lost", "gone"}', "Op(x)", id="no result at all"),
        pytest.param(RANK, NAMES, 'Op(x) - Op(IF y = 0 THEN "done" ELSE x)', id="two calls"),
        pytest.param(RANK, NAMES, 'LET s == "done" IN Op(s)', id="a constant argument"),
        pytest.param("", NAMES, f"LET {RANK} IN Op(x)", id="a local operator"),
        pytest.param(
            r"Op(a, b) == CHOOSE i \in 0..9 : i > a + b", "0..3", "Op(x, x % 2)", id="two arguments"
        ),
        pytest.param(
            rf"Op(s) == CHOOSE t \in {NAMES} : t # s", NAMES, "Op(x)", id="several candidates"
        ),
    ],
)
def test_a_choice_among_constants_is_looked_up(compared, operator, values, call):
    assert not has_loop(compared(operator, values, call))


@pytest.mark.parametrize(
    ("operator", "values", "call"),
    [
        pytest.param(r"Op(n) == CHOOSE i \in 0..9 : i * i >= n", "0..80", "Op(x)", id="many rows"),
        pytest.param(r"Op(n) == CHOOSE i \in 0..9 : i > n + y", "0..3", "Op(x)", id="a variable"),
        pytest.param(
            r"Op(n, s) == CHOOSE i \in 1..3 : n = 0 \/ Order[i] = s",
            "0..3",
            "Op(x, Order[x])",
            id="an unused argument that fails",
        ),
    ],
)
def test_other_choices_stay_loops(compared, operator, values, call):
    assert has_loop(compared(operator, values, call))


def test_an_argument_that_no_run_has_gives_no_warning(compared):
    operator = r"Op(n) == CHOOSE i \in 1..2 : [(1 :> 0 @@ 3 :> 0) EXCEPT ![n] = i][1] < 2"
    assert not compared(operator, "{1, 3}", "Op(x)").evaluator.warnings
