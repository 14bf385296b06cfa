"""Exchanges lines of JSON with one process, in bounded time and memory."""

from __future__ import annotations

import json
import os
import select
import signal
import subprocess
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.programs import SupervisedProcess
from quorate.support.suggestions import suggestion

from .error_output import ErrorOutput, ending, quoted

Shape = Mapping[str, type]
"""The keys that a JSON object may have, each with its type. `object` stands for any."""

LONGEST_ANSWER = 8 << 20  # bytes
OUT_OF_STEP = "has written more than one line in answer to one"
_CHUNK = 1 << 16
_FAREWELL = 0.5  # seconds that a program gets to end by itself
_LOGS = "Standard output is only for answers, one line for each. Write logs to standard error."
_FLUSH = (
    "A program must answer each line with one line, and flush its output. "
    "It must not wait for a later event."
)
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


class Channel:
    """A running program. Any fault ends it, since later answers could not be trusted."""

    def __init__(self, name: str, process: SupervisedProcess, seconds: float) -> None:
        assert process.stdin
        assert process.stdout
        assert process.stderr
        self.seconds = seconds
        """The time that the program has for one answer."""
        self.received = 0
        """The number of bytes in all answers."""
        self.is_open = True
        self._name = name
        self._process = process
        self._input = process.stdin.fileno()
        self._output = process.stdout.fileno()
        self._errors = process.stderr.fileno()
        self._error_output = ErrorOutput()
        self._errors_before_question = 0
        self._question = ""
        self._answer = b""
        self._is_waiting = False
        self._poll = select.poll()
        self._poll.register(self._output, select.POLLIN)
        self._poll.register(self._errors, select.POLLIN)
        os.set_blocking(self._input, False)
        os.set_blocking(self._errors, False)

    @property
    def is_ready(self) -> bool:
        """False after a fault, and after an interrupt that has left a line without its answer."""
        return self.is_open and not self._is_waiting

    def ask(self, question: str, shape: Shape | None) -> dict[str, Any]:
        """Send a line, and return the object that answers it. Raises ProgramError."""
        self.exchange(question)
        return self.parsed(shape)

    def exchange(self, question: str) -> bytes:
        """Send a line, and return the bytes that answer it. Raises ProgramError."""
        self._question = question
        self._is_waiting = True
        self._transfer(f"{question}\n".encode())
        self._is_waiting = False
        self.received += len(self._answer)
        return self._answer

    def parsed(self, shape: Shape | None) -> dict[str, Any]:
        """The last answer as an object. Raises ProgramError."""
        line, _, surplus = self._answer.partition(b"\n")
        try:
            answer = _decode(line.decode())
        except (ValueError, RecursionError):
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
        lines += self._error_output.last_lines("its last error output")
        if hint:
            lines.append(f"  {hint}")
        return ProgramError("\n".join(lines))

    def close(self) -> None:
        """End the program's input, so that it can save a profile or its coverage. Then kill it."""
        try:
            if self.is_ready and self._process.stdin:
                self._process.stdin.close()
                with suppress(subprocess.TimeoutExpired):
                    self._process.wait(_FAREWELL)
        finally:
            self.kill()

    def kill(self) -> None:
        """End the program and all that it has started."""
        if not self.is_open:
            return
        self.is_open = False
        with self._process:
            self._process.stop()
            self._read_errors()
        self._process.lifeline.close()

    def _transfer(self, unsent: bytes) -> None:
        """Write and read until a line has come. Each pipe is served, so that none blocks it."""
        self._answer = b""
        # A background task can fail just after an answer, so the last line's output counts too.
        earlier_errors = self._errors_before_question
        self._errors_before_question = self._error_output.size
        remaining = self.seconds
        deadline = Deadline(remaining)
        if unsent := self._write(unsent):
            self._poll.register(self._input, select.POLLOUT)
        while remaining > 0:
            chunk = None
            for pipe, _ in self._poll.poll(remaining * 1000):
                if pipe == self._output:
                    chunk = os.read(pipe, _CHUNK)
                elif pipe == self._errors:
                    self._read_errors()
                elif not (unsent := self._write(unsent)):
                    self._poll.unregister(pipe)
            if chunk:
                self._answer += chunk
                if not unsent and b"\n" in self._answer:
                    return
                if len(self._answer) > LONGEST_ANSWER:
                    raise self.fault(f"has written more than {LONGEST_ANSWER >> 20} MiB at once")
            elif chunk is not None:
                raise self._ended(earlier_errors)
            remaining = deadline.remaining
        missed = "read its input" if unsent else "answered"
        raise self.fault(f"has not {missed} within {self.seconds:g} s", _FLUSH)

    def _write(self, unsent: bytes) -> bytes:
        try:
            return unsent[os.write(self._input, unsent) :]
        except BlockingIOError:
            return unsent
        except BrokenPipeError:  # The end of its output will tell.
            return b""

    def _read_errors(self) -> None:
        with suppress(BlockingIOError):
            self._error_output.add(os.read(self._errors, _CHUNK))

    def _ended(self, earlier_errors: int) -> ProgramError:
        status = self._process.wait()  # The supervisor holds the pipes until it ends itself.
        error = self.fault(f"{ending(status)} instead of answering")
        if status in _NO_FAILURES:
            return error
        death = ProgramDied(str(error))
        death.panic = self._error_output.panic(earlier_errors, status)
        return death
