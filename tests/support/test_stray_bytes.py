"""Values whose bytes differ stay different, wherever they become text."""

import json

from quorate.harness.servers.postgres.backend import rows
from quorate.harness.servers.postgres.messages import message
from quorate.runtime.event_log import as_json


def test_an_event_log_keeps_the_bytes_of_a_value():
    logged = json.loads(json.dumps(as_json({b"\xe8": 1, b"\xe9": 2})))
    assert [key.encode(errors="surrogateescape") for key in logged] == [b"\xe8", b"\xe9"]


def test_rows_of_postgresql_keep_their_bytes():
    first, second = rows(message(b"D", b"\0\1\0\0\0\1" + byte) for byte in (b"\xe8", b"\xe9"))
    assert first != second
