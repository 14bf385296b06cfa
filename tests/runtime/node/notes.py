"""A user's core: each node stores the notes that it is told, and passes them on."""

from dataclasses import dataclass

from quorate.runtime.contract import BaseCore, CoreInterface, JsonCodec, Persist, Received, Send


@dataclass(frozen=True)
class Note:
    text: str
    copies: int = 1


class Notes(BaseCore):
    interface = CoreInterface(
        messages=Note, requests=Note, journal=JsonCodec({"note": Note}).journal
    )

    @classmethod
    def _open(cls, setup, records):
        core = cls()
        core.others = [one for one in setup.nodes if one != setup.name]
        core.count = len(records)
        return core, ()

    def _handle(self, event):
        if event == Note("bug"):
            raise ZeroDivisionError
        self.count += 1
        if isinstance(event, Received):
            return [Persist(Note(""))]
        return [Persist(Note("")), *(Send(one, event) for one in self.others * event.copies)]

    def report(self):
        return {"notes": self.count}
