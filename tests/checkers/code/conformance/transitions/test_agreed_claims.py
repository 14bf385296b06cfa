"""Code that agrees with its spec does not pass if a claim is false in what it has shown."""

import pytest

from quorate import api
from quorate.harness import Control
from quorate.language import Spec, flaw, invariant, parameter, request, require, step_property
from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]

pytestmark = pytest.mark.slow

MODULE = """---- MODULE Count ----
EXTENDS Naturals
VARIABLE count
Init == count = 0
Next == count < 3 /\\ count' = count + 1
Avoids == count # 2
Skips == [][count' # 2]_count
====
"""


class Count(Spec):
    avoided: int = parameter(9)
    left: int = parameter(9)
    careless: bool = flaw("it does not avoid the number")
    count: int = 0

    @request
    def add(self) -> None:
        require(self.count < 3)
        self.count += 1

    @invariant
    def avoids(self) -> bool:
        return self.count != self.avoided

    @step_property
    def stays(self, after: "Count") -> bool:
        return self.count != self.left or after.count == self.count


class Session:
    count = 0

    def apply(self, label, before, after):
        self.count += 1

    def project(self):
        return {"count": self.count}

    def close(self): ...


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()


def broken(spec, parameters=None, **options):
    options |= {"against": Adapter(), "stages": ["transitions"], "workers": 1}
    result = api.conform(spec, parameters, **options)
    names = [doubt.subject.split()[0] for doubt in result.doubts if "was false" in doubt.subject]
    assert result.status == (3 if names else 0), result
    return names


@pytest.mark.parametrize(
    ("parameters", "names"),
    [
        ({"avoided": 4, "left": 3}, []),
        ({"avoided": 0}, ["avoids"]),
        ({"avoided": 3, "left": 2}, ["avoids", "stays"]),
    ],
)
def test_the_claims_of_a_class(quorate, parameters, names):
    assert broken(Count, parameters) == names


def test_a_flaw_is_expected_to_break_a_claim(quorate):
    assert broken(Count, {"avoided": 2}, flaws=["careless"]) == []


def test_the_claims_of_a_module(quorate, tmp_path):
    (tmp_path / "Count.tla").write_text(MODULE)
    (tmp_path / "Count.cfg").write_text("INIT Init NEXT Next INVARIANT Avoids PROPERTY Skips")
    assert broken(tmp_path / "Count.tla") == ["Avoids", "Skips"]
