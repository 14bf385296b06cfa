"""A step-by-step program. Its argument has the state and the result that follow each step."""

import json
import sys

script = json.loads(sys.argv[1])
state = {}
for line in sys.stdin:
    question = json.loads(line)
    answer = {}
    if question["type"] == "hello":
        answer = {"version": 1, "mode": "steps"}
    elif question["type"] == "begin":
        state = question["state"]
    elif question["type"] == "apply":
        state = question["after"] | script.get("state", {})
        renamed = script.get("sides", {})
        if "side" in state:
            answer = {"result": state["side"]}
            state["side"] = renamed.get(state["side"], state["side"])
    elif question["type"] == "project":
        answer = {"state": state}
    sys.stdout.write(json.dumps(answer) + "\n")
    sys.stdout.flush()
