"""A core keeps the guard of a time-out by cancelling its timer."""

import importlib

import pytest

from quorate.checkers.code.conformance import conform
from quorate.checkers.code.conformance.tested_guards import GuardVerdict
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.imports import forgetting

pytestmark = pytest.mark.usefixtures("shared_interception")

SPEC = """
from quorate.language import Spec, invariant, request, require, timeout

class Order(Spec):
    paid: bool = False
    expired: bool = False

    @request
    def pay(self) -> None:
        require(not self.expired)
        self.paid = True

    @timeout
    def expire(self) -> None:
        require(not self.paid)
        self.expired = True

    @invariant
    def paid_stays(self) -> bool:
        return not (self.paid and self.expired)
"""
CODE = """
from quorate.runtime.contract import CancelTimer, SetTimer

class Shop:
    paid = False
    expired = False

    def handle(self, event):
        if event == "open":
            return (SetTimer("due"),)
        if event != "pay":
            self.expired = True
            return (SetTimer("due"),)
        self.paid = not self.expired
        return (CancelTimer("due"),) if self.paid and {cancels} else ()
"""
ADAPTER = """
from quorate.harness import StepRefused, sessions
from order_spec import Order
from order_code import Shop

class Session(sessions.CoreSession):
    vocabulary = sessions.Vocabulary(spec=Order, others=("shop",), actions={{"pay": "pay"}})

    def __init__(self, parameters, flaws):
        super().__init__(parameters, flaws)
        self.feed("shop", "open")

    def create(self, name):
        return Shop()

    def run_out(self, name, key=None):
        if {shields} and self.sites[name].core.paid:
            raise StepRefused("paid")
        super().run_out(name, key)

    def state(self):
        shop = self.sites["shop"].core
        return {{"paid": shop.paid, "expired": shop.expired}}

class Adapter(sessions.InProcess): ...

adapter = Adapter(Session)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cancels", "shields", "verdict"),
    [
        (True, False, GuardVerdict.KEPT),
        (False, False, GuardVerdict.MISSING),
        (False, True, GuardVerdict.PLAYED),
    ],
)
def test_a_cancelled_timer_is_the_refusal_of_the_code(
    cancels, shields, verdict, tmp_path, monkeypatch
):
    (tmp_path / "order_spec.py").write_text(SPEC)
    (tmp_path / "order_code.py").write_text(CODE.format(cancels=cancels))
    (tmp_path / "order_adapter.py").write_text(ADAPTER.format(shields=shields))
    monkeypatch.delenv("QUORATE_COUNTS", raising=False)
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    with forgetting(tmp_path):
        module = importlib.import_module("order_adapter")
        instance = under_cpython(module.Order, {})
        result = conform(instance, module.adapter, stages=["transitions", "guards"])
    verdicts = {guard.name: guard.verdict for guard in result.guards}
    assert verdicts["expire: not self.paid"] is verdict
