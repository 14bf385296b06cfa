"""Records of the log (the "DT log" of BHG 7.4), and their durable form."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from quorate.runtime.contract import JsonCodec

from .messages import Decision


@dataclass(frozen=True)
class StartRecord:
    """Coordinator: start-2PC; under presumed commit the "collecting" record."""

    transaction: str
    participants: tuple[str, ...]


@dataclass(frozen=True)
class YesRecord:
    """Participant: written before voting Yes. Names the sites to ask after a crash."""

    transaction: str
    coordinator: str
    participants: tuple[str, ...]


@dataclass(frozen=True)
class DecisionRecord:
    """Commit or abort. The coordinator's record also lists the participants to notify."""

    transaction: str
    decision: Decision
    participants: tuple[str, ...] = ()


@dataclass(frozen=True)
class EndRecord:
    """Coordinator: everybody has acknowledged."""

    transaction: str


Record: TypeAlias = StartRecord | YesRecord | DecisionRecord | EndRecord

_KINDS: dict[str, type[Record]] = {
    "start": StartRecord,
    "yes": YesRecord,
    "decision": DecisionRecord,
    "end": EndRecord,
}
CODEC = JsonCodec(_KINDS, key=lambda record: record.transaction)
encode = CODEC.encode
decode = CODEC.decode
persist = CODEC.persist
load = CODEC.load
