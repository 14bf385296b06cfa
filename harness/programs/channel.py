"""Exchanges lines of JSON with one process, in bounded time and memory."""

from __future__ import annotations

import json
import os
import select
import signal
import subprocess
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.programs import SupervisedProcess
from quorate.support.suggestions import suggestion

from .error_output import ErrorOutput, ending, quoted

if TYPE_CHECKING:
    from .watching.watcher import Watcher

Shape = Mapping[str, type]
"""The keys that a JSON object may have, each with its type. `object` stands for any."""

LONGEST_ANSWER = 8 << 20  # bytes
OUT_OF_STEP = "has written more than one line in answer to one"
PIPES = "questions", "answers"
"""The named pipes in the folder of a process, which it may use in place of its standard streams."""
_CHUNK = 1 << 16
_GLANCE = 0.05  # seconds between two looks at the input of a program, whose reading wakes nobody
_FAREWELL = 0.5  # seconds that a program gets to end by itself
_LAST_WORDS = 0.25  # and to die after a line that is no answer
_RUNNERS_FAREWELL = 5.0  # and a test runner, which may write a report
_LOGS = "Standard output is only for answers, one line for each. Write logs to standard error."
_FLUSH = (
    "A program must answer each line with one line, and flush its output. "
    "It must not wait for a later event."
)
_RUNNER = "A test runner passes no input on. `quorate init --language` writes a test that works."
_NO_FAILURES = (0, -signal.SIGKILL, -signal.SIGTERM, -signal.SIGINT, -signal.SIGHUP)
_TYPE_NAMES = {
    dict: "an object",
    list: "a list",
    str: "a string",
    int: "a whole number",
    bool: "true or false",
}

encode = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode
_decode = json.JSONDecoder().decode


class ProgramError(UsageError):
    """A program cannot be run, or does not keep to the protocol."""


class ProgramDied(ProgramError):
    """A program has ended by a failure of its own. `panic` names it in a line, then in detail."""

    panic = ""


class ProgramHung(ProgramError):
    """A program has read a line, and has not answered it in time."""


class Channel:
    """A running program. Any fault ends it, since later answers could not be trusted.

    `home` is the folder of the process. The program answers on its standard output, unless it
    turns out to use the named pipes there. Then all that it prints counts as error output.
    """

    def __init__(self, name: str, process: SupervisedProcess, seconds: float, home: Path) -> None:
        assert process.stdin
        assert process.stdout
        assert process.stderr
        self.seconds = seconds
        """The time that the program has for one answer."""
        self.home = home
        self.received = 0
        """The number of bytes in all answers."""
        self.is_open = True
        self.has_own_pipes = False
        self.watcher: Watcher | None = None
        self._name = name
        self._process = process
        self._questions = open(os.open(home / PIPES[0], os.O_RDWR), "wb", buffering=0)  # noqa: SIM115
        self._answers = os.open(home / PIPES[1], os.O_RDWR)
        self._input = process.stdin
        self._output = self._printed = process.stdout.fileno()
        self._errors = process.stderr.fileno()
        self._error_output = ErrorOutput()
        self._errors_before_question = 0
        self._earlier_errors = 0
        self._question = ""
        self._unsent = b""
        self._answer = b""
        self._later_answers = b""
        self._is_waiting = False
        self._poll = select.poll()
        for pipe in self._answers, self._printed, self._errors:
            self._poll.register(pipe, select.POLLIN)
        for pipe in self._input.fileno(), self._questions.fileno(), self._errors:
            os.set_blocking(pipe, False)

    @property
    def is_ready(self) -> bool:
        """False after a fault, and after an interrupt that has left a line without its answer."""
        return self.is_open and not self._is_waiting

    def attach(self, watcher: Watcher) -> None:
        """Serve the program's file calls whenever an answer is awaited."""
        self.watcher = watcher
        self._poll.register(watcher.listener.descriptor, select.POLLIN)

    def use_own_pipes(self) -> None:
        """Stop using the standard streams."""
        self.has_own_pipes = True
        self._input = self._questions
        self._output = self._answers
        self._error_output.add(self._answer)
        self._answer = b""

    def greet(self, hello: str, is_unread: Callable[[], bool], goes_on: Callable[[], bool]) -> None:
        """Send the first line on both ways, and wait for an answer on either. Raises ProgramError.

        While the standard input `is_unread`, the output may be a test runner's. The time begins
        anew for as long as the start `goes_on`.
        """

        def is_answered() -> bool:
            return b"\n" in self._answer and (self.has_own_pipes or not is_unread())

        if not self.has_own_pipes:
            self._questions.write(f"{hello}\n".encode())
        self.send(hello)
        deadline = Deadline(self.seconds)
        while not self._wait(_GLANCE, is_answered):
            if deadline.is_over and not goes_on():
                raise self._late()
            if deadline.is_over:
                deadline = Deadline(self.seconds)
        self._is_waiting = False

    def ask(self, question: str, shape: Shape | None) -> dict[str, Any]:
        """Send a line, and return the object that answers it. Raises ProgramError."""
        self.exchange(question)
        return self.parsed(shape)

    def exchange(self, question: str) -> bytes:
        """Send a line, and return the bytes that answer it. Raises ProgramError."""
        self.send(question)
        if not self._wait(self.seconds, self._has_line):
            raise self._late()
        self._is_waiting = False
        self.received += len(self._answer)
        return self._answer

    def send(self, question: str) -> None:
        """Begin to send a line. The channel is not ready until the answers have come."""
        self._question = question
        self._is_waiting = True
        self._answer = b""
        # A background task can fail just after an answer, so the last line's output counts too.
        self._earlier_errors = self._errors_before_question
        self._errors_before_question = self._error_output.size
        self._unsent += f"{question}\n".encode()
        self._write()
        if self._unsent:
            self._poll.register(self._input, select.POLLOUT)

    def receive(
        self, shape: Shape, seconds: float | None, until: Callable[[], bool]
    ) -> dict[str, Any] | None:
        """The next of several answers, unless some time passes or a condition holds before.

        Without `seconds`, an answer is due. Raises ProgramError.
        """
        self._answer = self._later_answers
        limit = self.seconds if seconds is None else seconds
        is_in_time = self._wait(limit, lambda: self._has_line() or until())
        if not is_in_time and seconds is None:
            raise self._late()
        if not self._has_line():
            self._later_answers = self._answer
            return None
        self._answer, _, self._later_answers = self._answer.partition(b"\n")
        return self.parsed(shape)

    def expect_nothing(self) -> None:
        """Note that all answers have come. Raises ProgramError."""
        if self._later_answers:
            raise self.fault(OUT_OF_STEP, _LOGS)
        self._is_waiting = False

    def parsed(self, shape: Shape | None) -> dict[str, Any]:
        """The last answer as an object. Raises ProgramError."""
        line, _, surplus = self._answer.partition(b"\n")
        try:
            answer = _decode(line.decode())
        except (ValueError, RecursionError):
            with suppress(subprocess.TimeoutExpired):  # A test runner prints as it dies.
                if self._process.wait(_LAST_WORDS) not in _NO_FAILURES:
                    raise self._ended() from None
            raise self.fault("has written a line that is not JSON", _LOGS) from None
        if type(answer) is not dict:
            raise self.fault("has written a line that is not a JSON object", _LOGS)
        if shape is not None:
            self.check(answer, shape, "an answer", _LOGS)
        if surplus:
            raise self.fault(OUT_OF_STEP, _LOGS)
        return answer

    def check(self, given: object, shape: Shape, place: str, hint: str = "") -> None:
        """Raise ProgramError unless a part of the last answer has a shape. Null fits every key."""
        if type(given) is not dict:
            raise self.wrong_type(place, given, "an object")
        for key, value in given.items():
            wanted = shape.get(key)
            if wanted is None:
                allowed = f"allowed: {', '.join(shape)}"
                problem = f"has written {place} with the unknown key {quoted(encode(key))}"
                raise self.fault(f"{problem} ({suggestion(key, shape) or allowed})", hint)
            if type(value) is not wanted and wanted is not object and value is not None:
                raise self.wrong_type(f'"{key}" of {place}', value, _TYPE_NAMES[wanted])

    def wrong_type(self, place: str, given: object, wanted: str) -> ProgramError:
        """End the program, and return the error for a wrong part of its last answer."""
        return self.fault(f"has given {quoted(encode(given))} as {place}, which must be {wanted}")

    def fault(self, problem: str, hint: str = "") -> ProgramError:
        """End the program, and return an error with the last lines in and out."""
        self.kill()
        lines = [
            f"the program `{self._name}` {problem}",
            f"  it was sent: {quoted(self._question)}",
        ]
        if self._answer:
            written = self._answer.removesuffix(b"\n").split(b"\n", 2)[:2]
            lines += [f"  it wrote:    {quoted(line) or '(an empty line)'}" for line in written]
        stream = "output" if self.has_own_pipes else "error output"
        lines += self._error_output.last_lines(f"its last {stream}")
        if hint:
            lines.append(f"  {hint}")
        return ProgramError("\n".join(lines))

    def latest_output(self) -> list[str]:
        """The lines that the program has printed since the last question."""
        return self._error_output.lines(self._errors_before_question)

    def close(self) -> None:
        """End the program's input, so that it can save a profile or its coverage. Then kill it."""
        try:
            if self.is_ready:
                self._input.close()
                with suppress(ProgramError):  # It ends.
                    self._wait(_RUNNERS_FAREWELL if self.has_own_pipes else _FAREWELL, bool)
        finally:
            self.kill()

    def kill(self) -> None:
        """End the program and all that it has started."""
        if not self.is_open:
            return
        self.is_open = False
        self._questions.close()
        with self._process:
            self._process.stop()
            self._read_errors()
        self._process.lifeline.close()
        os.close(self._answers)
        if self.watcher is not None:
            self.watcher.close()

    def _has_line(self) -> bool:
        return not self._unsent and b"\n" in self._answer

    def _wait(self, seconds: float, is_done: Callable[[], bool]) -> bool:
        """Serve each pipe, so that none blocks the program. False if the time ends first."""
        deadline = Deadline(seconds)
        remaining = seconds
        while not is_done():
            if remaining <= 0:
                return False
            has_ended = False
            for pipe, event in self._poll.poll(remaining * 1000):
                if pipe in (self._answers, self._printed):
                    has_ended = not self._read(pipe)
                elif pipe == self._errors:
                    self._read_errors()
                elif self.watcher is not None and pipe == self.watcher.listener.descriptor:
                    if event & select.POLLIN and not is_done():  # An answer comes first.
                        self.watcher.serve()
                elif not self._write():
                    self._poll.unregister(pipe)
            if has_ended and not is_done():
                raise self._ended()
            remaining = deadline.remaining
        return True

    def _read(self, pipe: int) -> bool:
        """Read an answer or what the program prints. False at the end of the output."""
        chunk = os.read(pipe, _CHUNK)
        if pipe == self._answers and not self.has_own_pipes:
            self.use_own_pipes()
        if pipe != self._output:
            self._error_output.add(chunk)
        elif len(self._answer) > LONGEST_ANSWER:
            raise self.fault(f"has written more than {LONGEST_ANSWER >> 20} MiB at once")
        else:
            self._answer += chunk
        return bool(chunk)

    def _write(self) -> bytes:
        try:
            self._unsent = self._unsent[os.write(self._input.fileno(), self._unsent) :]
        except BlockingIOError:
            pass
        except BrokenPipeError:  # The end of its output will tell.
            self._unsent = b""
        return self._unsent

    def _read_errors(self) -> None:
        with suppress(BlockingIOError):
            self._error_output.add(os.read(self._errors, _CHUNK))

    def _late(self) -> ProgramError:
        if self._unsent:
            return self.fault(f"has not read its input within {self.seconds:g} s", _FLUSH)
        return ProgramHung(str(self.fault(f"has not answered within {self.seconds:g} s", _FLUSH)))

    def _ended(self) -> ProgramError:
        status = self._process.wait()  # The supervisor holds the pipes until it ends itself.
        is_deaf = status == 0 and not (self.received or self.has_own_pipes) and bool(self._answer)
        error = self.fault(f"{ending(status)} instead of answering", _RUNNER if is_deaf else "")
        if status in _NO_FAILURES:
            return error
        death = ProgramDied(str(error))
        death.panic = self._error_output.panic(self._earlier_errors, status)
        return death
