"""The records that sections 2.2 and 2.5 require in stable storage, and their encoding."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from quorate.runtime.contract import JsonCodec

from .messages import Ballot, Vote


@dataclass(frozen=True)
class BallotRecord:
    """Proposer: I am about to use this ballot, and will use none at or below it again."""

    instance: str
    ballot: Ballot


@dataclass(frozen=True)
class AcceptorRecord:
    """Acceptor: my whole state in an instance. The last one counts."""

    instance: str
    max_bal: Ballot | None
    vote: Vote | None


Record: TypeAlias = BallotRecord | AcceptorRecord

_KINDS: dict[str, type[Record]] = {"ballot": BallotRecord, "acceptor": AcceptorRecord}
CODEC = JsonCodec(_KINDS, key=lambda record: record.instance)
encode = CODEC.encode
decode = CODEC.decode
persist = CODEC.persist
load = CODEC.load
