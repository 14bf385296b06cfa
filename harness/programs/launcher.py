"""Builds a program, starts and greets its processes, and keeps them between runs."""

from __future__ import annotations

import os
import selectors
import shlex
import shutil
import subprocess
from collections.abc import Mapping
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.programs import SupervisedProcess, scratch_folder

from ..nodes.options import NodeOptions
from .channel import OUT_OF_STEP, Channel, ProgramDied, ProgramError, encode
from .error_output import ErrorOutput, ending, quoted, quoted_lines

VERSION = 1
BUILD_SECONDS = 900.0
HELLO_SECONDS = 30.0
ANSWER_SECONDS = 10.0

_MOST_SECONDS = 86_400.0
_HELLO = encode({"type": "hello", "version": VERSION})
_GREETING = {"version": int, "mode": str, "options": dict, "seconds": object}
_STEP_OPTIONS = {"trusted": list, "message_variables": list}

_inherited: list[ExitStack] = []
"""The processes and folders of a fork's parent, which collecting them as garbage would remove."""


@dataclass(frozen=True)
class Command:
    """A command line, with its folder and its additions to the environment."""

    words: tuple[str, ...]
    cwd: Path
    env: Mapping[str, str]

    def __str__(self) -> str:
        return quoted(shlex.join(self.words))

    def start(self, *, stdin: int, stderr: int) -> SupervisedProcess:
        """Start a process whose output is a pipe. Raises ProgramError."""
        environment = {**os.environ, **self.env}
        file = self.words[0]
        if not self.cwd.is_dir():
            raise ProgramError(f"cannot run `{self}`: there is no folder {self.cwd}")
        if os.sep in file and not shutil.which(self.cwd / file):
            raise ProgramError(f"cannot run `{self}`: {self.cwd / file} is not an executable file")
        if os.sep not in file and not shutil.which(file, path=environment.get("PATH")):
            hint = f"; for the file here, write ./{file}" if (self.cwd / file).is_file() else ""
            raise ProgramError(f"cannot run `{self}`: {quoted(file)} is not on the PATH{hint}")
        return SupervisedProcess(
            self.words,
            cwd=self.cwd,
            env=environment,
            stdin=stdin,
            stdout=subprocess.PIPE,
            stderr=stderr,
            bufsize=0,
        )


class Launcher:
    """The processes of one program. A fork starts its own, and leaves its parent's alone."""

    def __init__(
        self, command: Command, build: Command | None, greeting: dict[str, Any] | None = None
    ) -> None:
        self.command = command
        self.has_worked = False
        """True once a node has started. Before that, a death is a mistake in the setup."""
        self.has_died = False
        """True once a death of the process has become a finding."""
        self._build = build
        self._greeting = greeting
        self._owner = os.getpid()
        self._resources = ExitStack()
        self._channels: list[Channel] = []
        self._idle: list[Channel] = []
        self._folder: Path | None = None

    def __reduce__(self) -> tuple[object, ...]:
        return Launcher, (self.command, self._build, self._greeting)

    def greeting(self) -> dict[str, Any]:
        """The program's answer to `hello`. Raises ProgramError."""
        if self._greeting is None:
            channel = self.take()
            self._idle.append(channel)
        assert self._greeting is not None
        return self._greeting

    def answer_seconds(self, default: float | None = None) -> float:
        """The time for one answer, which the program may choose itself."""
        return min(self.greeting().get("seconds") or default or ANSWER_SECONDS, _MOST_SECONDS)

    def take(self) -> Channel:
        """A process for one run. Raises ProgramError."""
        self._leave_parent()
        if self._idle:
            return self._idle.pop()
        if self._build is not None:
            _build(self._build)
            self._build = None
        process = self.command.start(stdin=subprocess.PIPE, stderr=subprocess.PIPE)
        channel = Channel(str(self.command), process, HELLO_SECONDS)
        self._channels = [channel, *(other for other in self._channels if other.is_open)]
        self._greeting = _greet(channel)
        channel.seconds = self.answer_seconds()
        return channel

    def give_back(self, channel: Channel) -> None:
        """Keep a process for the next run. Raises ProgramError if its answers were out of step.

        A surplus line that comes late passes for the next answer, and so on until the run ends.
        Only the answer to `hello` cannot be mistaken for another.
        """
        if not channel.is_ready:
            channel.kill()
            return
        try:
            answer = channel.ask(_HELLO, None)
        except ProgramDied:
            if self.has_died:  # Shrinking has cut off the event at which that death showed.
                return
            raise
        if answer.get("version") != VERSION:
            hint = "`hello` follows each run, and must get the same answer as at first."
            raise channel.fault(f"{OUT_OF_STEP}, somewhere in this run", hint)
        self._idle.append(channel)

    def folder(self) -> Path:
        """A temporary folder, which lasts until `close`."""
        self._leave_parent()
        if self._folder is None:
            self._folder = self._resources.enter_context(scratch_folder())
        return self._folder

    def close(self) -> None:
        """End all processes, and remove the folder."""
        self._leave_parent()
        self._detach().close()

    def _leave_parent(self) -> None:
        if self._owner != os.getpid():
            self._owner = os.getpid()
            _inherited.append(self._detach())

    def _detach(self) -> ExitStack:
        for channel in self._channels:
            self._resources.callback(channel.close)
        self._channels = []
        self._idle = []
        self._folder = None
        return self._resources.pop_all()


def _greet(channel: Channel) -> dict[str, Any]:
    greeting = channel.ask(_HELLO, None)
    version = greeting.get("version")
    if version is None:
        hint = 'Answer {"version":1,"mode":"nodes"}, and write logs to standard error.'
        raise channel.fault("has not answered `hello` with its version", hint)
    if version != VERSION:
        spoken = quoted(encode(version))
        raise channel.fault(f"speaks version {spoken} of the protocol, and Quorate {VERSION}")
    channel.check(greeting, _GREETING, "an answer")
    _check_options(channel, greeting.get("mode"), greeting.get("options") or {})
    seconds = greeting.get("seconds")
    if seconds is not None and not (type(seconds) in (int, float) and seconds > 0):
        raise channel.wrong_type('"seconds"', seconds, "a number above 0")
    return greeting


def _check_options(channel: Channel, mode: object, options: dict[str, Any]) -> None:
    if mode == "steps":
        channel.check(options, _STEP_OPTIONS, '"options"')
        for option in _STEP_OPTIONS:
            if not all(isinstance(name, str) for name in options.get(option) or ()):
                raise channel.wrong_type(f'"{option}"', options[option], "a list of names")
    elif mode == "nodes":
        try:
            NodeOptions().updated(without_nulls(options))
        except UsageError as error:
            raise channel.fault(f"has a wrong option: {quoted_lines(str(error))}") from None
    else:
        raise channel.wrong_type('"mode"', mode, '"nodes" or "steps"')


def without_nulls(given: Mapping[str, Any]) -> dict[str, Any]:
    """An object without the keys that are null, which the protocol takes as absent."""
    return {key: value for key, value in given.items() if value is not None}


def _build(command: Command) -> None:
    output = ErrorOutput()
    deadline = Deadline(BUILD_SECONDS)
    problem = f"has not ended within {BUILD_SECONDS:g} s"
    process = command.start(stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT)
    with process, selectors.DefaultSelector() as waiting:
        assert process.stdout
        waiting.register(process.stdout, selectors.EVENT_READ)
        while not deadline.is_over and waiting.select(deadline.remaining):
            if written := process.stdout.read(1 << 16):
                output.add(written)
            elif process.wait() == 0:
                return
            else:
                problem = ending(process.returncode)
                break
    lines = [f"the build `{command}` {problem}", *output.last_lines("its last output")]
    raise ProgramError("\n".join(lines))
