"""What a native test's library does, for programs in Python: own pipes, and steps in threads."""

import json
import os
import threading
import traceback

_sending = threading.Lock()


class Refusal(Exception):
    """The code does not take a step."""


def serve(start, seconds=None, **options):
    """`start` takes a run's folder and constants, and returns the glue."""
    home = os.environ["QUORATE_CHANNEL"]
    with open(f"{home}/questions") as questions, open(f"{home}/answers", "w") as answers:
        player = _Player(start, answers, {"seconds": seconds, "options": options})
        for line in map(json.loads, questions):
            for step in line.get("steps", [line]):
                if "id" in step:
                    threading.Thread(target=player.answer, args=[step]).start()
                else:
                    player.answer(step)


class _Player:
    def __init__(self, start, answers, greeting):
        self.start = start
        self.answers = answers
        self.greeting = greeting
        self.glue = None

    def send(self, answer):
        with _sending:
            self.answers.write(json.dumps(answer, default=sorted) + "\n")
            self.answers.flush()

    def answer(self, line):
        try:
            answer = self._handle(line)
        except Refusal as refusal:
            answer = {"refuse": str(refusal)}
        except Exception as error:  # noqa: BLE001 - any error of the code is its panic
            answer = {"panic": f"{error!r}\n{traceback.format_exc()}"}
        self.send(answer | {"id": line["id"]} if "id" in line else answer)

    def _handle(self, line):
        match line["type"]:
            case "hello":
                return {"version": 1, "mode": "steps", **self.greeting}
            case "start":
                self.glue = self.start(line["folder"], line.get("constants"))
            case "apply":
                return {"result": self.glue.apply(line["action"], *line["arguments"].values())}
            case "advance":
                self.glue.advance(line["seconds"])
                return {"state": self.glue.project()} if line.get("project") else {}
            case "project":
                return {"state": self.glue.project()}
        return {}
