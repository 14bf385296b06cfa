"""Writes the code of a case as a program that keeps its state in a file and takes steps in threads.

The server's coroutines never pause. A wait is a file call: under the lock it stores the state, so
a crash can fall there, and outside the lock it is a place at which the step can be held.
"""

from __future__ import annotations

import re
from pathlib import Path

from quorate.tests.harness.programs import steps_library

from .adapters import code_file
from .cases import Case
from .logs import with_logging
from .networks import QUEUE
from .search import RESULTS
from .servers import server_text

_RUNTIME = """\
import os
import pickle
import threading


class Lock:
    owner = None

    def __init__(self):
        self.mutex = threading.Lock()

    async def __aenter__(self):
        self.mutex.acquire()
        Lock.owner = threading.get_ident()

    async def __aexit__(self, *_):
        store.save()
        Lock.owner = None
        self.mutex.release()


async def sleep(seconds):
    if Lock.owner == threading.get_ident():
        store.save()
    elif seconds > 0.001:
        with open(store.folder + "/audit", "a") as audit:
            audit.write(".")


class Store:
    def open(self, folder, kind):
        self.folder = folder
        self.saved = {}
        if os.path.exists(folder + "/state"):
            with open(folder + "/state", "rb") as file:
                self.saved = pickle.load(file)
        self.server = kind(**self.saved)
        return self.server

    def save(self):
        state = {name: value for name, value in vars(self.server).items() if name != "lock"}
        if state != self.saved:
            with open(self.folder + "/next", "wb", buffering=0) as file:
                file.write(pickle.dumps(state))
                os.fsync(file)
            os.rename(self.folder + "/next", self.folder + "/state")
            os.fsync(folder := os.open(self.folder, os.O_RDONLY))
            os.close(folder)
            self.saved = state


store = Store()
"""
_GLUE = """\
from runtime import store
from {server} import Refused, Server
from steps_library import Refusal, serve


class Glue:
    def __init__(self, folder, constants):
        self.folder = folder
        self.server = store.open(folder, Server)

    def apply(self, action, *values):
        if not values:
            self.server = store.open(self.folder, Server)
            self.server.reboot()
            return store.save()
        items = [value if isinstance(value, str) else value["to"] for value in values]
        try:
            getattr(self.server, action)(*items).send(None)
        except Refused:
            raise Refusal("a condition is false") from None
        except StopIteration as end:
            return {result}

    def project(self):
        state = {{name: getattr(self.server, name) for name in {variables}}}
        if "network" in state:
            state["network"] = [{{"to": item}} for item in {order}(state["network"])]
        return state


serve(Glue, 600, plain=True, concurrent=True, message_variables={networks})
"""


def native_sources(case: Case) -> dict[str, str]:
    text = server_text(case.code, case.style)
    text = re.sub(r"from asyncio import .*", "from runtime import Lock, sleep", text)
    glue = _GLUE.format(
        server=Path(code_file(case)).stem,
        variables=[name for name in case.reported if name != RESULTS],
        result="end.value" if RESULTS in case.reported else '{"#ignore": True}',
        order="list" if case.code.network is QUEUE else "sorted",
        networks=["network"] if case.names_network else None,
    )
    return {
        code_file(case): with_logging(text, case.subject.design),
        f"adapter{case.seed}.py": glue,
        "runtime.py": _RUNTIME,
        "steps_library.py": Path(steps_library.__file__).read_text(encoding="utf-8"),
    }
