"""A Maelstrom node for all workloads. Its argument names a mistake, if any."""

import json
import sys
from itertools import count

MISTAKE = sys.argv[1] if sys.argv[1:] else ""
numbers = count(1)
waiting = {}
messages = set()
counts = {}
others = []
me = ""


def send(to, body):
    sys.stdout.write(json.dumps({"src": me, "dest": to, "body": body}) + "\n")
    sys.stdout.flush()


def gossip():
    for other in others:
        send(other, {"type": "gossip", "messages": [*messages], "counts": counts})


def answer(body):
    """Each read spreads what the node knows, so that it needs no timer."""
    kind = body["type"]
    if kind == "echo":
        return {"echo": body["echo"][: 9 if MISTAKE in ("short", "n3") else None]}
    if kind == "broadcast":
        messages.add(body["message"])
    if kind == "add":
        counts[me] = counts.get(me, 0) + body["delta"]
    if kind == "read" and MISTAKE != "silent":
        gossip()
    if kind == "read":
        return {"value": sum(counts.values())} if counts else {"messages": [*messages]}
    return {}


for line in sys.stdin:
    source = (message := json.loads(line))["src"]
    body = message["body"]
    if body["type"] == "init":
        me = body["node_id"]
        others = [one for one in body["node_ids"] if one != me]
        counts = {me: 0} if "counter" in sys.argv else {}
        if MISTAKE == "n3":
            send("n3", {"type": "gossip", "messages": [], "counts": {}})
        if MISTAKE == "chatty":
            sys.stdout.write("starting\n")
    if source == "lin-kv":
        client, number, kind = waiting.pop(body["in_reply_to"])
        if kind == "write" and MISTAKE.isdigit() and (MISTAKE == "14" or number % 2):
            body = {"type": "error", "code": int(MISTAKE)}  # although it has happened
        send(client, {**body, "in_reply_to": number})
    elif "key" in body:
        waiting[number := next(numbers)] = source, body["msg_id"], body["type"]
        send("lin-kv", {**body, "msg_id": number})
    elif body["type"] == "gossip":
        messages.update(body["messages"])
        counts.update({k: max(n, counts.get(k, 0)) for k, n in body["counts"].items()})
    else:
        send(source, {"type": f"{body['type']}_ok", "in_reply_to": body["msg_id"], **answer(body)})
