"""The functions of an implementation that never ran."""

from __future__ import annotations

import asyncio
import importlib
import sys
import threading

import pytest

from quorate.harness import Control
from quorate.harness.evidence.ownership import ImplementationCode
from quorate.harness.evidence.record import recording
from quorate.harness.evidence.verdict import RecordReader
from quorate.support import lifeline
from quorate.tests.cli.specs import write
from quorate.tests.imports import forgetting

SPEC = """
from quorate.language import Spec, request

def following(n: int) -> int:
    return (n + 1) % 2

class Till(Spec):
    n: int = 0

    @request
    def ring(self) -> None:
        self.n = following(self.n)
"""
CODE = '''
import functools

def logged(function):
    def wrapper(*given):
        return function(*given)
    return wrapper

class Drawer:
    def __repr__(self):
        return "drawer"

    def hook(self):
        raise NotImplementedError

    async def ring(self):
        """Ring."""
        def rare():
            return 0
        return 1

    @logged
    def count(self):
        return 2

    @property
    def total(self):
        return 3

    @functools.cached_property
    def size(self):
        return 4

    @staticmethod
    def refund():
        def inner():
            return 5
        return inner
'''
ADAPTER = """
from quorate.harness import Control

class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws): return Session()

class Session:
    def project(self): return {}
    def close(self): return None
"""
APART = {
    "till_spec": SPEC,
    "till_code": CODE,
    "till": f"from till_spec import *\nfrom till_code import *\ndef aid(): return 1{ADAPTER}",
}


@pytest.fixture(params=[APART, {"till": SPEC + CODE + ADAPTER}], ids=["three files", "one file"])
def till(request, tmp_path, monkeypatch):
    for name, text in request.param.items():
        write(tmp_path, f"{name}.py", text)
    monkeypatch.syspath_prepend(tmp_path)
    with forgetting(tmp_path):
        yield importlib.import_module("till")


@pytest.mark.slow
def test_calls_count_in_any_thread_or_fork(till):
    drawer = till.Drawer()
    code = till.Drawer.ring.__code__
    with recording(till.Adapter(), till.Till) as recorder:
        assert (asyncio.run(drawer.ring()), sys.getprofile()) == (1, None)
        lifeline.start(drawer.count).join()
        (thread := threading.Thread(target=lambda: drawer.size)).start()
        thread.join()
    names = [one.text for one in RecordReader(recorder, {}).never_ran()]
    assert names == ["Drawer.ring.<locals>.rare", "Drawer.total", "Drawer.refund"]
    assert till.Drawer.ring.__code__ is code


@pytest.mark.slow
def test_nothing_is_claimed_of_code_in_another_process(till):
    till.Adapter.control = Control.CLIENT_ONLY
    with recording(till.Adapter(), till.Till) as remote:
        till.Drawer().count()
    assert RecordReader(remote, {}).never_ran() == ()


def test_no_line_of_the_spec_is_blamed_for_the_session(till):
    code = ImplementationCode(till, till.Till)
    assert code.is_in_session(till.Drawer.ring.__code__)
    assert not code.is_in_session(till.Till.ring.__code__)
