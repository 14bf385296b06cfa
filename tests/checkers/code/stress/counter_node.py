"""A Maelstrom node that counts in a service. Its arguments are the service, and `sync` or not."""

import json
import sys
from collections import deque
from itertools import count

SERVICE = sys.argv[1]
SYNCS = "sync" in sys.argv
numbers = count(1)
waiting = deque()
added = 0


def send(to, body):
    sys.stdout.write(json.dumps({"src": me, "dest": to, "body": body}) + "\n")
    sys.stdout.flush()


def ask(**request):
    send(SERVICE, {**request, "msg_id": next(numbers)})
    while (reply := json.loads(sys.stdin.readline()))["src"] != SERVICE:
        waiting.append(reply)
    return reply["body"]


while True:
    message = waiting.popleft() if waiting else json.loads(sys.stdin.readline())
    body = message["body"]
    reply = {"type": f"{body['type']}_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "init":
        me = body["node_id"]
        nodes = body["node_ids"]
    elif body["type"] == "add":
        ask(type="write", key=me, value=(added := added + body["delta"]))
    else:
        if SYNCS:
            ask(type="write", key="sync", value=[me, next(numbers)])
        reply["value"] = sum(ask(type="read", key=one).get("value", 0) for one in nodes)
    send(message["src"], reply)
