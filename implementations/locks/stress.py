"""The client and the workload of the lock service in a fault run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

from quorate.checkers.code.stress import (
    Calls,
    ClientCall,
    Endpoint,
    JsonClient,
    Operation,
    Refused,
    Workload,
)


class LockStressClient(JsonClient):
    """Keeps one session for as long as it lasts. Each call returns a token."""

    def __init__(self, node: Endpoint) -> None:
        super().__init__(node)
        self._memory = node.memory

    def acquire(self) -> list[object]:
        """Wait for the lock. The session comes with the token."""
        if "session" not in self._memory:
            self._memory["session"] = self.ask("POST", "/sessions")["session"]
        return [self._in_session("PUT", "locks")["token"], self._memory["session"]]

    def write(self) -> object:
        """Write the lock's file."""
        return self._in_session("PUT", "files", data="data")["token"]

    def release(self) -> None:
        """Release the lock."""
        self._in_session("DELETE", "locks")

    def _in_session(self, method: str, kind: str, **body: object) -> Any:
        path = f"/sessions/{self._memory.get('session')}/{kind}/lock"
        try:
            return self.ask(method, path, **body)
        except Refused as refusal:
            if refusal.status in (410, 503):
                self._memory.pop("session", None)
            raise


class LockWorkload(Workload):
    """Clients take turns. A lease can end at any time, so only tokens order the holders."""

    needs = ("acquire", "write", "release")

    def calls(self, client: int, random: Random) -> Calls:
        """Acquire, write and release."""
        while True:
            yield (call := ClientCall("acquire"))
            if call.outcome == "ok":
                yield from (ClientCall("write") for _ in range(random.randint(1, 3)))
                yield ClientCall("release")

    def wrong(self, operations: Sequence[Operation]) -> Iterator[str]:
        """Tokens that two sessions got, and writes that were accepted after those of later ones."""
        done = [one for one in operations if one.outcome == "ok"]
        holders: dict[int, str] = {}
        for token, session in (one.result for one in done if one.f == "acquire"):
            if holders.setdefault(token, session) != session:
                yield f"two sessions got the token {token}"
        writes = [one for one in done if one.f == "write"]
        moments = [(x.call, False, x.result) for x in writes]
        newest = 0
        for _, is_answer, token in sorted(moments + [(x.answered, True, x.result) for x in writes]):
            if is_answer:
                newest = max(newest, token)
            elif token < newest:
                yield f"a write with token {token} was accepted after one with {newest}"
