"""Maps the logs of `EtcdLockRecorder` to steps of the model `chubby`."""

from __future__ import annotations

from quorate.harness.log_map import Line, LogMap

_STEPS = {
    "Second": "tick",
    "KeepAlive": "keep_alive",
    "Expired": "expire",
    "Lock": "acquire",
    "Write": "write",
    "Unlock": "release",
    "Killed": "fail",
    "Elected": "take_over",
}
_REQUESTS = {
    "Extended": "receive_keep_alive",
    "Queued": "receive_acquire",
    "Written": "receive_write",
    "Unlocked": "receive_release",
}
_REPLIES = {"Renewed": "receive_renewed", "Locked": "receive_lease"}


def _rank(token: int, ranks: list[int]) -> int:
    """A token's place among all. Raises ValueError unless that keeps the order of tokens."""
    if ranks != sorted(set(ranks)):
        raise ValueError(f"the ranks {ranks} do not rise")
    if token not in ranks:
        raise ValueError(f"token {token} is not among the ranks {ranks}")
    return ranks.index(token)


def read(line: Line) -> Line:
    """Translate a line. The oldest key has the lock, and a token becomes its rank among all."""
    event = line["event"]
    step: Line = {"event": event}
    if event in _REQUESTS or event in _REPLIES:
        step["message"] = {"to" if event in _REPLIES else "client": line["client"]}
    elif "client" in line:
        step["node"] = line["client"]
    elif event == "Second":
        step["parameters"] = {"slow": []}
    if "token" in line:
        step["message"]["token"] = _rank(line["token"], line["ranks"])
    if "stored" in line:
        step["global"] = {"last": _rank(line["stored"], line["ranks"])}
    if "queue" in line:
        holder, *waiting = line["queue"] or [None]
        step["global"] = {"holder": holder, "waiting": waiting}
    return step


log_map = LogMap(events=_STEPS | _REQUESTS | _REPLIES, unlogged=(), read=read)
