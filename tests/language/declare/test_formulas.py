"""Claims with `@temporal`: their verdicts, their mistakes, and the engines that leave them out."""

import pytest

from quorate import api
from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import resolve_settings
from quorate.api.functions.export import module_of
from quorate.api.running.instances import build
from quorate.checkers.result import PropertyVerdict
from quorate.checkers.specs.review.proofs import follows_from_types
from quorate.language import SpecErrors, UsageError
from quorate.language.formulas import temporal
from quorate.language.ir.text.printer import print_ir
from quorate.tests.language.ir.parser import parse_ir

SPEC = '''
from quorate.language import *
from quorate.language.formulas import *

class Lock(Spec):
    clients: Nodes = parameter(2)
    is_strict: bool = parameter(True)
    waiting: set[Node] = set()
    holder: Node | None = None

    @request
    def ask(self, client: Node) -> None:
        require(client != self.holder)
        self.waiting.add(client)

    @action
    def enter(self, client: Node) -> None:
        require(client in self.waiting and self.holder is None)
        self.waiting.remove(client)
        self.holder = client

    @action
    def leave(self) -> None:
        self.holder = None

    enters = weak_fairness(enter, per="client")
    leaves = weak_fairness(leave)

    def waits(self, client: Node) -> bool:
        return client in self.waiting

    def holds(self, client: Node) -> bool:
        return client == self.holder

    def count(self) -> int:
        return len(self.waiting)

    def grants(self, after: "Lock", client: Node) -> bool:
        return self.holder != after.holder == client

    def starves(self, client: Node) -> Formula:
        return eventually(always(self.waits(client)))

    def others(self, client: Node) -> list[Node]:
        return [other for other in self.clients if other != client]

    @temporal
    def claim(self, client: Node) -> Formula:
        """The claim."""
        return {formula}
'''
BUSY = "any_of(always(eventually({})) for other in self.others(client))"
ONLY_IF_BUSY = f"implies(self.starves(client), {BUSY.format('self.holds(other)')})"


@pytest.fixture
def check(tmp_path):
    def run(formula, more="", **options):
        path = tmp_path / "lock.py"
        path.write_text(SPEC.format(formula=formula) + more, encoding="utf-8")
        return api.check(str(path), trace_dir=tmp_path, **options)

    return run


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "python"])
@pytest.mark.parametrize(
    ("formula", "verdict"),
    [
        (ONLY_IF_BUSY, "holds"),
        (
            f"implies(self.starves(client), {BUSY.format('taken(self.enter, client=other)')})",
            "holds",
        ),
        ("~self.starves(client)", "violated"),
        ("leads_to(taken(self.grants, client=client), taken('leave'))", "holds"),
        ("always(eventually(~enabled(self.ask) | taken(request)))", "violated"),
    ],
)
def test_formulas_are_decided(check, engine, formula, verdict):
    result = check(formula, engine=engine, confirm="all").evidence.result
    assert (result.engine, result.properties["claim"].value) == (engine, verdict)


@pytest.mark.parametrize("engine", ["explore", "python"])
def test_safety_is_refuted_by_a_finite_run(check, engine):
    formula = "always(implies(self.holds(client), always(self.holds(client))))"
    (violation,) = check(formula, engine=engine).evidence.result.violations
    assert violation.trace.loop is None
    assert [label.action for label in violation.trace.labels] == ["ask", "enter", "leave"]
    assert "`holds(client1)` is false in state 3" in violation.trace.meta.note


@pytest.mark.slow
@pytest.mark.parametrize(
    ("formula", "message"),
    [
        ("always(self.holder == client)", "reads the variable 'holder'"),
        ("always(self.count() > 0)", "reads the variable 'waiting'"),
        ("always(self.waits(client) or self.holds(client))", "neither True nor False"),
        ("all(eventually(self.holds(c)) for c in self.clients)", "neither True nor False"),
        ("always(self.waits(client) == self.holds(client))", "cannot be compared"),
        ("always(self.waits(client) is not None)", "waits() is called, but is no part"),
        ("always(self.waits)", "waits is no formula"),
        ("always(~self.is_strict)", "write `not` before a parameter"),
        ("always(self.waits())", "missing a required argument"),
        ("eventually(self.leave())", "write taken(self.leave)"),
        ("taken(self.leave)", "stands alone"),
        ("eventually(taken('quit'))", "no action 'quit'"),
        ("eventually(taken(self.leave, client=client))", "leave has no parameter 'client'"),
        ("eventually(taken(self.enter, client=7))", "client of enter cannot be 7"),
        ("None", "`return` is missing"),
    ],
)
@pytest.mark.filterwarnings("ignore:Bitwise inversion")  # Python 3.12 warns of `~True`.
def test_a_mistake_is_refused_with_its_line(check, formula, message):
    with pytest.raises(SpecErrors) as refusal:
        check(formula)
    assert message in str(refusal.value)
    assert "lock.py:" in str(refusal.value)


@pytest.mark.parametrize("engine", ["explore", "python"])
@pytest.mark.parametrize(
    ("before", "wrong", "advice"),
    [
        ("'é' and always(", "self.holder", "read it in a method"),
        ("eventually(", "taken(self.enter, client)", "taken(self.enter, client=...)"),
        ("eventually(", "enabled('quit')", "name actions"),
        ("always(", "1 // 0", "compute with the state"),
    ],
)
def test_a_mistake_points_at_its_expression(check, tmp_path, engine, before, wrong, advice):
    with pytest.raises(SpecErrors) as refusal:
        check(f"{before}{wrong})", engine=engine)
    (error,) = refusal.value.diagnostics
    line = (tmp_path / "lock.py").read_text(encoding="utf-8").splitlines()[error.span.line - 1]
    assert line[error.span.column - 1 : error.span.end_column - 1] == wrong
    assert advice in error.advice


def test_a_formula_in_an_invariant_asks_for_temporal(check):
    more = """
    @invariant
    def calm(self) -> bool:
        return always(self.count() < 3)
    """
    result = check("True", more).evidence.result
    assert result.reason.endswith("nor False; a claim that returns a formula needs @temporal")
    assert "@temporal" in result.compilation.obstacles[0].advice


def test_a_missing_import_is_named(tmp_path):
    path = tmp_path / "lock.py"
    path.write_text(SPEC.replace("from quorate.language.formulas import *", "").format(formula=1))
    with pytest.raises(UsageError, match=r"from quorate\.language\.formulas import Formula"):
        api.check(str(path))


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["bmc", "stateful", "swarm"])
@pytest.mark.usefixtures("unhurried_start")
def test_other_engines_name_the_formula(check, engine):
    result = check("~self.starves(client)", engine=engine, max_depth=3, time_limit=1)
    assert result.evidence.result.properties.get("claim") in (None, PropertyVerdict.INCONCLUSIVE)
    assert any("claim" in str(omission) for omission in result.omissions)


def test_a_formula_cannot_be_proved(check):
    with pytest.raises(UsageError, match="is a temporal formula"):
        check(ONLY_IF_BUSY, engine="prove", properties=["claim"])


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "python"])
def test_a_step_that_a_bound_cuts_is_enabled(check, engine):
    more = """
    @crash
    def fail(self, client: Node) -> None:
        require(self.holder == client)
        within(False, "crashes")
    """
    formula = "always(implies(self.holds(client), enabled(self.fail, client=client)))"
    only_holder = "always(implies(enabled(self.fail, client=client), self.holds(client)))"
    result = check(f"{formula} & {only_holder}", more, engine=engine).evidence.result
    assert result.properties["claim"].value == "holds"


@pytest.mark.parametrize(
    ("formula", "verdict"),
    [
        (ONLY_IF_BUSY, "holds"),
        ("~self.starves(client)", "violated"),
        ("leads_to(enabled(self.leave), eventually(taken(self.leave)))", "holds"),
        ("always(~taken(self.enter, client=client))", "violated"),
    ],
)
def test_the_text_of_the_ir_and_the_export_keep_a_formula(tmp_path, formula, verdict):
    path = tmp_path / "lock.py"
    path.write_text(SPEC.format(formula=formula), encoding="utf-8")
    model = find(str(path))
    ir = build(model, {}, ()).ir
    assert parse_ir(print_ir(ir)) == ir
    module = module_of(model, resolve_settings(model))
    (tmp_path / f"{module.name}.tla").write_text(module.text, encoding="utf-8")
    (tmp_path / f"{module.name}.cfg").write_text(module.configuration, encoding="utf-8")
    result = api.check(str(tmp_path / f"{module.name}.tla"), trace_dir=tmp_path).evidence.result
    assert any(name.startswith("claim") for name in result.properties)
    assert result.verdict.value == verdict


@pytest.mark.parametrize(
    ("first", "second"), [("self.holder", "client"), ("client", "self.holder")]
)
def test_the_actions_of_an_atom_may_have_locals_of_one_name(check, first, second):
    more = "".join(
        f"""
    @action
    def {name}(self, client: Node) -> None:
        node = {value}
        self.waiting.clear()
        self.holder = node
"""
        for name, value in {"one": first, "two": second}.items()
    )
    formula = "always(implies(self.waits(client), enabled(self.one, self.two)))"
    result = check(formula, more, engine="explore").evidence.result
    assert (result.engine, result.properties["claim"].value) == ("explore", "holds")


def test_a_formula_has_no_ranking():
    with pytest.raises(UsageError, match="no option 'ranking'"):
        temporal(ranking="waiting")


def test_a_review_does_not_take_a_formula_for_empty(tmp_path):
    path = tmp_path / "lock.py"
    path.write_text(SPEC.format(formula=ONLY_IF_BUSY), encoding="utf-8")
    instance = build(find(str(path)), {}, ())
    assert follows_from_types(instance, *instance.ir.properties, seconds=60) is False


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "python"])
def test_a_formula_that_is_too_large_leaves_the_rest_checked(check, engine):
    more = """
    def has(self, count: int) -> bool:
        return len(self.waiting) == count

    @invariant
    def few_wait(self) -> bool:
        return len(self.waiting) < 3
    """
    stays = "always(implies(self.has(0), always(~self.has(k))))"
    result = check(
        f"any_of(always(~self.has(k)) | {stays} for k in range(1, 40))", more, engine=engine
    )
    verdicts = result.evidence.result.properties
    assert (verdicts["claim"].value, verdicts["few_wait"].value) == ("inconclusive", "holds")
    assert "too large" in result.evidence.result.reason
