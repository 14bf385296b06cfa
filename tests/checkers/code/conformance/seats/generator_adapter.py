"""A threaded service whose steps take their answers from one generator."""

from contextlib import suppress

from quorate.harness import Control


def book(answers):
    answer = None
    while answer is None:
        with suppress(ValueError):  # Another thread is in the generator.
            answer = str(next(answers))
    with suppress(KeyError):
        raise KeyError  # It needs the thread's stack of exceptions to be intact.
    return answer


class Session:
    def __init__(self):
        self.free = [1, 2]
        self.answers = self.each_answer()

    def each_answer(self):
        while True:
            yield "booked" if self.free and self.free.pop() else "sold out"

    def apply(self, label, before, after):
        return book(self.answers)

    def project(self):
        return {"free": len(self.free)}

    def close(self):
        pass


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    threaded = True

    def start(self, parameters, flaws):
        return Session()
