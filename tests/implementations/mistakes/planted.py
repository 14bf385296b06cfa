"""Mistakes that people make in code and in adapters, in the example of the documentation."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

PAGE = Path(__file__).parents[3] / "implementations" / "README.md"
EXAMPLE = Path(__file__).with_name("example.md")  # replaces the page's core and adapter
CORE = "mirror_core.py"
ADAPTER = "mirror_adapter.py"


@dataclass(frozen=True)
class Mistake:
    """A named replacement of text in one of the example's files."""

    name: str
    file: str
    right: str
    wrong: str


def files(*mistakes: Mistake) -> dict[str, str]:
    """The files of the example, with mistakes in them."""
    page = PAGE.read_text(encoding="utf-8") + EXAMPLE.read_text(encoding="utf-8")
    found = dict(
        re.findall(r"<!-- file: (mirror\w*\.py) -->\n```python\n(.*?)```", page, re.DOTALL)
    )
    for mistake in mistakes:
        text = found[mistake.file]
        assert mistake.right in text, mistake
        found[mistake.file] = text.replace(mistake.right, mistake.wrong)
    return found


ANSWER = "return (written, Send(event.sender, Stored()))"
ASKS = "        stores = (Send"
COUNTS = "self.safe.add(sender)"
ENDS = 'return () if self.waiting else (CancelTimer("retry"),)'
SETS = 'return (*stores, SetTimer("retry"))'
WRITES = "        written = Append"
RECOVERS = "return self.create(name), ()"
DISK = "bool(site.log.durable())"
SAFE = '"safe": client.core.safe'

AGAIN = "        self.times = getattr(self, 'times', 0) + 1\n"
"""For code that treats the first of several messages differently."""

MISTAKES = {
    "conform": [
        Mistake(
            "all clients share one set",
            CORE,
            "safe: set[str] = field(default_factory=set)",
            "safe: set[str] = field(default_factory=lambda known=set(): known)",
        ),
        Mistake(
            "the answer leaves before the write",
            CORE,
            ANSWER,
            "return (Send(event.sender, Stored()), written)",
        ),
        Mistake("the disk is not waited for", CORE, "forced=not self.hasty", "forced=False"),
        Mistake("nothing is written", CORE, ANSWER, ANSWER.replace("written, ", "")[:-1] + ",)"),
        Mistake("nobody answers", CORE, ANSWER, "return (written,)"),
        Mistake(
            "a second request is refused",
            CORE,
            WRITES,
            f"{AGAIN}        if self.times > 1:\n            raise ValueError('again')\n{WRITES}",
        ),
        Mistake(
            "a second request breaks the server",
            CORE,
            WRITES,
            f"{AGAIN}        if self.times > 1:\n            raise KeyError('again')\n{WRITES}",
        ),
        Mistake(
            "a second request gets no answer",
            CORE,
            WRITES,
            f"{AGAIN}        if self.times > 1:\n            return ()\n{WRITES}",
        ),
        Mistake(
            "every second answer is lost",
            CORE,
            ANSWER,
            f"self.times = getattr(self, 'times', 0) + 1\n        {ANSWER}[: 1 + self.times % 2]",
        ),
        Mistake("who answered first is forgotten", CORE, COUNTS, "self.safe = {sender}"),
        Mistake(
            "nobody is safe before all are",
            CORE,
            COUNTS,
            "self.safe |= {sender} if self.waiting == {sender} else set()",
        ),
        Mistake(
            "all are safe as soon as they are asked",
            CORE,
            "self.data, self.waiting = data, set(servers)",
            "self.data, self.waiting, self.safe = data, set(servers), set(servers)",
        ),
        Mistake(
            "another is taken for the sender",
            CORE,
            COUNTS,
            "self.safe.add(min(self.waiting or {sender}))",
        ),
        Mistake("one answer ends the waiting", CORE, COUNTS, f"{COUNTS}; self.waiting.clear()"),
        Mistake(
            "only one server is asked", CORE, "sorted(self.waiting))", "sorted(self.waiting)[:1])"
        ),
        Mistake(
            "all are asked again",
            CORE,
            "sorted(self.waiting))",
            "sorted(self.waiting | self.safe))",
        ),
        Mistake(
            "the last one is not asked again",
            CORE,
            ASKS,
            "        if isinstance(event, TimedOut) and len(self.waiting) == 1:\n"
            f"            return (SetTimer('retry'),)\n{ASKS}",
        ),
        Mistake(
            "asked twice, all are taken to be safe",
            CORE,
            ASKS,
            f"{AGAIN}        if self.times == 3:\n            self.safe |= self.waiting\n{ASKS}",
        ),
        Mistake("no timer is set", CORE, SETS, "return tuple(stores)"),
        Mistake(
            "the timer is not set again",
            CORE,
            SETS,
            "return (*stores, *[SetTimer('retry')][isinstance(event, TimedOut) :])",
        ),
        Mistake("the first answer stops the timer", CORE, ENDS, 'return (CancelTimer("retry"),)'),
        Mistake(
            "an answer asks the next",
            CORE,
            ENDS,
            "asked = tuple(Send(s, Store(self.data)) for s in self.waiting)\n"
            "                return asked or (CancelTimer('retry'),)",
        ),
        Mistake(
            "after a restart, the disk is not waited for",
            ADAPTER,
            RECOVERS,
            "return core.Server(True), ()",
        ),
        Mistake("another program is restarted", ADAPTER, RECOVERS, "return core.Client(), ()"),
        Mistake(
            "a restart is an answer",
            ADAPTER,
            RECOVERS,
            "return self.create(name), (core.Send('client', core.Stored()),)",
        ),
        Mistake(
            "who restarts is taken to be safe",
            ADAPTER,
            RECOVERS,
            f"self.sites['client'].core.safe.add(name)\n        {RECOVERS}",
        ),
        Mistake(
            "all servers have the flaw",
            ADAPTER,
            'core.Server("hasty" in self.flaws)',
            "core.Server(1)",
        ),
        Mistake("the adapter shows every disk as written", ADAPTER, DISK, "True"),
        Mistake("the adapter shows nobody as safe", ADAPTER, SAFE, '"safe": set()'),
        Mistake(
            "the adapter shows what was at first",
            ADAPTER,
            SAFE,
            '"safe": vars(self).setdefault("first", set(client.core.safe))',
        ),
        Mistake(
            "the adapter shows nothing",
            ADAPTER,
            '        client = self.sites["client"]\n',
            "        return {}\n",
        ),
        Mistake(
            "whoever is down answers",
            ADAPTER,
            "    def create",
            "    def crash(self, name):\n        super().crash(name)\n"
            "        self.sites[name].up = name == 'server2'\n\n    def create",
        ),
        Mistake("a step is mistyped", ADAPTER, '"write":', '"wrote":'),
        Mistake(
            "the adapter is a generator",
            ADAPTER,
            "    def create",
            "    def apply(self, *step):\n        yield super().apply(*step)\n\n    def create",
        ),
        Mistake(
            "the adapter cannot be closed",
            ADAPTER,
            "    def create",
            "    def close(self):\n        raise OSError('busy')\n\n    def create",
        ),
    ],
    "told": [
        Mistake(
            "the adapter hides the disks",
            ADAPTER,
            f'            "on_disk": self.each(lambda site: {DISK}),\n',
            "",
        ),
        Mistake(
            "the adapter hides one disk",
            ADAPTER,
            DISK,
            f"{DISK} if site.name != 'server1' else __import__('quorate.traces').traces.IGNORE",
        ),
    ],
    "beyond": [
        Mistake("the client begins again", CORE, "if self.data:", "if not data:"),
        Mistake(
            "the client forgets what it began",
            CORE,
            ASKS,
            f"        if isinstance(event, TimedOut):\n            self.data = b''\n{ASKS}",
        ),
    ],
    "runs": [
        Mistake(
            "two answers are enough",
            CORE,
            COUNTS,
            f"{COUNTS}\n                if len(self.safe) == 2:\n"
            "                    self.safe |= self.waiting",
        ),
        Mistake(
            "the third answer counts for all",
            CORE,
            COUNTS,
            f"{COUNTS}\n                self.times = getattr(self, 'times', 0) + 1\n"
            "                if self.times == 3:\n                    self.safe |= self.waiting",
        ),
    ],
    "nothing": [
        Mistake("the timer is never stopped", CORE, ENDS, "return ()"),
    ],
}
"""By what finds them: `conform`; what it says of the adapter; `--beyond`; random runs with three
servers; or none of these. The page for authors of adapters says why."""

HARMLESS = {
    "every second answer is lost",
    "only one server is asked",
    "all are asked again",
    "an answer asks the next",
    "the client begins again",
    "the client forgets what it began",
    "the timer is never stopped",
}
"""Mistakes in the core that break neither the invariant nor progress: no simulation finds them."""
