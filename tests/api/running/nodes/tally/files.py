"""One counter for tally.py behind a pipe, with a file for each count. It may ignore errors."""

import json
import os
import sys


def sync(folder):
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


for event in map(json.loads, sys.stdin):
    answer = {}
    if event["type"] == "hello":
        options = {"answers": "counter", "failing_writes": True}
        answer = {"version": 1, "mode": "nodes", "options": options}
    elif event["type"] == "start":
        folder = event["folder"]
        count = max(map(int, os.listdir(folder)), default=0)
        sync(folder)
        answer = {"state": {"count": count}}
    elif event["type"] == "request":
        try:
            if event["action"] != "read":
                count += 1
                os.mkdir(f"{folder}/{count}")
                sync(folder)
        except OSError as error:
            answer = {} if sys.argv[1] == "ignore" else {"panic": str(error)}
        answers = [{"id": event["id"], "value": count}]
        answer = answer or {"state": {"count": count}, "answers": answers}
    sys.stdout.write(json.dumps(answer) + "\n")
    sys.stdout.flush()
