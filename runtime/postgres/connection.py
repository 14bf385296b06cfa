"""A connection that runs clients' statements, and takes only so many bytes from the server."""

from __future__ import annotations

import asyncio
import ctypes
import math
import os
import re
import socket
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

import psycopg
from psycopg import generators, pq, waiting
from psycopg.adapt import Transformer
from psycopg.postgres import types
from psycopg.pq.abc import PGresult

from .values import SqlParameter, as_numbers

_UNDERLYING = "SELECT typbasetype, typelem FROM pg_catalog.pg_type WHERE oid = $1"
_NUMERIC = types["numeric"].oid, types["numeric"].array_oid
_FLOAT = types["float8"].oid, types["float8"].array_oid
# The SQLSTATEs of a parameter whose type does not fit, and of one that needs a type.
_MISFIT = ("42804", "42883", "42846")
_UNTYPED = ("42P18", "42725", "42P08")
_MOST_TRIES = 200
_VERBOSE = 2  # libpq's PQERRORS_VERBOSE


class MeteredConnection(psycopg.AsyncConnection[Any]):
    """Breaks once the server has sent more than `allowance` bytes.

    libpq holds a whole row or error before it shows any of it, and has no limit for their size.
    So it gets one end of a socket pair, to which the server's bytes are counted and passed on.
    """

    allowance = math.inf
    _bound: Sequence[int] = ()
    _relaying: asyncio.Task[None] | None = None

    def meter(self) -> None:
        """Put the socket pair between libpq and the server."""
        server = socket.socket(fileno=os.dup(self.fileno()))
        client, inner = socket.socketpair()
        with inner:
            for one in (server, client, inner):
                one.setblocking(False)
            os.dup2(inner.fileno(), self.fileno(), inheritable=False)
        self._relaying = asyncio.create_task(self._relay(server, client))

    async def close(self) -> None:
        """Close the connection, and wait until the server's socket is closed too."""
        await super().close()
        if self._relaying:
            await asyncio.wait([self._relaying], timeout=1)

    async def command(self, text: bytes) -> PGresult:
        """Run commands of the node's own, and return the result of the last."""
        self.pgconn.send_query(text)
        return _checked(await self.wait(generators.execute(self.pgconn)))[-1]

    async def run(self, text: bytes, parameters: Sequence[SqlParameter]) -> PGresult:
        """Run one statement. It is planned anew, and a second one in the text is an error."""
        is_plain = all(one.is_text and not one.is_ambiguous for one in parameters)
        wanted = [] if is_plain else await self._ask(text, parameters)
        bound = [
            one.bind(oid, *await self._base(oid)) if oid else one.bind()
            for one, oid in zip(parameters, wanted or [0] * len(parameters), strict=False)
        ]
        self._bound = [oid for oid, _ in bound]
        self.pgconn.send_query_params(text, [x for _, x in bound], self._bound)
        return _checked(await self.wait(generators.execute(self.pgconn)))[0]

    async def rows(
        self, result: PGresult, text: bytes, parameters: Sequence[SqlParameter]
    ) -> list[Any]:
        """The rows of the statement that has just run, as values for JSON.

        A numeric is a string, except where it is one only because a parameter is: in the columns
        that would be floats if the parameters were.
        """
        reader = Transformer(self)
        reader.set_pgresult(result)
        rows: list[Any] = reader.load_rows(0, result.ntuples, list)
        numerics = [at for at in range(result.nfields) if result.ftype(at) in _NUMERIC]
        if rows and numerics and any(one.has_decimals for one in parameters):
            floats = [
                one.type_as("float8") if one.has_decimals and oid in _NUMERIC else oid
                for one, oid in zip(parameters, self._bound, strict=True)
            ]
            with suppress(psycopg.ProgrammingError, psycopg.DataError, psycopg.NotSupportedError):
                described = await self._describe(text, floats)
                for at in (at for at in numerics if described.ftype(at) in _FLOAT):
                    for row in rows:
                        row[at] = as_numbers(row[at])
        return rows

    async def _ask(self, text: bytes, parameters: Sequence[SqlParameter]) -> list[int]:
        """The types that a statement wants, if the server takes it with some declarations."""
        errors: list[psycopg.Error] = []
        for declared in _declarations(text, parameters, errors):
            try:
                described = await self._describe(text, declared)
                return [described.param_type(at) for at in range(described.nparams)]
            except psycopg.ProgrammingError as error:
                errors.append(error)
        return []

    async def _describe(self, text: bytes, declared: Sequence[int]) -> PGresult:
        """The types of a statement, in one round trip. An error leaves the transaction intact."""
        link = self.pgconn
        results = list[PGresult]()
        link.enter_pipeline_mode()
        link.send_query_params(b"SAVEPOINT quorate", None)
        link.send_prepare(b"", text, declared)
        link.send_describe_prepared(b"")
        link.send_query_params(b"RELEASE quorate", None)
        link.pipeline_sync()
        try:
            while not results or results[-1].status != pq.ExecStatus.PIPELINE_SYNC:
                results += await self.wait(generators.execute(link))
        except BaseException:
            _checked(results)  # The server may have said why it has closed the connection.
            raise
        link.exit_pipeline_mode()
        if results[3].status != pq.ExecStatus.COMMAND_OK:
            await self.command(b"ROLLBACK TO quorate; RELEASE quorate")
        return _checked(results)[2]

    async def _base(self, oid: int) -> tuple[int, bool]:
        """The type under all domains and arrays, and whether there is an array among them."""
        if info := types.get(oid):
            return info.oid, oid != info.oid
        [(base, element)] = await (await self.execute(_UNDERLYING, [oid])).fetchall()
        if element and not base:
            return (await self._base(element))[0], True
        return await self._base(base) if base else (oid, False)

    async def _relay(self, server: socket.socket, client: socket.socket) -> None:
        with server, client:
            await asyncio.gather(self._pass(server, client, 1), self._pass(client, server, 0))

    async def _pass(self, source: socket.socket, target: socket.socket, cost: int) -> None:
        loop = asyncio.get_running_loop()
        with suppress(OSError):
            while data := await loop.sock_recv(source, 1 << 16):
                self.allowance -= cost * len(data)
                if self.allowance < 0:
                    break
                await loop.sock_sendall(target, data)
        with suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


async def refusal_state(address: str, seconds: float) -> str | None:
    """The SQLSTATE with which a server turns a new connection down, if it does.

    libpq shows it only in verbose messages, which psycopg has no way to ask for.
    """
    module: Any = sys.modules[pq.PGconn.__module__]
    library = module.impl.pq if pq.__impl__ == "python" else ctypes.CDLL(module.__file__)
    link = pq.PGconn.connect_start(address.encode())
    try:
        library.PQsetErrorVerbosity(ctypes.c_void_p(link.pgconn_ptr), _VERBOSE)
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await waiting.wait_conn_async(_connecting(link), interval=seconds)
        states = re.findall(rb":  ([0-9A-Z]{5}): ", link.error_message)
        return states[-1].decode() if states and link.status == pq.ConnStatus.BAD else None
    finally:
        link.finish()


def _connecting(link: pq.abc.PGconn) -> psycopg.abc.PQGenConn[None]:
    waits = {pq.PollingStatus.READING: waiting.Wait.R, pq.PollingStatus.WRITING: waiting.Wait.W}
    wait = None if link.status == pq.ConnStatus.BAD else waiting.Wait.W
    while wait:
        if (yield link.socket, wait):
            wait = waits.get(pq.PollingStatus(link.connect_poll()))


def _checked(results: list[PGresult]) -> list[PGresult]:
    for one in results:
        if one.status == pq.ExecStatus.FATAL_ERROR:
            raise psycopg.errors.error_from_result(one)
    return results


def _declarations(
    text: bytes, parameters: Sequence[SqlParameter], errors: list[psycopg.Error]
) -> Iterator[Sequence[int]]:
    """Yield the parameter types for each attempt at a statement. A 0 lets the server infer one.

    The caller appends the error of each attempt to `errors`. In the first four attempts the server
    infers the ambiguous parameters, then only strings, then strings and lists, and then all.
    Each later attempt drops the type of the parameter nearest to the last error, and restores it
    if the server turns out to need it.
    """
    own = tuple(one.type_as() for one in parameters)
    yield from dict.fromkeys((
        tuple(0 if one.is_ambiguous else one.type_as() for one in parameters),
        own,
        tuple(0 if one.is_list else one.type_as() for one in parameters),
        (0,) * len(own),
    ))  # fmt: skip
    found = re.finditer(r"\$([1-9]\d{0,4})", text.decode())
    untried = [(x.start(), at) for x in found if (at := int(x[1]) - 1) < len(own) and own[at]]
    declared = [*own]
    last = None
    for _ in range(_MOST_TRIES):
        yield declared
        state = errors[-1].sqlstate
        said = errors[-1].diag
        if state in _MISFIT and said.statement_position and untried:
            place = int(said.statement_position) - 1
            last = min(untried, key=lambda one: abs(one[0] - place))[1]
            declared[last] = 0
            untried = [one for one in untried if one[1] != last]
            continue
        if named := re.search(r"\$([1-9]\d*)", said.message_primary or ""):
            last = int(named[1]) - 1
        if state not in _MISFIT + _UNTYPED or last is None or last >= len(own):
            return
        if declared[last] == own[last]:
            return
        declared[last] = own[last]
