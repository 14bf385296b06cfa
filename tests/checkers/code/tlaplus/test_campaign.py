"""Code is tested against a module by every command that takes code."""

import sys
from pathlib import Path

import pytest

from quorate import api
from quorate.api.catalog.registry import find
from quorate.language.observable import observable
from quorate.tests.checkers.code.tlaplus.project import change
from quorate.tests.depth import sample, when_deep

pytestmark = pytest.mark.usefixtures("project", "shared_interception", "no_lines_are_blamed")

TRANSITIONS = "conform", "Fence.tla", "--stages", "transitions"
CI = "ci", "--stages", "transitions", "--workers", 1
STEALS = "fence_code.py", "if self.holder is None", "if True"
CLEARED = "good", "correct"
MISTAKEN = "bad", "flawed"


@pytest.mark.slow
def test_plain_values_agree_in_the_configuration_that_holds():
    assert api.conform("Fence.tla", stages=["transitions"]).status == 0


def test_a_difference_is_shown_in_tla_with_the_claim_that_it_breaks(quorate):
    change("fence_code.py", '= m["token"]', '= m["token"] + 1')
    ran = quorate(*TRANSITIONS)
    assert ran.status == 1
    assert "known[c1]  is 2 in the code, but 1 in the spec" in ran.out
    assert "the code violates Issued" in ran.out


@pytest.mark.parametrize(
    ("claim", "said"),
    [("Unused", "false at Fence.tla:20"), ("Never", "Never is stated at Fence.tla:21")],
)
def test_a_violated_claim_has_its_line_once(quorate, claim, said):
    change("Fence.tla", "Freed ==", "Never == <>(token = 0 /\\ holder # Nil)\nFreed ==")
    ran = quorate("check", "Fence.tla", "--instance", "small", "--property", claim)
    assert said in ran.out
    assert ran.out.count(said.split()[-1]) == 1


@pytest.mark.slow
def test_ci_names_the_stages_that_have_nothing_to_try(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=2")
    change("manifest.toml", "grow =", "# grow =")
    ran = quorate("ci", "--stages", "transitions,larger", "--workers", 1, "--json", "-")
    assert "no_growth" in {limit["kind"] for limit in ran.json["limits"]}


@pytest.mark.slow
def test_a_name_is_a_model_value_to_the_claims(quorate):
    change("fence_code.py", "(self):\n        self.holder = None", "(self):\n        pass")
    ran = quorate(*TRANSITIONS, "--json", "-")
    assert ran.status == 1
    assert ran.json["claims"]["verdict"] == "hold"


def test_a_variable_that_is_false_is_not_zero(quorate):
    change("fence_code.py", "self.token = 0", "self.token = False")
    (group,) = quorate(*TRANSITIONS, "--json", "-").json["groups"]
    assert group["diff"][2:] == ["@@ token @@", "- 0", "+ FALSE"]


@pytest.mark.slow
@pytest.mark.parametrize(("step", "status"), [(1, 0), *when_deep((2, 1))])
def test_a_program_speaks_plain_json(quorate, step, status):
    change("fence_code.py", "+= 1", f"+= {step}")
    ran = quorate(*TRANSITIONS, "--against", f"exec:{sys.executable} -S fence_program.py")
    assert ran.status == status, ran


@pytest.mark.slow
@pytest.mark.parametrize("may_grow", [True, False])
def test_only_the_listed_constants_grow(quorate, may_grow, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=8")
    change("fence_code.py", "self.token += 1", "self.token = self.token % 2 + 1")
    if not may_grow:
        change("manifest.toml", "grow", "# grow")
    ran = quorate("conform", "Fence.tla", "--json", "-")
    assert ran.status == (1 if may_grow else 0), ran
    if may_grow:
        assert (ran.json["stage"], ran.json["parameters"]["MaxToken"]) == ("larger", 2)
    else:
        assert ran.omissions("no_growth")


@pytest.mark.slow
@pytest.mark.parametrize("bound", sample(["guard", "action constraint", "constraint", "view"], 2))
def test_code_need_not_keep_the_bounds_of_the_model(quorate, bound):
    if bound == "guard":
        change("Fence.tla", "holder' = c", r"holder' = c /\ token < MaxToken")
        change("Fence.tla", "Issued ==", "Issued == token <= MaxToken /\\")
    elif bound == "action constraint":
        change("Fence.cfg", "CONSTRAINT Few", "ACTION_CONSTRAINT FewSteps")
    elif bound == "view":
        change("Fence.cfg", "INVARIANT", "VIEW Unused INVARIANT")
    ran = quorate(*TRANSITIONS, "--beyond", "-v")
    # Past a guard that is only guessed to be a bound, the code breaks a claim.
    assert ran.status == (3 if bound == "guard" else 0), ran
    assert ("Issued was false" in ran.out) == (bound == "guard")
    assert ("constraint" in ran.out) or bound == "guard"
    assert ("22 transitions" in ran.out) or bound == "guard"


def test_a_guard_that_is_no_bound_must_be_kept(quorate):
    change(*STEALS)
    assert quorate(*TRANSITIONS, "--beyond").status == 1


def test_a_stage_without_a_crash_says_so(quorate):
    change("fence_adapter.py", "IN_PROCESS", "SCHEDULED")
    ran = quorate("conform", "Fence.tla", "--stages", "crashes", "--workers", 1, "-v")
    assert ran.status == 3
    assert "under [kinds]" in ran.out


@pytest.mark.slow
@pytest.mark.parametrize("steals", [True, *when_deep(False)])
def test_ci_replays_a_failing_configuration_on_the_code(quorate, steals):
    if steals:
        change(*STEALS)
    ran = quorate(*CI, "--json", "-")
    assert ran.status == (1 if steals else 0), ran
    assert ran.job("replay")["result"]["verdict"] == ("mistaken" if steals else "correct")


def replayed(quorate):
    assert quorate("check", "Fence.tla", "--instance", "careless").status == 1
    return quorate("replay", "quorate-traces", "--against", "lock", "--json", "-")


@pytest.mark.slow
def test_the_code_gets_the_constants_of_the_correct_design(quorate):
    check = 'assert (parameters["Careless"], parameters["Clients"]) == (False, 3)'
    change("fence_adapter.py", "return Session()", f"{check}; return Session()")
    assert replayed(quorate).grade == CLEARED


@pytest.mark.slow
def test_a_run_of_the_correct_design_is_no_mistake(quorate):
    change("Careless.cfg", "PROPERTY NoTheft", "INVARIANT Unused")
    change("manifest.toml", "NoTheft", "Unused")
    ran = replayed(quorate)
    assert (ran.replayed["outcome"], ran.replayed["flaws"]) == ("reproduced", [])
    assert ran.grade == ("good", None)


def replayed_without_progress(quorate, *, releases, is_claimed=False):
    change("Fence.tla", "Release ==", "Release == ~Careless /\\")
    change("Fence.tla", r"Nil \/ Careless", "Nil")
    for name in ("manifest.toml", "Careless.cfg", *(["Fence.cfg"] if is_claimed else [])):
        change(name, "NoTheft", "Freed")
    if not releases:
        change("fence_code.py", "(self):\n        self.holder = None", "(self):\n        pass")
    return replayed(quorate)


@pytest.mark.slow
@pytest.mark.parametrize("is_claimed", [False, *when_deep(True)])
@pytest.mark.parametrize("releases", [True, False])
def test_a_counterexample_to_progress_is_replayed(quorate, releases, is_claimed):
    ran = replayed_without_progress(quorate, releases=releases, is_claimed=is_claimed)
    assert ran.grade == (CLEARED if releases else MISTAKEN), ran


@pytest.mark.parametrize("releases", [True, False])
def test_a_counterexample_to_a_nested_formula_is_replayed(quorate, releases):
    change("Fence.tla", "[]<>(holder = Nil)", "[]<>(holder = Nil) \\/ <>[](holder = 0)")
    ran = replayed_without_progress(quorate, releases=releases)
    assert ran.grade == (CLEARED if releases else MISTAKEN), ran


@pytest.mark.slow
@pytest.mark.parametrize("steals", [True, False])
def test_a_finite_counterexample_to_a_nested_formula_is_replayed(quorate, steals):
    formula = "holder = Nil => [][holder = Nil \\/ holder' = Nil]_holder"
    change("Fence.tla", "[]<>(holder = Nil)", formula)
    for name in ("manifest.toml", "Careless.cfg"):
        change(name, "NoTheft", "Freed")
    if steals:
        change("fence_code.py", "if self.holder is None:", "if True:")
    ran = replayed(quorate)
    assert ran.grade == (MISTAKEN if steals else CLEARED), ran


def test_the_roles_and_arguments_of_a_module():
    semantics = observable(find("Fence.tla").for_instance("small").runnable({}, ()))
    assert semantics.roles.history == {"known"}
    assert semantics.roles.network == {"grants"}
    assert semantics.argument_values("Acquire") == {"c": list(semantics.node_sets["Clients"])}


@pytest.mark.slow
def test_init_writes_an_instance_for_each_configuration_and_an_adapter_that_runs(quorate):
    assert quorate("init", "Fence.tla").status == 2
    Path("manifest.toml").unlink()
    assert "already has fence_adapter.py" in quorate("init", "Fence.tla").err
    Path("fence_adapter.py").unlink()
    Path("Stray.cfg").write_text("SPECIFICATION Other", encoding="utf-8")
    assert "Stray.cfg is left out" in quorate("init", "Fence.tla").out
    assert [x.cfg for x in find("Fence.tla").manifest.instances] == ["Fence.cfg", "Careless.cfg"]
    assert "quorate-traces/" in Path(".gitignore").read_text(encoding="utf-8")
    change("Fence.manifest.toml", '# Acquire = "server"', 'Acquire = "server"')
    ran = quorate("conform", "Fence.tla")
    assert ran.status == 2
    assert "call your code for Acquire here" in ran.out + ran.err
    assert "      server\n" in ran.out
    assert "\n\n\n" not in ran.out


ALGORITHM = """
---- MODULE Once ----
(* --algorithm Once
variable x = 0;
begin Set: x := 1;
end algorithm *)
====
"""


@pytest.mark.parametrize("claim", ["", "PROPERTY Termination"])
def test_init_asks_for_no_code_for_the_step_that_pluscal_adds(quorate, claim):
    Path("own").mkdir()
    Path("own/Once.tla").write_text(ALGORITHM, encoding="utf-8")
    Path("own/Once.cfg").write_text(f"SPECIFICATION Spec {claim}", encoding="utf-8")
    assert quorate("init", "own/Once.tla").status == 0
    adapter = Path("own/once_adapter.py").read_text(encoding="utf-8")
    assert "call your code for Set" in adapter
    assert 'def terminating(self):\n        """PlusCal adds' in adapter


COUNTER = """
---- MODULE Counter ----
EXTENDS Naturals
CONSTANTS N, MaxSteps
VARIABLES cells, x, steps
Init == cells = {cells} /\\ x = 0 /\\ steps = 0
Next == x' {choice} /\\ steps' = steps + 1 /\\ UNCHANGED cells
Few == steps <= MaxSteps
====
"""
COUNTER_ADAPTER = """
from quorate.harness import Control

class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws): return Adapter()
    def begin(self, initial): self.x, self.cells = 0, initial["cells"]
    def apply(self, label, before, after): self.x = {code}
    def project(self): return dict(x=self.x)
    def close(self): pass
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cells", "choice", "code", "found"),
    [
        ("0", r"\in {x, x + 1}", 'after["x"] % 4', {"N": 2, "MaxSteps": 3}),
        ("1..N", "= N", "len(self.cells) % 3", {"N": 3, "MaxSteps": 1}),
        *when_deep(("0", r"\in 1..N", 'after["x"] % 3', {"N": 3, "MaxSteps": 1})),
    ],
)
def test_a_mistake_that_no_label_shows_is_not_taken_for_a_fixed_size(
    quorate, monkeypatch, cells, choice, code, found
):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=8")
    files = {
        "Counter.tla": COUNTER.format(cells=cells, choice=choice),
        "Counter.cfg": "INIT Init NEXT Next CONSTANTS N = 2 MaxSteps = 1 CONSTRAINT Few",
    }
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")
    quorate("init", "Counter.tla")
    change("Counter.manifest.toml", "# grow", "grow")
    Path("counter_adapter.py").write_text(COUNTER_ADAPTER.format(code=code), encoding="utf-8")
    ran = quorate("conform", "Counter.tla", "--json", "-")
    assert ran.status == 1, ran.out
    assert (ran.json["stage"], ran.json["parameters"]) == ("larger", found)
    assert ran.divergence == ("state_mismatch", "Next", 5 if found["N"] == 2 else 2)
