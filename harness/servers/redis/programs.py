"""The scripts and functions of a run. The server's own are common to all, and are left alone."""

from __future__ import annotations

from collections import defaultdict
from typing import Any

from quorate.support.omissions import OmissionKind

from ..contract import Address, Unschedulable
from . import resp, scripts
from .commands import Command
from .keyspace import Keyspace, refusal
from .resp import ReplyError

_LIST = "FUNCTION", "LIST"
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
        self._installed: set[bytes] = set()
        """The libraries whose translations are in the server."""
        self._deleted: set[bytes] = set()

    def script(self, command: Command, request: Command) -> bytes:
        """The Lua for a command of the family EVAL, which may be part of a request."""
        given = command.words[1]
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
                for name in names & self._installed:
                    self._keyspace.monitor.call("FUNCTION", "DELETE", self._tagged(name))
                self._installed -= names
                self._deleted |= names
            case _:
                raise refusal(command.name)
        return resp.OK

    def _has_script(self, digest: bytes) -> bool:
        """True if a script was loaded in this run, or outside the runs."""
        if not (self._is_flushed or digest in self._is_cached):
            self._is_cached[digest] = self._keyspace.ask_named("SCRIPT", "EXISTS", digest) == [1]
        return self._is_cached.get(digest, False)

    def _load_script(self, text: bytes) -> bytes:
        self._keyspace.load(scripts.wrapped(text))
        digest = scripts.remember(text)
        self._is_cached[digest] = True
        _lasting.setdefault((self._keyspace.named_address, digest), digest not in self._missed)
        return digest

    def _tagged(self, name: bytes) -> bytes:
        return self._keyspace.tag.encode() + name

    def _load_library(self, command: Command) -> bytes:
        *options, code = command.words[2:]
        if (found := scripts.LIBRARY_NAME.match(code)) is None:
            raise ReplyError("ERR Missing library metadata")
        name = found[2]
        if name in self._installed - self._loaded:  # Each run may load it anew.
            options = [b"REPLACE"]
        self._install(name, code, *options)
        [library] = self._keyspace.monitor.call(*_LIST, "LIBRARYNAME", self._tagged(name))
        functions = [function.removeprefix(self._tagged(b"")) for function in _functions(library)]
        self._known[name] = code, functions
        self._loaded.add(name)
        self._deleted.discard(name)
        return name

    def _install(self, name: bytes, code: bytes, *options: bytes) -> None:
        keyspace = self._keyspace
        keyspace.undo.add("FUNCTION", "DELETE", self._tagged(name))
        translation = scripts.wrapped_library(code, keyspace.tag)
        try:
            keyspace.monitor.call("FUNCTION", "LOAD", *options, translation)
        except ReplyError as error:
            raise ReplyError(str(error).replace(keyspace.tag, "")) from None
        self._installed.add(name)

    def _read_libraries(self) -> None:
        if self._has_read:
            return
        for library in self._keyspace.ask_named(*_LIST, "WITHCODE"):
            _, name, *_, code = library
            key = self._keyspace.named_address, name
            is_ours = name in self._loaded or name.startswith(b"quorate_")
            if _last_read.get(key) != code and not is_ours:
                self._known[name] = code, _functions(library)
                _last_read[key] = code
        self._has_read = True

    def function(self, called: bytes, request: Command) -> tuple[bytes, bytes]:
        """The server's name for a function of the program, and the code of its library."""
        self._read_libraries()
        for name in sorted(self._known, key=lambda name: name not in self._installed):
            code, functions = self._known[name]
            if called.lower() in functions and name not in self._deleted:
                is_outside = _last_read.get((self._keyspace.named_address, name)) == code
                if not (is_outside or name in self._loaded):
                    title = f"the library {name.decode()}"
                    request.omissions += (OmissionKind.EARLIER_RUN.of(title),)
                if name not in self._installed:
                    self._install(name, code)
                return self._tagged(called), code
        raise ReplyError("ERR Function not found")


def _functions(library: list[Any]) -> list[bytes]:
    return [name.lower() for _, name, *_ in resp.pairs(library)[b"functions"]]
