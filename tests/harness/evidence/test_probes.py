"""Probes report the lines that a tracer sees, and change nothing that a schedule depends on."""

from __future__ import annotations

import ast
import importlib
import sys
from contextlib import closing

import pytest

from quorate.harness.event_loop.scheduler import HostDied
from quorate.harness.event_loop.threaded import switching
from quorate.harness.evidence.lines import LineRecorder, functions_of
from quorate.harness.evidence.syntax import called_on_import
from quorate.tests.imports import forgetting

SOURCE = '''
import contextlib

def numbers(n):
    """Count down."""
    global unused
    while n: n -= 1; yield n

def same(n): return n

def run(n):
    total: int
    total = (
        same(n)
        + 1
    )
    for item in numbers(n):
        if (
            item == 1
        ):
            continue
        elif item == 3: break
        else:
            pass
        same(1); same(2)
    else:
        total += sum(x for x in [1, 2])
    while True:
        try:
            with contextlib.suppress(KeyError):
                {}[1 // n]
        except OSError:
            return 0
        except ZeroDivisionError:
            break
        finally:
            total += 1
        break
    match n:
        case 0:
            @same
            def inner():
                return total
            return inner()
        case _:
            return total
'''


def traced(module, argument):
    """The lines of a call, and the returns to a line, each with the point that it would have."""
    events = []

    def trace(frame, event, _):
        code = frame.f_code
        if code.co_filename != module.__file__:
            return None
        if event == "line":
            lines = switching._lines(code, code.co_filename, every=False)
            events.append((frame.f_lineno, frame.f_lineno in lines))
        elif event == "return":
            events.append((0, switching._goes_on(frame.f_back.f_code, frame.f_back.f_lasti)))
        return trace

    outer = sys.gettrace()
    sys.settrace(trace)
    try:
        return module.run(argument), events
    finally:
        sys.settrace(outer)


@pytest.mark.parametrize("argument", [0, 3, 5])
def test_probes_agree_with_a_tracer_and_are_hidden_from_it(tmp_path, monkeypatch, argument):
    (tmp_path / "probed.py").write_text(SOURCE)
    monkeypatch.syspath_prepend(tmp_path)
    with forgetting(tmp_path), closing(LineRecorder()) as recorder:
        module = importlib.import_module("probed")
        plain = traced(module, argument)
        recorder.watch(functions_of([module]))
        assert traced(module, argument) == traced(module, argument) == plain
    (file,) = recorder.files()
    seen = {line for line, _ in plain[1]}
    without_instruction = {SOURCE.splitlines().index("        if (") + 1}
    assert file.missed
    assert {*file.ran} - without_instruction == seen & {*file.executable} - without_instruction


CAREFUL = """
import types

@types.coroutine
def wait():
    yield

async def save():
    try:
        await wait()
    except BaseException:
        raise

async def rows():
    try:
        yield 1
    finally:
        await idle()

async def idle():
    return None
"""


@pytest.mark.parametrize(
    ("error", "missed"), [(OSError, []), (HostDied, [11, 12]), (GeneratorExit, [11, 12])]
)
def test_a_handler_does_not_count_in_dead_code(tmp_path, monkeypatch, error, missed):
    (tmp_path / "probed.py").write_text(CAREFUL)
    monkeypatch.syspath_prepend(tmp_path)
    with forgetting(tmp_path), closing(LineRecorder()) as recorder:
        module = importlib.import_module("probed")
        recorder.watch(functions_of([module]))
        saving = module.save()
        saving.send(None)
        with pytest.raises(error):
            saving.throw(error())
        rows = module.rows()
        for step in rows.asend(None), rows.aclose():
            with pytest.raises(StopIteration):
                step.send(None)
    (file,) = recorder.files()
    assert list(file.missed) == missed


def test_only_the_files_own_methods_count_as_called_on_import():
    source = """
class Registry:
    def add(self): ...
    def get(self): ...
    def open(self): ...
def wrap(function): ...
REGISTRY = Registry()
REGISTRY.add()
LIMIT = {}.get("limit") or DEFAULTS.get("limit") or open("limit")
@wrap
def serve(): ...
"""
    found = called_on_import(ast.parse(source))
    assert {name for name, is_method in found if is_method} == {"add"}
    assert ("wrap", False) in found
