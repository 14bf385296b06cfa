"""The report as one HTML file: templates, style and scripts are in `page/`, and end up in it."""

from __future__ import annotations

import base64
import functools
import gzip
import html
import re
import textwrap
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

from jinja2 import Environment, FileSystemLoader, StrictUndefined, Template
from markupsafe import Markup

from quorate.checkers.specs.sampling.machines import StateMachine
from quorate.support.files import encodable
from quorate.support.omissions import doubt_lines, limit_lines
from quorate.support.plurals import counted
from quorate.traces.claims.explanation import Explanation
from quorate.traces.differences import FieldDiff

from .changes import promise_sentences, review_headline
from .charts import SvgChart, by_depth, by_size
from .contents import ProtocolReport, ReportContents, states
from .counterexample import FALSE, CounterexampleView, TraceRow
from .doubts import unneeded_lines
from .evidence.words import evidence_lines
from .judged import CiVerdict
from .measures import dependency_rows, method_text
from .pictures.layout import LINE, machine_layout
from .problems import (
    assurance,
    broken_by_code,
    claims_by_verdict,
    consequence,
    problems,
    promise,
    quoted_claim,
)
from .repository import short_name

PAGE = Path(__file__).parent / "page"
STYLES = ("page.css", "stepper.css", "print.css")
REPORT_STYLES = ("page.css", "stepper.css", "report.css", "pictures.css", "print.css")
STEPPER = ("trace.js", "lanes.js", "state.js", "stepper.js")
SCRIPTS = (*STEPPER, "route.js")
LARGE = 4_000_000
"""The bytes above which a page is compressed."""

BREAKABLE = ("always", "step", "refinement")
"""Kinds of property that a state or a step can violate by itself."""

_KINDS = {
    "always": "an invariant",
    "sometimes": "a witness",
    "step": "an action property",
    "sometimes_step": "a witness of a step",
    "always_possible": "stays possible",
    "eventually": "liveness: true sooner or later",
    "always_eventually": "liveness: true again and again",
    "eventually_always": "liveness: true in the end, for ever",
    "temporal": "true of every fair run",
    "postcondition": "true of the whole search",
    "unchecked": "a formula that Quorate cannot check",
    "leads_to": "liveness: true sooner or later, whenever it is awaited",
    "refinement": "a refinement",
    "deadlock": "an invariant",
}
_ENGINES = {
    "explore": "every state visited",
    "induction": "proof by induction, for this instance",
    "prove": "proof by induction",
}
_FAULTS = {
    "crash": "processes crash",
    "restart": "processes restart",
    "drop": "messages are lost",
    "duplicate": "messages are delivered twice",
    "partition": "the network is partitioned",
    "heal": "partitions heal",
    "timeout": "timers expire at any time",
}


def render(contents: ReportContents) -> str:
    """The whole page. The models of a large one are compressed, so that it can be mailed."""
    page = _render(contents, is_packed=False)
    return page if len(page.encode()) <= LARGE else _render(contents, is_packed=True)


def _render(contents: ReportContents, *, is_packed: bool) -> str:
    cases = [case for protocol in contents.protocols for case in protocol.cases]
    page = template("page.html").render(
        contents=contents,
        total=SimpleNamespace(cases=len(cases), states=sum(states(case) or 0 for case in cases)),
        style=inlined(REPORT_STYLES),
        script=inlined(SCRIPTS),
        unpacking=inlined(("unpack.js",)) if is_packed else "",
    )
    return encodable(page)


def template(name: str) -> Template:
    """A template of `page/`. It escapes all that it is given."""
    return _environment().get_template(name)


@functools.cache
def _environment() -> Environment:
    environment = Environment(
        loader=FileSystemLoader(PAGE),
        autoescape=True,
        trim_blocks=True,
        lstrip_blocks=True,
        undefined=StrictUndefined,
    )
    environment.filters.update(packed=_packed)
    environment.globals.update(
        kinds=_KINDS,
        engines=_ENGINES,
        faults=_FAULTS,
        summary=_summary,
        machine_layout=machine_layout,
        machine_name=_machine_name,
        line_height=LINE,
        doubt_lines=doubt_lines,
        figure=_figure,
        count=counted,
        counted=lambda protocol, word: protocol.count(CiVerdict(word)),
        charts=_charts,
        dependency_rows=dependency_rows,
        method_text=method_text,
        fallen=_fallen,
        new_reasons=_new_reasons,
        sort=_sort,
        truth=_truth,
        properties=_properties,
        usual_properties=_usual_properties,
        where=_where,
        event_data=_event_data,
        promise=promise,
        quoted_claim=quoted_claim,
        file=short_name,
        evidence_lines=evidence_lines,
        between_tags=_between_tags,
        prose=_prose,
        breakable=_breakable,
        first_sentence=_first_sentence,
        body=_body,
        broken_by_code=broken_by_code,
        claims_by_verdict=claims_by_verdict,
        consequence=consequence,
        sentence=_sentence,
        command=_command,
        message=_message,
    )
    return environment


def inlined(names: tuple[str, ...]) -> Markup:
    """Concatenate assets unescaped; none of them contains a closing tag."""
    return Markup("\n".join((PAGE / name).read_text(encoding="utf-8") for name in names))


def _summary(contents: ReportContents, protocol: ProtocolReport | None = None) -> SimpleNamespace:
    """The verdict, the problems and the doubts of a whole report, or of one of its designs."""
    changed = promise_sentences(contents.review, with_models=len(contents.protocols) > 1)
    numbered = [(number, *entry) for number, entry in enumerate(changed, start=1)]
    if protocol is not None:
        own = tuple(change for change in contents.promises if change.model == protocol.name)
        contents = replace(contents, protocols=(protocol,), promises=own)
        numbered = [entry for entry in numbered if entry[2].model == protocol.name]
    protocols = contents.protocols
    doubts = [omission for omission in contents.omissions if not omission.accepted]
    return SimpleNamespace(
        is_of_several=len(protocols) > 1,
        changed=numbered,
        change_headline=review_headline(contents.review),
        problems=problems(protocols),
        assurance=assurance(protocols),
        doubts=doubt_lines(doubts, advice=False),
        advice=doubt_lines(doubts),
        limits=limit_lines(contents.omissions),
        accepted=doubt_lines(omission for omission in contents.omissions if omission.accepted),
        unneeded=unneeded_lines(job for protocol in protocols for job in protocol.judged),
    )


def _machine_name(machine: StateMachine) -> str:
    """The variable of a machine, with its keys if they are only some, and its field."""
    variable, key, field = machine.cells[0]
    keys = "…" if machine.has_all_keys else ", ".join(cell.key for cell in machine.cells)
    return variable + (f"[{keys}]" if key else "") + (f".{field}" if field else "")


def _between_tags(text: str) -> Markup:
    """Escape text that is in no attribute. Its quotes can stay, and source code has many."""
    return Markup(html.escape(text, quote=False))


def _prose(text: str) -> Markup:
    """Escape text, and set what it has in backticks as code."""
    pieces = re.split(r"`([^`]+)`", text)
    return Markup("").join(
        _code(piece) if number % 2 else _between_tags(piece) for number, piece in enumerate(pieces)
    )


def _code(text: str) -> Markup:
    if text.startswith(("quorate ", "--")):
        return _command(text)
    return Markup("<code>{}</code>").format(_between_tags(text))


def _command(text: str) -> Markup:
    """A command, whose lines end neither at a hyphen nor between an option and its value."""
    words = re.findall(r"--\S+ [^-\s]\S*|\S+", text)
    spans = (Markup("<span>{}</span>").format(_between_tags(word)) for word in words)
    return Markup('<code class="command">{}</code>').format(Markup(" ").join(spans))


def _message(text: str) -> Markup:
    """An error or a note. The lines after the first keep their columns, for a caret or a table."""
    first, _, rest = text.partition("\n")
    return _prose(first) + (Markup("<pre>{}</pre>").format(_between_tags(rest)) if rest else "")


def _breakable(text: str) -> Markup:
    """Escape a name or a call, and let a line end between its words."""
    return Markup("<wbr>").join(re.split(r"(?<=[_(])|(?<=[a-z])(?=[A-Z])", text))


def _sentence(text: str) -> str:
    """Begin with a capital, unless the first word is a name such as `votedFor` or `next_index`."""
    is_name = re.match(r"[a-z]+[A-Z_\d\[(]", text)
    return text if is_name else text[:1].upper() + text[1:]


def _first_sentence(text: str) -> str:
    return re.split(r"(?<=[a-z)`]{2}\.) (?=[A-Z])", text, maxsplit=1)[0]


def _body(definition: str) -> str:
    """The statements of a function, or the expression that it returns. A formula stays whole."""
    if not re.search(r"^def \w+\(.*:\n", definition, re.MULTILINE):
        return definition
    return textwrap.dedent(definition.partition(":\n")[2]).removeprefix("return ")


def _packed(part: str) -> str:
    """Compress a part of the page, as `unpack.js` reads it."""
    return base64.encodebytes(gzip.compress(encodable(part).encode(), mtime=0)).decode()


def _figure(number: int | None) -> str:
    return "–" if number is None else f"{number:,}"


def _charts(protocol: ProtocolReport) -> tuple[SvgChart | None, SvgChart | None]:
    """States by depth, and by instance; None where there are too few for a chart."""
    correct = [one for one in protocol.clean if not (one.flaws or one.error)]
    with_levels = (one for one in correct if one.judged.result.search.levels)
    deepest = max(with_levels, key=lambda one: states(one) or 0, default=None)
    levels = deepest.judged.result.search.levels if deepest else ()
    sizes = [(one.judged.instance, count) for one in correct if (count := states(one))]
    return (
        by_depth(levels, deepest.judged.instance) if deepest and len(levels) > 1 else None,
        by_size(sizes) if len(sizes) > 1 else None,
    )


def _fallen(shown: CounterexampleView, number: int) -> Iterator[str]:
    """The properties that a state or step violates, where the one before did not."""
    truth = shown.steps[number].truth
    before = shown.steps[number - 1].truth if number else ""
    for index, value in enumerate(truth[: len(shown.properties)]):
        item = shown.properties[index]
        if value == FALSE != before[index : index + 1] and item.kind in BREAKABLE:
            yield item.name


def _new_reasons(shown: CounterexampleView, number: int) -> list[Explanation]:
    """The reasons for the claims that are false in a row, unless the row before has the same."""
    before = shown.steps[number - 1].why if number else ()
    return [one for one in shown.steps[number].why if one not in before]


def _properties(shown: CounterexampleView) -> str:
    """The properties whose truth the rows have, as the stepper reads them."""
    return "|".join(f"{one.name}:{one.kind}" for one in shown.properties)


def _usual_properties(protocol: ProtocolReport) -> str:
    """The properties of the first counterexample, which most others share."""
    return next((_properties(case.shown) for case in protocol.found if case.shown), "")


def _truth(shown: CounterexampleView, number: int) -> Markup:
    """A row attribute with all property values, if they differ from the previous row."""
    truth = shown.steps[number].truth
    if number and truth == shown.steps[number - 1].truth:
        return Markup("")
    return Markup(' data-truth="{}"').format(truth)


def _event_data(step: TraceRow) -> str:
    """The fields from which the stepper draws a step: kind, target, source and sending step."""
    event = step.event
    if event is None:
        return ""
    fields = [event.kind.value, event.target, event.source or "", str(step.sent or "")]
    return "|".join(fields).rstrip("|")


def _where(step: TraceRow) -> str:
    """Describe a step's kind and processes."""
    event = step.event
    if event is None:
        return ""
    place = f"{event.source} → {event.target}" if event.source else f"at {event.target}"
    sent = f", sent in step {step.sent}" if step.sent else ""
    return f"{event.kind.value} {place}{sent}"


def _sort(change: FieldDiff, is_part: bool = False) -> Markup:
    """The class of a change, which the stepper reads: of elements, several keys or a part."""
    several = "g" if re.fullmatch(r"\w+\[\w+( \w+)+\]", change.field) else ""
    names = f"{'s' if change.elements else ''}{'p' if is_part else several}"
    return Markup(f" class={names}" if names else "")
