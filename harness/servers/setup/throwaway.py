"""Starts servers from the installed programs, on loopback and with a random password."""

from __future__ import annotations

import ctypes
import glob
import os
import pwd
import re
import secrets
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.programs import SupervisedProcess, run, scratch_folder
from quorate.support.system import usable_cores

_OFF_THE_PATH = (
    "/usr/lib/postgresql/*/bin/initdb",
    "/usr/pgsql-*/bin/initdb",
    "/opt/homebrew/opt/postgresql*/bin/initdb",
    "/usr/local/opt/postgresql*/bin/initdb",
)
# An inherited PGDATA or PGOPTIONS is meant for somebody's real server.
_ENVIRONMENT = {"PATH": os.defpath, "TZ": "UTC", "LC_ALL": "C"}
_SETTINGS = {
    "listen_addresses": "127.0.0.1",
    "unix_socket_directories": "",
    "max_connections": 200 + 20 * usable_cores(),
    "max_prepared_transactions": 64,
    "shared_buffers": "32MB",  # TRUNCATE looks at each
    "dynamic_shared_memory_type": "mmap",  # so that it goes with the folder
    "min_wal_size": "2MB",
    "max_wal_size": "64MB",
    "fsync": "off",
    "full_page_writes": "off",
    "jit": "off",
    "autovacuum": "off",
    "log_min_messages": "log",
    "log_checkpoints": "off",
}
_MEMORY = "/dev/shm"
_LEAST_FREE = 2 << 30  # bytes; a container may have only 64 MB there
_STARTING = 60.0  # seconds
_ATTEMPTS = 3  # Another program may take the port first.
_IPC_RMID = 0


def postgres_programs() -> Path | None:
    """The folder of `initdb` and `postgres`: that on the path, or the newest that is installed."""
    installed = (path for pattern in _OFF_THE_PATH for path in glob.glob(pattern))
    newest = max(installed, key=lambda path: [*map(int, re.findall(r"\d+", path))], default=None)
    folders = (Path(path).resolve().parent for path in (shutil.which("initdb"), newest) if path)
    return next((folder for folder in folders if (folder / "postgres").exists()), None)


@contextmanager
def postgres_server() -> Iterator[str]:
    """The URL of the superuser of a new PostgreSQL. Raises UsageError."""
    if (programs := postgres_programs()) is None:
        raise _missing("PostgreSQL", "postgresql", "postgresql", "QUORATE_POSTGRES")
    password = secrets.token_hex(16)
    user = _unprivileged_user()
    with scratch_folder(parent=_data_parent(user)) as folder:
        (folder / "password").write_text(password)
        if user:
            shutil.chown(folder / "password", user)
            shutil.chown(folder, user)
        _initialise(programs, folder, user)
        (folder / "password").unlink()
        settings = [f"--{name}={value}" for name, value in _SETTINGS.items()]
        command = [str(programs / "postgres"), "-D", "data", *settings, "-p"]
        state = folder / "data" / "postmaster.pid"
        with _serving(command, folder, lambda: _has_text(state, "\nready"), user) as port:
            # A killed server leaves its System V segment behind, unless that is marked for removal.
            segment = int(state.read_text().splitlines()[6].split()[1])
            ctypes.CDLL(None).shmctl(segment, _IPC_RMID, None)
            yield f"postgresql://postgres:{password}@127.0.0.1:{port}/postgres"


@contextmanager
def redis_server(password: str = "") -> Iterator[str]:
    """The URL of a new Redis. Raises UsageError."""
    if (program := shutil.which("redis-server")) is None:
        raise _missing("Redis", "redis-server", "redis", "QUORATE_REDIS")
    password = password or secrets.token_hex(16)
    with scratch_folder() as folder:
        settings = folder / "redis.conf"
        settings.write_text(f'bind 127.0.0.1\nrequirepass {password}\nsave ""\n')
        command = [os.path.abspath(program), str(settings), "--port"]
        log = folder / "log"
        with _serving(command, folder, lambda: _has_text(log, "Ready to accept")) as port:
            settings.unlink()
            yield f"redis://:{password}@127.0.0.1:{port}/0"


def _missing(server: str, debian: str, homebrew: str, variable: str) -> UsageError:
    command = f"brew install {homebrew}" if shutil.which("brew") else f"apt install {debian}"
    return UsageError(
        f"{server} is not installed: run `{command}`, or set {variable} to the URL of a server"
    )


def _unprivileged_user() -> str:
    """The user of the server, if that is another: PostgreSQL refuses to run as root."""
    if os.getuid() != 0:
        return ""
    try:
        return pwd.getpwnam("postgres").pw_name
    except KeyError:
        return "nobody"


def _data_parent(user: str) -> str:
    """A folder that the user can reach. In memory, files are made several times as fast."""
    if os.access(_MEMORY, os.W_OK) and shutil.disk_usage(_MEMORY).free > _LEAST_FREE:
        return _MEMORY
    return "/tmp" if user else tempfile.gettempdir()


def _initialise(programs: Path, folder: Path, user: str) -> None:
    """Run initdb. SCRAM would add milliseconds to each login, and nothing to a random password."""
    options = ["-Ddata", "-Upostgres", "-Amd5", "--pwfile=password", "-EUTF8", "--wal-segsize=1"]
    for locale in ("C.UTF-8", "C"):
        command = [str(programs / "initdb"), *options, "--no-sync", f"--locale={locale}"]
        done = run(command, user=user, cwd=folder, env=_ENVIRONMENT)
        if not done.returncode:
            return
    advice = "set QUORATE_POSTGRES to the URL of a server"
    if "user ID" in done.stderr:  # as under `docker run --user`
        advice = f"run as a user that /etc/passwd lists, or {advice}"
    raise UsageError(f"initdb has failed: {_last_lines(done.stderr)}; {advice}")


@contextmanager
def _serving(
    command: Sequence[str], folder: Path, is_ready: Callable[[], bool], user: str = ""
) -> Iterator[int]:
    """Run a command with a free port as its last word, and give that port."""
    deadline = Deadline(_STARTING)
    for _ in range(_ATTEMPTS):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        with (
            (folder / "log").open("w") as log,
            SupervisedProcess(
                [*command, str(port)],
                user=user,
                cwd=folder,
                env=_ENVIRONMENT,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            ) as server,
        ):
            while server.poll() is None and not deadline.is_over:
                if is_ready():
                    yield port
                    return
                time.sleep(0.005)
    said = _last_lines((folder / "log").read_text(errors="replace"))
    raise UsageError(f"{command[0]} has not started: {said}")


def _has_text(file: Path, text: str) -> bool:
    try:
        return text in file.read_text(errors="replace")
    except FileNotFoundError:
        return False


def _last_lines(text: str) -> str:
    return " ".join(text.strip().splitlines()[-3:])
