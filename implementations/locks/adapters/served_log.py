"""Maps the event logs of `quorate serve locks` to the model `chubby`, for the busiest lock."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.harness.log_map import Line
from quorate.harness.sessions.served_logs import LEASE, ServedLogMap, busiest

_AT_CLIENT = {"Call": "keep_alive", "Expired": "end_grace"}
_REQUESTS = {"Lock": "acquire", "Unlock": "release", "Put": "write"}


class ChubbyLogMap(ServedLogMap):
    """The cell is one master: the latest, for as long as all its changes get committed.

    The spec's sessions are open from the start, so opening one counts as a KeepAlive.
    """

    nodes = "clients"
    crashes = "max_failovers"

    def __init__(self, lines: list[Line]) -> None:
        """Size the instance."""
        super().__init__(lines)
        self._lock = busiest((line["lock"] for line in lines if line["event"] == "Lock"), "lock")
        users = (x["core"] for x in lines if x["event"] == "Lock" and x["lock"] == self._lock)
        self.name_nodes(dict.fromkeys(users), "client")
        self._sessions = {x["core"]: x["session"] for x in lines if x["event"] == "Renewed"}
        self._applied = {tuple(one) for line in lines for one in line.get("entries", ())}
        masters = [line for line in lines if line["event"] == "TakeOver"]
        self._lease, self._drift, delay = (
            int(masters[0][name] * masters[0]["tick"]) for name in ("lease", "drift", "lock_delay")
        )
        self._delay = max(delay * (LEASE + 1) // self._lease - 1, delay > 0)
        if 0 < 8 * delay < self._lease:
            self.unmodelled = "a lock_delay below an eighth of the lease"
        if any("floor" in line for line in lines):
            self.unmodelled = "a cell that has forgotten free locks"
        self.parameters |= {
            "lease": LEASE,
            "drift": 0,
            "lock_delay": int(self._delay),
            "keeps_copies": True,
            "max_token": 1 + sum("change" in line for line in lines),
            "max_messages": 2 * len(lines),
        }
        self._term = 0
        self._is_lost = False

    def longest_wait(self) -> int:
        """See `ServedLogMap`."""
        return max(LEASE, self._delay)

    def steps(self, line: Line) -> Iterator[Line]:
        """See `ServedLogMap`."""
        if "term" in line:
            steps = list(self._at_master(line))
        elif line.get("lock", self._lock) != self._lock:
            return
        elif line["event"] == "Write":
            message = {"client": self.names[line["client"]], "token": line["token"]}
            steps = [self.step("receive_write", message=message, whole={"last": line["last"]})]
        else:
            steps = [self._at_client(line)] if line.get("core") in self.names else []
        if steps:
            yield from self.ticks(line, self._lease, self._drift)
            yield from steps

    def _at_client(self, line: Line) -> Line:
        event = line["event"]
        client = line["core"]
        lock = self._lock
        phase = (
            "holding" if lock in line["held"] else "waiting" if lock in line["wanted"] else "idle"
        )
        state = {"phase": "expired" if event == "Expired" else phase}
        if event in ("Renewed", "Lease"):
            token = line["token"] if event == "Lease" else line["tokens"].get(lock, 0)
            action = f"receive_{event.lower()}"
            return self.step(action, client, message={"token": token}, state=state)
        return self.step((_AT_CLIENT | _REQUESTS)[event], client, state=state)

    def _at_master(self, line: Line) -> Iterator[Line]:
        event = line["event"]
        change = line.get("change")
        if event == "TakeOver" and line["term"] > self._term:
            self._term = line["term"]
            self._is_lost = False
            yield from (self.step("fail"), self.step("take_over"))
        if event == "TakeOver" or line["term"] != self._term:
            return
        self._is_lost |= bool(change) and (line["index"], line["term"]) not in self._applied
        if self._is_lost:
            return
        if step := self._timed_out(line["timer"]) if event == "TimedOut" else self._received(line):
            yield step
        for lock in change["locks"] if change else ():
            if lock["name"] == self._lock:
                shown = {name: lock[name] for name in ("generation", "delayed")}
                shown["holder"] = lock["holder"] and self.names[lock["holder"]["client"]]
                shown["waiting"] = [self.names[one["client"]] for one in lock["waiting"]]
                yield self.step("observe", whole=shown)

    def _timed_out(self, timer: Line) -> Line | None:
        if "lock" in timer:
            return self.step("end_delay") if timer["lock"] == self._lock else None
        return self.step("expire", timer["client"]) if self._is_known(**timer) else None

    def _received(self, line: Line) -> Line | None:
        event = line["event"]
        client = line["sender"]
        message = line["message"]
        number = line["change"]["last_session"] if event == "Open" else message["session"]
        if not self._is_known(number, client) or message.get("lock", self._lock) != self._lock:
            return None
        fields = {"client": self.names[client]}
        if event == "Release":
            return self.step("receive_release", message={**fields, "token": message["token"]})
        action = "receive_acquire" if event == "Acquire" else "receive_keep_alive"
        return self.step(action, message=fields)

    def _is_known(self, number: int, client: str) -> bool:
        """False for other clients, and for the sessions that copies of an Open have begun."""
        return client in self.names and self._sessions.get(client) == number


log_map = ChubbyLogMap.log_map()
