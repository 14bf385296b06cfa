"""Fails a test that forks beside a thread that Quorate has started.

Python's own warning cannot serve: 3.11 lacks it, and it also counts the threads of users and of
native libraries. Forks of forks are watched too, but not commands that run as programs.
"""

from __future__ import annotations

import asyncio
import atexit
import os
import sys
import sysconfig
import tempfile
import threading
import traceback
import weakref

import pytest

from quorate.support import processes

_PYTHON = os.path.dirname(threading.__file__), "<frozen "
_PACKAGES = sysconfig.get_path("purelib")
_CHECKED = "benchmarks", "implementations", "integrations", "models", "tests"

# By Quorate, during this test. A thread refers to its whole run, and a test may make thousands.
_made: list[weakref.ref[threading.Thread]] = []
_log = tempfile.TemporaryFile("a+b", buffering=0)  # noqa: SIM115 - forks write to it too
atexit.register(_log.close)
_init = threading.Thread.__init__
_other_threads = processes._other_threads


def _is_ours(frame):
    package, _, rest = str(frame.f_globals.get("__name__")).partition(".")
    return package == "quorate" and not rest.startswith(_CHECKED)


def _is_under_test(frame):
    """True for the code under test, and for the wait until its tasks have ended."""
    if frame.f_code is asyncio.Runner.close.__code__:
        return True
    return not (_is_ours(frame) or frame.f_code.co_filename.startswith((*_PYTHON, _PACKAGES)))


def _noting(thread, *args, **options):
    _init(thread, *args, **options)
    for frame, _ in traceback.walk_stack(sys._getframe(1)):
        if _is_under_test(frame) or frame.f_code.co_filename.startswith(_PACKAGES):
            return
        if _is_ours(frame):
            # Ray's own threads, which cannot be stopped, live as long as the one that watches it.
            if frame.f_globals["__name__"] != "quorate.support.ray.connection":
                _made.append(weakref.ref(thread))
            return


def _before_fork():
    for thread in filter(None, [one() for one in _made]):
        if thread.is_alive() and thread is not threading.current_thread():
            frame = sys._current_frames().get(thread.ident)
            # Nobody can end a thread that is left in a call of the code under test.
            if frame and not any(_is_under_test(one) for one, _ in traceback.walk_stack(frame)):
                fork = traceback.format_stack(limit=12)
                other = traceback.format_stack(frame)
                _log.write("".join(["A fork:\n", *fork, "beside a thread:\n", *other]).encode())


def unsafe_forks() -> str:
    """The stacks of such forks and threads since the last call."""
    _log.seek(0)
    if found := _log.read():
        _log.truncate(0)
    return found.decode()


@pytest.fixture(autouse=True, scope="session")
def threads_are_noted():
    os.register_at_fork(before=_before_fork)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(threading.Thread, "__init__", _noting)
        yield


@pytest.fixture(autouse=True)
def no_fork_beside_our_threads():
    """A thread that an earlier test has left in a call must not keep this one from forking."""
    left = _other_threads()
    processes._other_threads = lambda: _other_threads() - left
    yield
    processes._other_threads = _other_threads
    _made.clear()
    if found := unsafe_forks():
        pytest.fail(found, pytrace=False)
