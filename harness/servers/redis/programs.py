"""The scripts and functions of a run. The server's own are common to all, and are left alone."""

from __future__ import annotations

import re
from collections import defaultdict

from quorate.support.omissions import OmissionKind

from ..contract import Address, Unschedulable
from . import resp, scripts
from .commands import Command
from .keyspace import Keyspace, refusal
from .resp import ReplyError

_libraries = defaultdict[Address, dict[bytes, tuple[bytes, list[bytes]]]](dict)
"""The code and functions of each library. They outlast a run, since a program may load once."""
_last_read: dict[tuple[Address, bytes], bytes] = {}
"""The code of each library that was loaded outside the runs."""
_lasting: dict[tuple[Address, bytes], bool] = {}
"""Whether a script outlasts its run, likewise. It need not if the program reloads on NOSCRIPT."""


class StoredPrograms:
    """Answers SCRIPT and FUNCTION. ReplyError is the answer for the client."""

    def __init__(self, keyspace: Keyspace) -> None:
        self._keyspace = keyspace
        self._known = _libraries[keyspace.named_address]
        self._is_flushed = False
        self._is_cached: dict[bytes, bool] = {}
        self._missed: set[bytes] = set()
        self._has_read = False
        self._loaded: set[bytes] = set()
        self._deleted: set[bytes] = set()

    def script(self, command: Command, request: Command) -> bytes:
        """The Lua for a command of the families EVAL and FCALL, which may be part of a request."""
        given = command.words[1]
        if command.name.startswith("FCALL"):
            return scripts.of_library(self._library_with(given, request))
        if not command.name.startswith("EVALSHA"):
            self._load_script(given)
            return given
        digest = given.lower()
        if command.is_self_loading and not self._is_flushed:
            self._is_cached[digest] = True
        if not self._has_script(digest):
            if self._is_flushed or not _lasting.get((self._keyspace.named_address, digest)):
                self._missed.add(digest)
                raise ReplyError("NOSCRIPT No matching script. Please use EVAL.")
            request.omissions += (OmissionKind.EARLIER_RUN.of("a script"),)
        if (text := scripts.text_of(digest)) is None:
            raise Unschedulable(
                "it calls a script of Redis whose text it has not kept; "
                "keep the text in a variable, or use register_script"
            )
        return text

    def answer(self, command: Command) -> bytes:
        """Carry out a command of the families SCRIPT and FUNCTION."""
        arguments = command.words[2:]
        match command.name:
            case "SCRIPT LOAD":
                return resp.bulk(self._load_script(arguments[0]))
            case "SCRIPT EXISTS":
                flags = [b":%d\r\n" % self._has_script(name.lower()) for name in arguments]
                return b"*%d\r\n%b" % (len(flags), b"".join(flags))
            case "SCRIPT FLUSH":
                self._is_flushed = True
                self._is_cached.clear()
            case "FUNCTION LOAD":
                return resp.bulk(self._load_library(command))
            case "FUNCTION DELETE" | "FUNCTION FLUSH":
                self._read_libraries()
                present = self._known.keys() - self._deleted
                names = present if command.name == "FUNCTION FLUSH" else {*arguments}
                if not names <= present:
                    raise ReplyError("ERR Library not found")
                self._deleted |= names
            case _:
                raise refusal(command.name)
        return resp.OK

    def _has_script(self, digest: bytes) -> bool:
        """True if a script was loaded in this run, or outside the runs."""
        if not (self._is_flushed or digest in self._is_cached):
            with self._keyspace.dial(self._keyspace.named_address) as client:
                self._is_cached[digest] = client.call("SCRIPT", "EXISTS", digest) == [1]
        return self._is_cached.get(digest, False)

    def _load_script(self, text: bytes) -> bytes:
        self._keyspace.load(scripts.wrapped(text))
        digest = scripts.remember(text)
        self._is_cached[digest] = True
        _lasting.setdefault((self._keyspace.named_address, digest), digest not in self._missed)
        return digest

    def _load_library(self, command: Command) -> bytes:
        code = command.words[-1]
        if (found := re.match(rb"#!lua .*?name=(\w+)", code, re.IGNORECASE)) is None:
            raise ReplyError("ERR Missing library metadata")
        name = found[1]
        if name in self._loaded - self._deleted and not command.option(b"REPLACE", 2):
            raise ReplyError(f"ERR Library '{name.decode()}' already exists")
        self._learn(name, code)
        self._loaded.add(name)
        self._deleted.discard(name)
        return name

    def _learn(self, name: bytes, code: bytes) -> None:
        number = next(iter(self._keyspace.numbers))
        script = scripts.wrapped(scripts.of_library(code))
        _, functions = resp.decode(self._keyspace.evaluate(number, script))
        if isinstance(functions, ReplyError):
            raise functions
        self._known[name] = code, functions

    def _read_libraries(self) -> None:
        if self._has_read:
            return
        address = self._keyspace.named_address
        with self._keyspace.dial(address) as client:
            for _, name, *_, code in client.call("FUNCTION", "LIST", "WITHCODE"):
                if _last_read.get((address, name)) != code and name not in self._loaded:
                    self._learn(name, code)
                    _last_read[address, name] = code
        self._has_read = True

    def _library_with(self, function: bytes, request: Command) -> bytes:
        self._read_libraries()
        for name, (code, functions) in self._known.items():
            if function in functions and name not in self._deleted:
                title = f"the library {name.decode()}"
                is_outside = _last_read.get((self._keyspace.named_address, name)) == code
                if not (is_outside or name in self._loaded):
                    request.omissions += (OmissionKind.EARLIER_RUN.of(title),)
                if scripts.may_keep_state(code):
                    request.omissions += (OmissionKind.LIBRARY_STATE.of(name.decode()),)
                return code
        raise ReplyError("ERR Function not found")
