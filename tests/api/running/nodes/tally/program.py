"""Servers for tally.py behind a pipe. The file `step` says how much a request adds."""

import json
import sys
from pathlib import Path

step = int(Path("step").read_text())
counts = {}
for event in map(json.loads, sys.stdin):
    answer = {}
    if event["type"] == "hello":
        answer = {"version": 1, "mode": "nodes"}
    elif event["type"] == "reset":
        counts = dict.fromkeys(event["nodes"], 0)
    elif event["type"] != "crash":
        counts[event["node"]] += step if event["type"] == "request" else 0
        answer = {"state": {"count": counts[event["node"]]}}
    sys.stdout.write(json.dumps(answer) + "\n")
    sys.stdout.flush()
