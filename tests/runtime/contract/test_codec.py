"""Records are stored as canonical JSON, and their types are checked on the way back."""

from dataclasses import dataclass, make_dataclass
from enum import Enum

import pytest

from quorate.runtime.contract import DamagedRecordError, JsonCodec

Side = Enum("Side", {"LEFT": "left"})


@dataclass(frozen=True)
class Mark:
    pass


@dataclass(frozen=True)
class Row:
    side: Side | None
    pairs: tuple[tuple[str, int], ...]
    done: bool | Mark


CODEC = JsonCodec({"mark": Mark, "row": Row})
ROW = b'{"done":null,"pairs":[["a",1]],"record":"row","side":"left"}'


@pytest.mark.parametrize(
    ("record", "entry"),
    [(Mark(), b'{"record":"mark"}'), (Row(Side.LEFT, (("a", 1),), Mark()), ROW)],
)
def test_the_stored_form(record, entry):
    assert (CODEC.encode(record), CODEC.decode(entry)) == (entry, record)


@pytest.mark.parametrize(
    "damage",
    [(b"1", b"true"), (b"1", b"1,2"), (b"null", b"0"), (b"left", b"up"), (b'[["a",1]]', b"{}")],
)
def test_a_wrong_type_is_damage(damage):
    with pytest.raises(DamagedRecordError):
        CODEC.decode(ROW.replace(*damage))


@pytest.mark.parametrize("field", [("x", bytes), ("x", int | str), ("record", str)])
def test_a_field_that_could_not_be_read_back_is_refused_at_once(field):
    with pytest.raises(TypeError, match=r"cannot store|reserved"):
        JsonCodec({"bad": make_dataclass("Bad", [field])})
