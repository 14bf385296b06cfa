"""A larger instance is excused only if the adapter does not read its parameter."""

import pytest

from quorate.harness.system import System
from quorate.language import Spec, parameter, request
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.conformance.test_larger import larger

pytestmark = pytest.mark.usefixtures("shared_interception")


class Seats(Spec):
    seats: int = parameter(1, at_least=1)
    sold: int = 0

    @request
    def sell(self) -> None:
        if self.sold < self.seats:
            self.sold += 1


class HasOneSeat(System):
    sold = 0

    def sell(self):
        self.sold = 1

    def project(self):
        return {"sold": self.sold}


class SellsOneSeat(HasOneSeat):
    def sell(self):
        self.sold = min(self.parameters["seats"], 1)


@pytest.mark.slow
def test_an_adapter_that_ignores_a_parameter_has_a_fixed_size():
    found = larger(HasOneSeat(), Seats, {"seats": 1})
    assert (found.finding, [x.kind for x in found.omissions]) == (None, [OmissionKind.FIXED_SIZE])


def test_an_adapter_that_reads_it_fails():
    assert larger(SellsOneSeat(), Seats, {"seats": 1}).finding is not None
