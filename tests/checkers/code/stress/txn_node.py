"""A Maelstrom node that runs transactions alone. Its argument names a mistake, if any."""

import json
import sys

store = {}
for number, line in enumerate(sys.stdin):
    body = (message := json.loads(line))["body"]
    after = dict(store)
    done = []
    for f, key, value in body.get("txn", ()):
        if f != "r":
            after[key] = value if f == "w" else [*after.get(key, ()), value]
        done.append([f, key, after.get(key) if f == "r" else value])
    reply = {"type": f"{body['type']}_ok", "txn": done}
    # Of ten transactions one aborts, and two end unknown: one of these commits.
    code = {3: 30, 6: 13, 9: 13}.get(number % 10)
    if code:
        reply = {"type": "error", "code": code}
    if number % 10 not in (3, 6) or "keeps_aborted" in sys.argv:
        store = after
    if "forgets" in sys.argv and len(done) > 4:
        reply["txn"] = body["txn"]  # only the last reads are so long
    reply["in_reply_to"] = body["msg_id"]
    sys.stdout.write(json.dumps({"src": "n0", "dest": message["src"], "body": reply}) + "\n")
    sys.stdout.flush()
