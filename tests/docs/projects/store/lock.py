"""A workload of your own for `quorate stress`, which you name as `lock.py:Locking`.

Each client runs `calls`, and finds the outcome in a call after it has yielded it.
"""

from quorate.checkers.code.stress import ClientCall, Workload


class Locking(Workload):
    model = "lock"  # a model of `quorate histories`
    needs = ("acquire", "release")

    def calls(self, client, random):
        while True:
            yield (call := ClientCall("acquire"))
            if call.outcome == "ok" and call.result:
                yield ClientCall("release")
