"""Builds a program, starts and greets its processes, and keeps them between runs."""

from __future__ import annotations

import os
import select
import selectors
import shlex
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Callable, Hashable, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace
from pathlib import Path
from typing import IO, Any

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, Variant
from quorate.support.programs import SupervisedProcess, scratch_folder
from quorate.support.system import processor_seconds_below

from ..nodes.options import NodeOptions
from .channel import OUT_OF_STEP, PIPES, Channel, ProgramDied, ProgramError, encode
from .error_output import ErrorOutput, ending, quoted, quoted_lines
from .sources import ProgramSources

VERSION = 1
BUILD_SECONDS = 900.0
HELLO_SECONDS = 30.0
ANSWER_SECONDS = 10.0
CHANNEL = "QUORATE_CHANNEL"
"""The variable that names the folder with a program's own pipes."""
TEMPORARY = "tmp"
"""The folder in that one below which the program's files are watched."""
ON_LINUX = "run the test on Linux too"

_MOST_SECONDS = 86_400.0
_HELLO = encode({"type": "hello", "version": VERSION})
_GREETING = {"version": int, "mode": str, "options": dict, "seconds": object}
_STEP_OPTIONS = {
    "trusted": object,
    "message_variables": list,
    "concurrent": bool,
    "power_loss": bool,
    "zeros": bool,
    "plain": bool,
    "with_states": list,
    "clock": bool,
    "background": list,
}

_inherited: list[ExitStack] = []
"""The processes and folders of a fork's parent, which collecting them as garbage would remove."""


@dataclass(frozen=True)
class Command:
    """A command line, with its folder and its additions to the environment.

    It is run by the command in `prefix`, if there is one.
    """

    words: tuple[str, ...]
    cwd: Path
    env: Mapping[str, str]
    prefix: tuple[str, ...] = ()

    def __str__(self) -> str:
        return quoted(shlex.join(self.words))

    def start(self, *, stdin: int, stderr: int, pass_fds: Sequence[int] = ()) -> SupervisedProcess:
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
            (*self.prefix, *self.words),
            cwd=self.cwd,
            env=environment,
            stdin=stdin,
            stdout=subprocess.PIPE,
            stderr=stderr,
            bufsize=0,
            pass_fds=pass_fds,
        )


class Launcher:
    """The processes of one program. A fork starts its own, and leaves its parent's alone.

    A command that `is_test` is a test runner, which may compile first and does not use its input.
    """

    def __init__(
        self,
        command: Command,
        build: Command | None,
        greeting: dict[str, Any] | None = None,
        is_test: bool = False,
    ) -> None:
        self.command = command
        self.sources = ProgramSources(command.cwd)
        self._is_test = is_test
        self.has_worked = False
        """True once a node has started. Before that, a death is a mistake in the setup."""
        self.has_died = False
        """True once a death of the process has become a finding."""
        self.hangs: dict[Hashable, str] = {}
        """The words for the first hang of each step."""
        self.has_files = False
        """True once a node has used its folder."""
        self.file_doubts: dict[Omission, None] = {}
        """The things that the crashes of nodes could not imitate."""
        self.unwatchable: Omission | None = None
        """The doubt about the nodes' files, if they cannot be watched."""
        self._build = build
        self._greeting = greeting
        self._owner = os.getpid()
        self._resources = ExitStack()
        self._channels: list[Channel] = []
        self._idle: list[Channel] = []
        self._folder: Path | None = None

    def __reduce__(self) -> tuple[object, ...]:
        return Launcher, (self.command, self._build, self._greeting, self._is_test)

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

    def take(self, *, watched: bool = False) -> Channel:
        """A process for one run. Raises ProgramError, or Unwatchable if it is to be `watched`."""
        self._leave_parent()
        for channel in self._idle:
            if (channel.watcher is not None) == watched:
                self._idle.remove(channel)
                return channel
        if self._build is not None:
            _build(self._build)
            self._build = None
        channel = self._watched() if watched else self._greeted(self.command)
        channel.seconds = self.answer_seconds()
        return channel

    def take_if_possible(self, *, watched: bool) -> Channel:
        """The same, but with a doubt in place of Unwatchable."""
        if watched and self.unwatchable is None:
            from .watching.calls import Unwatchable

            try:
                return self.take(watched=True)
            except Unwatchable as reason:
                doubt = Variant.UNFOLLOWED_WRITE.of(f"none can be watched, as {reason}")
                self.unwatchable = replace(doubt, own_remedy=ON_LINUX)
        return self.take()

    def _watched(self) -> Channel:
        from .watching.calls import Listener, Unwatchable, watched_command
        from .watching.watcher import Watcher

        def attach(channel: Channel) -> None:
            theirs.close()
            channel.attach(Watcher(Listener(ours), str(channel.home / TEMPORARY)))

        self.greeting()
        ours, theirs = socket.socketpair()
        with ours, theirs:
            command = replace(self.command, prefix=watched_command(theirs))
            try:
                return self._greeted(command, attach, [theirs.fileno()])
            except ProgramDied as death:
                cause = death.panic.partition("\n")[0]
                raise Unwatchable(f"it does not start under a seccomp filter: {cause}") from None

    def _greeted(
        self,
        command: Command,
        prepare: Callable[[Channel], None] = lambda _: None,
        descriptors: Sequence[int] = (),
    ) -> Channel:
        """Start a process in a folder of its own, and wait for its answer to `hello`."""
        home = Path(tempfile.mkdtemp(prefix="", dir=self.folder()))
        (home / TEMPORARY).mkdir()
        for name in PIPES:
            os.mkfifo(home / name)
        added = {CHANNEL: str(home), "GORACE": f"halt_on_error=1 {os.environ.get('GORACE', '')}"}
        if command.prefix:
            added |= {"TMPDIR": str(home / TEMPORARY), "UV_USE_IO_URING": "0"}
        command = replace(command, env={**added, **command.env})
        reader, writer = os.pipe()
        with open(reader, "rb") as unread:
            try:
                process = command.start(stdin=reader, stderr=subprocess.PIPE, pass_fds=descriptors)
            except BaseException:
                os.close(writer)
                raise
            process.stdin = open(writer, "wb", buffering=0)  # noqa: SIM115 - the process closes it
            channel = Channel(str(command), process, HELLO_SECONDS, home)
            self._channels = [channel, *(other for other in self._channels if other.is_open)]
            if self._is_test:
                channel.use_own_pipes()
            prepare(channel)
            start = _SlowStart(process, unread, is_test=self._is_test)
            channel.greet(_HELLO, start.is_unread, start.goes_on)
        self._greeting = _greeting_of(channel)
        return channel

    def give_back(self, channel: Channel) -> None:
        """Keep a process for the next run. Raises ProgramError if its answers were out of step.

        A surplus line that comes late passes for the next answer, and so on until the run ends.
        Only the answer to `hello` cannot be mistaken for another.
        """
        if not channel.is_ready:
            channel.kill()
            return
        if channel.watcher is not None:
            channel.watcher.end()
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


class _SlowStart:
    """Tells a program that is still being compiled from one that will never answer."""

    def __init__(self, process: SupervisedProcess, stdin: IO[bytes], *, is_test: bool) -> None:
        self._process = process
        self._stdin = stdin
        self._is_test = is_test
        self._deadline = Deadline(BUILD_SECONDS)
        self._spent = 0.0

    def is_unread(self) -> bool:
        """True until the program has read its first line from the standard input."""
        waiting = select.poll()
        waiting.register(self._stdin, select.POLLIN)
        return bool(waiting.poll(0))

    def goes_on(self) -> bool:
        """True for a test runner, and for a command that has worked since the last call."""
        earlier = self._spent
        self._spent = processor_seconds_below(self._process.pid)
        is_building = self.is_unread() and self._spent - earlier > HELLO_SECONDS / 10
        return (self._is_test or is_building) and not self._deadline.is_over


def _greeting_of(channel: Channel) -> dict[str, Any]:
    greeting = channel.parsed(None)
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
        for option in "trusted", "message_variables", "with_states", "background":
            names = options.get(option) or []
            texts = [*names, *names.values()] if isinstance(names, dict) else names
            if not (isinstance(texts, list) and all(isinstance(text, str) for text in texts)):
                raise channel.wrong_type(f'"{option}"', names, "a list of names")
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
