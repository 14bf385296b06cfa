"""Lists the steps, claims, fairness, bounds and instances in which two outlines differ."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping

from ....reports.contents import ReportChange
from ...catalog.settings import assignments
from .definitions import DefinitionKind, Definitions, readable
from .outline import DesignOutline, fairness_text

_HELPERS = (DefinitionKind.FUNCTION, DefinitionKind.VALUE)
_LINKS = {"Claim": "claims", "Fairness": "assumptions", "Assumption": "assumptions"}


class OutlineComparison:
    """Two revisions of a design."""

    def __init__(self, old: DesignOutline, new: DesignOutline) -> None:
        self.old = old
        self.new = new

    def is_same(self, before: str, now: str) -> bool:
        """True if a symbol of the old outline means the same as one of the new."""
        old = self.old.definitions
        new = self.new.definitions
        return old.digest(before) == new.digest(now) and not old.implicit_changes(before, new)

    def changed_helpers(self, before: str, now: str) -> dict[str, tuple[str, str]]:
        """The old and the new text of the helpers and constants through which a symbol differs."""
        old = _helpers(self.old.definitions, before)
        new = _helpers(self.new.definitions, now)
        found = {}
        for name in sorted(old.keys() & new.keys()):
            earlier = self.old.definitions[old[name]]
            later = self.new.definitions[new[name]]
            if readable(earlier.form) != readable(later.form):
                found[name] = earlier.text, later.text
        return found

    def changes(self) -> list[ReportChange]:
        """All differences, each once."""
        old = self.old
        new = self.new
        claims = (
            {name: claim.symbol for name, claim in side.claims.items()} for side in (old, new)
        )
        found = [
            *self._of_code("Claim", *claims),
            *self._of_code("Step", old.steps, new.steps),
            *self._of_code("Bound", old.constraints, new.constraints),
            *self._of_code("Assumption", old.assumptions, new.assumptions),
            *self._of_code("Declaration", old.declarations, new.declarations),
            *self.changed_bounds(),
        ]
        before = dict(_facts(old))
        now = dict(_facts(new))
        differing = (key for key in now | before if before.get(key) != now.get(key))
        found += [self._change(*key, before.get(key), now.get(key)) for key in differing]
        for name, claim in old.claims.items():
            if name in new.claims and (sentence := new.claims[name].sentence) != claim.sentence:
                found.append(self._change("Claim", f"words of {name}", claim.sentence, sentence))
        return list(dict.fromkeys(found))

    def _change(
        self,
        topic: str,
        subject: str,
        before: str | None,
        now: str | None,
        through: Iterable[str] = (),
    ) -> ReportChange:
        model = self.new.manifest.name
        link = f"{model}/{_LINKS[topic]}" if topic in _LINKS and now is not None else ""
        return ReportChange(model, topic, subject, before, now, link, tuple(through))

    def _of_code(
        self, topic: str, old: Mapping[str, str], new: Mapping[str, str]
    ) -> Iterator[ReportChange]:
        user = "an assumption" if topic == "Assumption" else f"a {topic.lower()}"
        for name in {**new, **old}:
            before = self.old.definitions[old[name]].text if name in old else None
            now = self.new.definitions[new[name]].text if name in new else None
            if topic == "Declaration" and not (before or now):  # A step declares it.
                continue
            if before is None or now is None:
                yield self._change(topic, name, before, now)
            elif not self.is_same(old[name], new[name]):
                helpers = self.changed_helpers(old[name], new[name])
                yield self._change(topic, name, before, now, helpers)
                for helper, texts in helpers.items():
                    yield self._change(topic, f"{helper}, which {user} uses", *texts)

    def changed_bounds(self) -> Iterator[ReportChange]:
        """The calls of `within` that differ, in the steps that both revisions have."""
        for name in self.new.steps:
            if name not in self.old.steps:
                continue
            old = _bounds(self.old, name)
            new = _bounds(self.new, name)
            gone = [old[digest] for digest in old if digest not in new]
            added = [new[digest] for digest in new if digest not in old]
            if gone or added:
                yield self._change(
                    "Bound", f"in {name}", "; ".join(gone) or None, "; ".join(added) or None
                )

    def lost_assertions(self) -> list[str]:
        """The assertions of the old steps that no new step has."""
        new = _assertions(self.new)
        return [text for digest, text in _assertions(self.old).items() if digest not in new]


def _helpers(table: Definitions, root: str) -> dict[str, str]:
    """The symbols of the named functions and constants that a definition uses."""
    found: dict[str, str] = {}
    uses = Counter[str]()
    for symbol in table.used_by([root], indirectly=True):
        helper = table[symbol]
        if helper.kind in _HELPERS and not table[root].text.startswith(helper.text):
            uses[helper.name] += 1
            number = uses[helper.name]
            found[helper.name if number == 1 else f"{helper.name} ({number})"] = symbol
    return found


def _bounds(outline: DesignOutline, step: str) -> dict[str, str]:
    table = outline.definitions
    used = table.used_by([outline.steps[step]])
    return _by_digest(table, (bound for symbol in used for bound in table[symbol].bounds))


def _assertions(outline: DesignOutline) -> dict[str, str]:
    table = outline.definitions
    used = table.used_by(outline.steps.values())
    return _by_digest(table, (test for symbol in used for test in table[symbol].assertions))


def _by_digest(table: Definitions, conditions: Iterable[str]) -> dict[str, str]:
    """The text of each condition, with the numbers that it names."""
    found = {}
    for symbol in conditions:
        used = (table[other] for other in table.used_by([symbol]))
        numbers = [f"{value.name} = {value.text}" for value in used if value.text.isdigit()]
        values = f" with {', '.join(numbers)}" if numbers else ""
        found[table.digest(symbol)] = table[symbol].text + values
    return found


def _facts(outline: DesignOutline) -> Iterator[tuple[tuple[str, str], str]]:
    """Yield the topic and subject, and the text, of everything that is compared as text."""
    manifest = outline.manifest
    yield ("Model", manifest.name), manifest.title or manifest.name
    for name, declared in outline.fairness.items():
        yield ("Fairness", name), fairness_text(declared)
    if manifest.inductive:
        yield ("Claim", "proved by induction"), ", ".join(sorted(manifest.inductive))
    for name, instance in outline.instances.items():
        entry = instance.entry
        expected = f"expected to break {entry.violates}" if entry.violates else "expected to hold"
        yield ("Instance", name), expected if entry.fast else f"{expected}, only with --slow"
        given = sorted(assignments(instance.parameters))
        given += sorted(f"+{flaw}" for flaw in entry.flaws)
        yield ("Assumption", f"parameters of {name}"), " ".join(given) or "none"
        yield ("Claim", f"checked in {name}"), ", ".join(sorted(instance.claims)) or "none"
    for code in manifest.implementations:
        words = [code.expected, code.instance, *sorted(assignments(code.parameters))]
        words += [f"has the mistake of {name}" for name in sorted(code.mistakes)]
        if not code.fast:
            words.append("only with --slow")
        yield ("Code", f"expected of {code.name}"), ", ".join(filter(None, words))
