"""Reads the counterexample that TLC prints, into the form of its `-dumpTrace json`."""

from __future__ import annotations

import re

from quorate.language.spellings.tlc_text import parsed

from ..itf.values import Json

_HEADING = re.compile(
    r"^(?:State )?(?P<number>\d{1,9}): (?:<(?P<action>\w*).*|(?P<stutters>Stuttering))$"
    r"|^Back to state (?P<back>\d{1,9})\b.*$"
    r"|^(?P<loop>\d{1,9}): Back to state.*$"
    r"|violated by the initial state:$",
    re.MULTILINE,
)
_VARIABLE = re.compile(r"^(?:/\\ )?(\w+) = ", re.MULTILINE)


def counterexample_in(output: str) -> dict[str, Json] | None:
    """The first counterexample in TLC's output, with or without `-tool`; None if there is none."""
    states: list[Json] = []
    edges: list[Json] = []
    for heading in _HEADING.finditer(output):
        last = [len(states), {}]
        back = len(states) if heading["stutters"] else heading["back"] or heading["loop"]
        if back:
            edges.append([last, {}, [int(back), {}]])
            break
        number = int(heading["number"] or 1)
        if number <= len(states):
            break
        end = output.find("\n\n", heading.end())
        _, *parts = _VARIABLE.split(output[heading.end() : end if end >= 0 else None])
        states.append([number, dict(zip(parts[::2], map(parsed, parts[1::2]), strict=True))])
        if number > 1:
            edges.append([last, {"name": heading["action"]}, states[-1]])
    return {"state": states, "action": edges} if states else None
