"""Flaws in a subclass, and properties in a module, that the manifest names."""

from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.language.declare.flaws import needs_flaws
from quorate.tests.cli.specs import write

SPEC = """
from typing import Annotated
from quorate.language import *

class Counter(Spec):
    n: Annotated[int, between(0, 9)] = 0

    @action
    def add(self) -> None:
        require(self.n < self.limit())
        self.n += self.stride()

    def limit(self) -> int:
        return 2

    def stride(self) -> int:
        return 1

class Layer(Counter):
    def stride(self) -> int:
        return 2 * super().stride()
"""
FLAWS = """
from quorate.language import *
from spec import Counter

class Flawed(Counter):
    late: bool = flaw("stops late")
    wide: bool = flaw("adds two")

    def limit(self) -> int:
        return 3 if self.late else super().limit()

    def stride(self) -> int:
        return 2 if self.wide else super().stride()
"""
CLAIMS = """
from quorate.language import *

@named("Small")
@invariant
def small(spec: Spec) -> bool:
    return spec.n <= 3

@invariant
def zero(spec: Spec) -> bool:
    return spec.n == 0
"""
MANIFEST = """
[model]
name = "counter"
title = "A counter"
spec = "spec:Counter"
flawed = "flaws:Flawed"
invariants = ["claims"]
without = ["zero"]

[[instances]]
name = "plain"
parameters = {}
"""


def project(folder=".", old="", new=""):
    files = {"spec.py": SPEC, "flaws.py": FLAWS, "claims.py": CLAIMS, "manifest.toml": MANIFEST}
    for name, text in files.items():
        write(Path(folder), name, text.replace(old, new))


@pytest.mark.slow
def test_flaws_work_alone_combined_and_below_a_layer(quorate):
    project()
    assert "3 distinct" in quorate("check", "counter").out
    assert "4 distinct" in quorate("check", "counter", "--flaw", "late").out
    assert "2 distinct" in quorate("check", "counter", "--flaw", "wide").out
    assert "violated: Small" in quorate("check", "counter", "--flaw=late", "--flaw=wide").out
    assert "violated: Small" in quorate("check", "spec.py:Layer", "--flaw", "wide").out
    assert quorate("replay", "quorate-traces").status == 0
    assert registry.find("counter").spec(wide=True).stride() == 2


@pytest.mark.slow
def test_a_check_without_flaws_runs_none_of_their_code(quorate):
    project(".", "super().limit()", "7")
    assert "3 distinct" in quorate("check", "counter").out


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "missing_vote = True",
        "missing_vote: bool = True",
        "missing_vote: ClassVar[bool] = True",
        "missing_vote: bool = parameter(True)",
        "def all_prepared(self) -> bool: return any(self.one_is_missing() for _ in self.rms)",
    ],
)
def test_a_subclass_may_redeclare_a_switch_or_call_a_helper_of_the_flaws(quorate, body):
    head = """
from typing import ClassVar
from quorate.language import *
from quorate.models.atomic_commit.two_phase import TwoPhaseCommit
class Mine(TwoPhaseCommit):
    """
    write(Path(), "mine.py", head + body)
    assert "violated: AC3" in quorate("check", "mine.py", "--set", "rms=2").out


def test_a_parameter_of_the_flaws_is_not_ignored(quorate):
    project(".", 'flaw("stops late")', "parameter(False)")
    assert "4 distinct" in quorate("check", "counter", "--set", "late=true").out


@pytest.mark.slow
def test_no_built_in_spec_depends_on_its_flaws():
    assert not [name for name in registry.manifests() if needs_flaws(registry.find(name).spec, {})]


def test_a_manifest_that_the_spec_does_not_lead_to_cannot_name_flaws(quorate):
    project()
    Path("manifest.toml").rename("counter.manifest.toml")
    ran = quorate("check", "counter")
    assert ran.status == 2
    assert "spec.manifest.toml" in ran.err


@pytest.mark.slow
def test_two_folders_may_use_the_same_file_names(quorate):
    project("a")
    project("b", "3 if", "4 if")
    assert [quorate("check", f"{one}/spec.py:Counter", "--flaw=late").status for one in "ab"] == [
        0,
        1,
    ]


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("flaws:Flawed", "flaw:Flawed", "'flaw' is not a module"),
        ("Flawed(Counter)", "Flawed(Spec)", "no class 'Flawed' that extends Counter"),
        ("import Counter", "import Count", "cannot be imported: ImportError"),
        ('two")\n', 'two")\n    @invariant', "Flawed.limit is a claim"),
        ('["zero"]', '["zeor"]', "without: "),
        ('["claims"]', '["spec"]', "'spec' has no claims"),
        ('"Small"', '"zero"', "two claims are called 'zero'"),
    ],
)
def test_a_mistake_is_named(quorate, old, new, message):
    project(".", old, new)
    ran = quorate("check", "counter")
    assert ran.status == 2
    assert message in ran.err
