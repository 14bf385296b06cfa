"""A program for tests. Its arguments are pairs: a type of line, and Python code to run on it.

The code may set `answer`. Otherwise a delivered message is its own answer, and any other line comes
back as the state.
"""

import json
import os
import sys

scripts = dict(zip(sys.argv[1::2], sys.argv[2::2], strict=True))
seen = []
for line in sys.stdin:
    event = json.loads(line)
    seen.append(event)
    answer = event.get("message", {"state": {**event, "pid": os.getpid()}})
    if event["type"] == "hello":
        answer = {"version": 1, "mode": "nodes"}
    exec(scripts.get(event["type"], ""))
    print(json.dumps(answer), flush=True)  # noqa: T201 - the protocol
