"""The simple claims of progress as temporal formulas, against the engines' own ways for them.

This covers what only classes have: fairness of actions, `once`, faults that stop, and `within`.
"""

from dataclasses import replace

import pytest

from quorate.api.catalog.registry import find, manifests
from quorate.api.running.instances import under_python
from quorate.checkers.specs.cpython import cycles
from quorate.checkers.specs.cpython.product import FormulaJudge
from quorate.checkers.specs.cpython.search import CPythonStateSearch, PythonSearchLimits
from quorate.checkers.specs.explorer import explore
from quorate.language.instance import Instance
from quorate.language.ir.atoms import count_of_bindings
from quorate.language.ir.nodes import Atom, AtomCase, Const, PropertyKind
from quorate.language.ir.types import BOOL
from quorate.language.ltl import formulas as ltl
from quorate.language.machine import TemporalRule
from quorate.tests.depth import by_depth
from quorate.tests.generated.ir.progress import progress_instance

KINDS = {kind.value for kind in PropertyKind if kind.of_runs} - {"temporal"}


def formula_of(kind, goal, when):
    goal, when = (ltl.Formula(ltl.Operator.PREDICATE, atom=atom) for atom in (goal, when))
    return {
        PropertyKind.EVENTUALLY: ltl.eventually(goal),
        PropertyKind.ALWAYS_EVENTUALLY: ltl.always(ltl.eventually(goal)),
        PropertyKind.EVENTUALLY_ALWAYS: ltl.eventually(ltl.always(goal)),
        PropertyKind.LEADS_TO: ltl.always(ltl.any_of([ltl.negation(when), ltl.eventually(goal)])),
    }[kind]


def as_formula(claim):
    tests = claim.predicate, claim.when or Const(BOOL, True)
    cases = range(count_of_bindings(claim.parameters))
    return replace(
        claim,
        kind=PropertyKind.TEMPORAL,
        when=None,
        atoms=tuple(Atom(test, claim.parameters) for test in tests),
        formulas=tuple(formula_of(claim.kind, AtomCase(0, n), AtomCase(1, n)) for n in cases),
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", by_depth((5, 18, 19, 24), range(128)))
def test_compiled(seed):
    instance = progress_instance(seed)
    simple = explore(instance, once=True)
    ir = replace(instance.ir, properties=tuple(map(as_formula, instance.ir.properties)))
    general = explore(Instance.from_ir(ir), once=True)
    for claim in instance.ir.properties:
        verdicts = simple.properties[claim.name].value, general.properties[claim.name].value
        # An automaton does not know that a claim which is not waiting at a bound may hold.
        if verdicts == ("holds", "inconclusive"):
            assert general.bounds_felt()
            assert claim.name in general.claims.passed_by_tlc
        # Only an automaton sees that the goal is met just beyond the constraint.
        elif verdicts == ("inconclusive", "holds"):
            assert claim.kind is PropertyKind.EVENTUALLY
            assert "the constraint" in simple.bounds_felt()
        else:
            assert verdicts[0] == verdicts[1], claim.name


def small_instances(most):
    for model in map(find, manifests()):
        if any(info.kind in KINDS for info in model.properties.values()):
            for entry in model.instances:
                if entry.distinct and entry.distinct <= most:
                    yield under_python(model, entry.parameters, entry.flaws)


def test_plain():
    verdicts = set()
    for instance in small_instances(by_depth(100, 3000)):
        machine = instance.ir.semantics.machine
        search = CPythonStateSearch(machine, (), PythonSearchLimits(states=20_000), graph=True)
        with machine.entered():
            if search.run() or search.failures:
                continue
            claims = [it for it in machine.rules.claims.values() if it.kind.value in KINDS]
            for claim in (*claims, *(replace(it, fairness=it.fairness[1:]) for it in claims)):
                atoms = [((claim.function, case), (claim.when, case)) for case in claim.cases]
                formulas = tuple(formula_of(claim.kind, *pair) for pair in atoms)
                rule = TemporalRule(formulas, ltl.TRUE, lambda atom: atom)
                general = FormulaJudge(search).answer(replace(claim, temporal=rule))
                simple = cycles.answer(search, claim)
                assert bool(general.finding) == bool(simple.finding), (instance.name, claim.name)
                assert general.open or not simple.open
                verdicts.add(bool(simple.finding))
    assert verdicts == {False, True}
