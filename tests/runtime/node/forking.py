"""Starts the nodes of a `LocalCluster` as forks, since imports are most of the cost of a node.

Nodes start as they do for users in fault runs and in the tests of the commands.
"""

import itertools
import json
import os
import select
import signal
import socket
import subprocess
import sys
from contextlib import ExitStack, suppress
from functools import cache
from pathlib import Path

import pytest

from quorate.runtime.node import cluster
from quorate.support.programs import SupervisedProcess

SERVERS = 3
"""Forks of one server hash strings alike. Three peers, and a node after a restart, must not."""


class ForkedNode:
    """Stands in for a `SupervisedProcess`. The server's supervisor ends what a test leaves."""

    def __init__(self, server, arguments, output):
        self._link, theirs = socket.socketpair()
        self.stdin, given = socket.socketpair()
        with theirs, given:
            socket.send_fds(server, [b"n"], [one.fileno() for one in (theirs, given, output)])
        self._link.sendall(f"{json.dumps([arguments, str(Path.cwd()), {**os.environ}])}\n".encode())
        self.pid = self.program_pid = self._number()
        self.returncode = None

    def _number(self):
        with self._link.makefile("rb", buffering=0) as stream:
            return int(stream.readline())

    def wait(self, timeout=None):
        if self.returncode is None:
            if not select.select([self._link], [], [], timeout)[0]:
                raise subprocess.TimeoutExpired("the node", timeout)
            self.returncode = self._number()
            self._link.close()
        return self.returncode

    def poll(self):
        with suppress(subprocess.TimeoutExpired):
            return self.wait(0)

    def send_signal(self, number):
        if self.poll() is None:
            with suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def terminate(self):
        self.send_signal(signal.SIGTERM)

    def kill(self):
        self.send_signal(signal.SIGKILL)

    def stop(self):
        self.kill()
        return self.wait()


@pytest.fixture(scope="session")
def fork_servers():
    """A function from a number to the socket of that server, which starts on first use."""

    @cache
    def server(_):
        ours, theirs = socket.socketpair()
        command = [sys.executable, "-P", Path(__file__).with_name("fork_server.py")]
        with theirs:
            running.enter_context(SupervisedProcess(command, stdin=theirs))
        return running.enter_context(ours)

    with ExitStack() as running:
        yield server


@pytest.fixture(autouse=True, scope="module")
def forked_nodes(fork_servers):
    turns = itertools.count()
    last = {}

    def start(command, *, stdout, **_):
        turn = last[stdout.name] = last[stdout.name] + 1 if stdout.name in last else next(turns)
        arguments = command[command.index(cluster.__package__) + 1 :]
        return ForkedNode(fork_servers(turn % SERVERS), arguments, stdout)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(cluster, "SupervisedProcess", start)
        yield
