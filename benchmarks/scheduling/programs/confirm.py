"""Show without Quorate that each racy program is wrong and that its repair survives the same treatment.

Threads are delayed before chosen lines. Files are damaged by hand, only where no `fsync` protects them.
"""

import asyncio
import importlib
import inspect
import linecache
import os
import shutil
import tempfile
import threading
import time
from pathlib import Path
from unittest import mock

# For each program: the start of a line, and the seconds by which its successive executions are delayed.
DELAYS = {
    "transfers": {"with second.lock": [0.1, 0.1, 0.1]},
    "shipper": {"self.wake.clear()": [0.2], 'shipper.record("errors")': [0.1]},
    "uploader": {"self.parts.task_done()": [0, 0, 0.05], "with self.lock": [0, 0, 0, 0, 0.3]},
    "sessions": {"touched =": [0.02], "def expire": [0.06]},
    "profiles": {"def put": [0.05], "return from select": [0.2]},
    "settings": {"self.values[name]": [0.1], "values[name]": [0.1]},
    # The second borrower is woken, but is slow to take the lock back inside `Condition.wait`.
    "pool": {"served.append": [0.2, 0.8], "def request": [0, 0.1, 0.4], "self._acquire_restore": [0.6]},
}


class Crash(Exception):
    """The power fails."""


def survives_delays(name, version):
    module = importlib.import_module(name)
    delays = {text: list(seconds) for text, seconds in DELAYS[name].items()}
    passed = []

    def trace(frame, event, _):
        owner = frame.f_back if frame.f_code.co_name == "wait" else frame
        if owner.f_code.co_filename != module.__file__:
            return None
        line = linecache.getline(frame.f_code.co_filename, frame.f_lineno).strip()
        if event == "return":
            line = f"return from {frame.f_code.co_name}"
        for text, seconds in delays.items():
            if line.startswith(text) and seconds:
                time.sleep(seconds.pop(0))
        return trace

    def run():
        result = getattr(module, version)()
        if inspect.iscoroutine(result):
            asyncio.run(result)
        passed.append(True)

    threading.settrace(trace)
    threading.excepthook = lambda failure: print(f"  {failure.exc_value!r}")
    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    thread.join(3)
    return bool(passed)


def survives_damage(name, version):
    module = importlib.import_module(name)
    kind = getattr(module, version.upper())
    acknowledged, synced = [], {}
    fsync, remove = os.fsync, os.remove

    def record_sync(descriptor):
        status = os.fstat(descriptor)
        if name == "journal" and len(acknowledged) == 2:
            raise Crash
        synced[status.st_ino] = status.st_size
        fsync(descriptor)

    def remove_and_crash(path):
        remove(path)
        raise Crash

    with tempfile.TemporaryDirectory() as folder:
        with mock.patch("os.fsync", record_sync), mock.patch("os.remove", remove_and_crash):
            try:
                kind(folder).work(acknowledged)
            except Crash:
                pass
        for path in Path(folder).iterdir():
            status = path.stat()
            if path.is_file() and status.st_size > synced.get(status.st_ino, 0):
                os.truncate(path, status.st_size - 2)
            elif path.is_dir() and os.stat(folder).st_ino not in synced:
                shutil.rmtree(path)
        try:
            module.check(kind(folder).recover(), acknowledged)
        except (AssertionError, ValueError) as error:
            print(f"  {error!r}")
            return False
    return True


def main():
    right = True
    for name in [*DELAYS, "journal", "checkpoint", "buckets", "compaction", "invoices"]:
        survives = survives_delays if name in DELAYS else survives_damage
        racy, repaired = survives(name, "racy"), survives(name, "repaired")
        print(f"{name}: racy {'passes' if racy else 'fails'}, repaired {'passes' if repaired else 'fails'}", flush=True)
        right &= repaired and not racy
    os._exit(0 if right else 1)  # The deadlocked transfers never end.


if __name__ == "__main__":
    main()
