"""Starts servers from the installed programs, on loopback and with a random password."""

from __future__ import annotations

import os
import secrets
import shutil
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ....support.errors import UsageError
from ....support.programs import SupervisedProcess, run, scratch_folder


def _free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return int(probe.getsockname()[1])


@contextmanager
def postgres_server() -> Iterator[str]:
    """The URL of a superuser of a new PostgreSQL."""
    initdb = max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None)
    if initdb is None:
        raise UsageError("PostgreSQL is not installed")
    password = secrets.token_hex(16)
    port = _free_port()
    with scratch_folder(parent="/dev/shm") as folder:
        if os.getuid() == 0:
            shutil.chown(folder, "postgres")
        (folder / "password").write_text(password)
        options = "-D pg -U postgres -A md5 --pwfile=password -N --no-locale -E UTF8"
        run([str(initdb), *options.split()], user="postgres", cwd=folder, env={})
        options = f"-D pg -h 127.0.0.1 -p {port} -F --jit=off --unix_socket_directories="
        options += " --max_prepared_transactions=64 --dynamic_shared_memory_type=mmap"
        command = [initdb.with_name("postgres"), *options.split()]
        quiet = subprocess.DEVNULL
        with SupervisedProcess(command, user="postgres", cwd=folder, env={}, stderr=quiet):
            state = folder / "pg/postmaster.pid"
            while not (state.exists() and "ready" in state.read_text()):
                time.sleep(0.01)
            run(["ipcrm", "-m", state.read_text().splitlines()[6].split()[1]])
            yield f"postgresql://postgres:{password}@127.0.0.1:{port}/postgres"


@contextmanager
def redis_server() -> Iterator[str]:
    """The URL of a new Redis."""
    if shutil.which("redis-server") is None:
        raise UsageError("Redis is not installed")
    password = secrets.token_hex(16)
    port = _free_port()
    with scratch_folder() as folder:
        settings = f'bind 127.0.0.1\nport {port}\nrequirepass {password}\nsave ""\nlogfile log\n'
        (folder / "conf").write_text(settings)
        (folder / "log").touch()
        with SupervisedProcess(["redis-server", "./conf"], cwd=folder):
            while "Ready to accept" not in (folder / "log").read_text():
                time.sleep(0.01)
            yield f"redis://:{password}@127.0.0.1:{port}/0"
