"""Lists the steps, claims, fairness, bounds and instances in which two outlines differ."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cache, partial

from quorate.reports.contents import ReportChange

from ...catalog.settings import assignments
from .definitions import DefinitionKind, Definitions, readable
from .outline import DesignOutline, fairness_text
from .step_checks import CheckChange, CheckKind, StepCheck, StepFunction, unmatched

_HELPERS = (DefinitionKind.FUNCTION, DefinitionKind.VALUE)
_LINKS = {"Claim": "claims", "Fairness": "assumptions", "Assumption": "assumptions"}


class OutlineComparison:
    """Two revisions of a design."""

    def __init__(self, old: DesignOutline, new: DesignOutline) -> None:
        self.old = old
        self.new = new
        self._old_functions = cache(partial(StepFunction, old.definitions))
        self._new_functions = cache(partial(StepFunction, new.definitions))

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
        common = old.instances.keys() & new.instances.keys()
        before = dict(_facts(old, common))
        now = dict(_facts(new, common))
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
        """The calls of `within` that differ, except in steps that are simply new or gone."""
        for change in self.changed_checks(CheckKind.BOUND):
            before, now = (
                "; ".join(check.text for check in checks) or None
                for checks in (change.gone, change.added)
            )
            yield self._change("Bound", f"in {change.step}", before, now)

    def changed_checks(self, kind: CheckKind) -> Iterator[CheckChange]:
        """Yield the differences of each step. Those that may have been renamed count as one."""
        gone = [name for name in self.old.steps if name not in self.new.steps]
        added = [name for name in self.new.steps if name not in self.old.steps]
        groups = [([name], [name]) for name in self.new.steps if name in self.old.steps]
        if gone and (added or kind is CheckKind.ASSERTION):
            groups.append((gone, added))
        for before, now in groups:
            functions = self._functions(self.new, now)
            old, new = (
                [check for function in side for check in function.checks if check.kind is kind]
                for side in (self._functions(self.old, before), functions)
            )
            change = CheckChange(
                ", ".join(now), unmatched(old, new), unmatched(new, old), functions
            )
            if change.gone or change.added:
                yield change

    def assertions(self) -> list[StepCheck]:
        """The assertions of today's steps."""
        functions = self._functions(self.new, self.new.steps)
        checks = (check for function in functions for check in function.checks)
        return [check for check in checks if check.kind is CheckKind.ASSERTION]

    def lost_assertions(self) -> Iterator[CheckChange]:
        """Yield each assertion that a step has lost, unless it has left with the code it guards."""
        present = self.assertions()
        for change in self.changed_checks(CheckKind.ASSERTION):
            used = {function.name for function in change.functions}
            for check in change.gone:
                owner = check.function
                is_dropped = owner.name not in used and owner.has_effects(owner.node)
                if not (is_dropped and any(map(check.is_same, present))):
                    yield replace(change, gone=[check], added=[])

    def _functions(self, outline: DesignOutline, steps: Iterable[str]) -> list[StepFunction]:
        table = outline.definitions
        known = self._old_functions if outline is self.old else self._new_functions
        used = table.used_by(outline.steps[name] for name in steps)
        return [known(symbol) for symbol in used if table[symbol].kind is DefinitionKind.FUNCTION]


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


def _facts(outline: DesignOutline, common: set[str]) -> Iterator[tuple[tuple[str, str], str]]:
    """Yield the topic and subject, and the text, of everything that is compared as text.

    An instance that is new or gone is one change, so only the `common` ones have details.
    """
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
        if name not in common:
            continue
        given = sorted(assignments(instance.parameters))
        given += sorted(f"+{flaw}" for flaw in entry.flaws)
        yield ("Assumption", f"parameters of {name}"), " ".join(given) or "none"
        yield ("Claim", f"checked in {name}"), ", ".join(sorted(instance.claims)) or "none"
    for code in manifest.implementations:
        words = [code.expected, code.instance, *sorted(assignments(code.parameters))]
        words += sorted(code.other_instances)
        words += [f"has the mistake of {name}" for name in sorted(code.mistakes)]
        if code.beyond:
            words.append("refuses every forbidden step")
        if not code.fast:
            words.append("only with --slow")
        yield ("Code", f"expected of {code.name}"), ", ".join(filter(None, words))
    accepted: dict[str, list[str]] = {}
    for doubt in manifest.accepted_doubts:
        scope = doubt.implementation or ", ".join(doubt.instances) or manifest.name
        subjects = ", ".join(sorted(doubt.subjects)) or "any"
        accepted.setdefault(f"accepted doubt {doubt.kind} in {scope}", []).append(subjects)
    for subject, texts in accepted.items():
        yield ("Assumption", subject), "; ".join(sorted(texts))
