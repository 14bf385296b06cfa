"""Puts the failures of free nodes into words, and saves them."""

from __future__ import annotations

import platform
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from glob import escape
from pathlib import Path

from quorate.checkers.code.nodes.repeating import states_of
from quorate.checkers.code.nodes.results import FailureKind, NodeFailure
from quorate.checkers.code.nodes.tester import NodeTester
from quorate.harness.nodes.events import EventKind
from quorate.harness.nodes.last_lines import last_lines
from quorate.reports.summaries import NodeFailureSummary
from quorate.support.errors import UsageError, abridged
from quorate.support.escaping import plain
from quorate.support.files import from_here
from quorate.support.version import VERSION
from quorate.traces.itf.document import ItfDocument, document_of, read_document
from quorate.traces.itf.files import render_json, write_atomically
from quorate.traces.itf.keeping import SUFFIX, free_path
from quorate.traces.partial_states import Named
from quorate.traces.trace import NODES_ENGINE, TraceMeta, stored

from ...catalog.named_code import replay_command
from ...catalog.objects import IN_MEMORY
from ...folders import require_writable
from ..instances import CORRECT
from ..saving import joined_name
from .clusters import ClusterPlan
from .drawing import drawn, values_read
from .files import SavedFailure, decode_failure, encode_failure

_LONGEST = 200  # characters of a panic's first line
_MOST_FUNCTIONS = 6


def summarised(
    failure: NodeFailure,
    plan: ClusterPlan,
    tester: NodeTester,
    *,
    command: str,
    folder: Path | None,
    replayed: str,
) -> tuple[NodeFailureSummary, str]:
    """Describe a failure, and save it if there is a folder. The text says why that has failed.

    The file is also named after a `replayed` trace, since many traces can break the same claim.
    """
    headline = plain(_headline(failure, tester))
    meta = TraceMeta(
        model=plan.named.name,
        parameters=stored(tester.instance.parameters),
        flaws=plan.flaws,
        engine=NODES_ENGINE,
        versions={"quorate": VERSION, "python": platform.python_version()},
        command=command,
        note=headline,
    )
    read: list[Named] = []
    culprit = None
    if failure.kind is FailureKind.CLAIM:
        read = tester.monitor.read_by(failure.name, list(states_of(tester, failure.history)))
        meta = replace(meta, property=failure.name, property_kind="step" if read[1:] else "always")
        if culprit := tester.monitor.semantics.culprit(failure.name, read):
            read = [{x: state[x] for x in state if x in culprit.variables} for state in read]
    saved = SavedFailure(failure.name, failure.schedule, failure.repeats, tester.options.cuts_power)
    encoded = encode_failure(drawn(failure, read, meta), saved)
    summary = NodeFailureSummary(
        kind=failure.kind,
        name=failure.name,
        headline=headline,
        details=tuple(_details(failure, plan, tester, culprit.text if culprit else "")),
        why=values_read(failure.name, read) if any(read) else None,
        found_in_run=failure.found_in_run,
        steered_by=failure.steered_by,
        repeats=failure.repeats,
        document=document_of(encoded, "(not saved)"),
    )
    if folder is None:
        return summary, ""
    text = render_json(encoded)
    path = free_path(_path(plan, folder, replayed, failure.name), text, _never_repeated)
    try:
        require_writable(folder, f"--trace-dir {folder}", create=True)
        write_atomically(path, text)
    except UsageError as error:
        return summary, str(error)
    if IN_MEMORY in plan.against + plan.named.name:  # No command can name it.
        return replace(summary, path=path), ""
    again = replay_command(path, plan.named.name, plan.against.removesuffix(CORRECT))
    return replace(summary, path=path, replay=again), ""


def _never_repeated(document: ItfDocument) -> bool:
    """True for a saved failure that tests nothing. Any other stays, to show that a repair lasts."""
    with suppress(UsageError):
        return document.is_of_nodes and not decode_failure(document).repeats
    return False


def _path(plan: ClusterPlan, folder: Path, replayed: str, name: str) -> Path:
    model = plan.named.manifest.name if plan.named.manifest else plan.named.spec_name
    code = " ".join(Path(word).name for word in plan.against.removesuffix(CORRECT).split())
    return folder / joined_name(filter(None, [model, code, replayed, *plan.flaws, name]))


def saved_failures(plan: ClusterPlan, tester: NodeTester, folder: Path) -> Iterator[SavedFailure]:
    """Yield the failures that campaigns have saved for this code, in a cluster like this one."""
    start = _path(plan, folder, "", "").name.removesuffix(SUFFIX)
    for path in sorted(folder.glob(f"{escape(start)}.*{SUFFIX}")):
        with suppress(UsageError):  # A damaged file gets a successor if the failure comes again.
            document = read_document(path)
            about = document.required_header()
            is_alike = about.parameters == stored(tester.instance.parameters)
            if document.is_of_nodes and is_alike and about.flaws == plan.flaws:
                yield decode_failure(document)


def _is_stricter(failure: NodeFailure, tester: NodeTester) -> bool:
    return failure.name in tester.monitor.coverage().stricter


def _headline(failure: NodeFailure, tester: NodeTester) -> str:
    match failure.kind:
        case FailureKind.CLAIM if _is_stricter(failure, tester):
            return f"{failure.name} is broken in the code's own state (stricter than safety)"
        case FailureKind.CLAIM:
            return f"{failure.name} is broken in the code's own state"
        case FailureKind.PANIC:
            error = abridged(failure.text.partition("\n")[0], _LONGEST)
            return f"{failure.history[-1].event.node} has panicked: {error}"
        case FailureKind.ANSWERS:
            return "the clients' answers are not linearizable"
        case FailureKind.PROGRESS if failure.schedule.severed:
            return "a connected majority makes no progress while a partition lasts"
        case FailureKind.PROGRESS:
            return "the cluster makes no progress after the faults have ended"


def _details(
    failure: NodeFailure, plan: ClusterPlan, tester: NodeTester, culprit: str
) -> Iterator[str]:
    claims = tester.monitor.semantics.claims
    if failure.kind is FailureKind.CLAIM and (text := claims[failure.name].text):
        yield text
    if culprit:
        yield culprit
    if _is_stricter(failure, tester):
        yield "if your design is safe without this claim, list it in the nodes' option `skip`"
    lines = failure.text.splitlines()
    yield from lines[1:] if failure.kind is FailureKind.PANIC else lines
    if failure.kind is FailureKind.ANSWERS and not tester.options.is_timed:
        yield "the nodes' clocks can drift apart: if reads rely on them, set the option `leases`"
    has_crash = any(step.cut or step.kind is EventKind.CRASH for step in failure.schedule.steps)
    if has_crash and tester.system.has_files and tester.options.cuts_power:
        yield "a crash loses unsynced writes, unless the nodes' option `power_loss` is false"
    if links := ", ".join(f"{sender} to {to}" for sender, to in failure.schedule.severed):
        yield f"these links stay cut, since the option `lasting_partitions` is set: {links}"
    if any(recorded.event.failing_write for recorded in failure.history):
        yield "a write or a sync fails, since the option `failing_writes` is set"
    if plan.resizing:
        yield plan.resizing
    if plan.flaws:
        yield f"the code was told to switch on: {', '.join(plan.flaws)}"
    if failure.steered_by:
        yield f"found in run {failure.found_in_run:,}, guided by {failure.steered_by}"
    if places := _last_places(failure, tester):
        yield f"the last step ran {', '.join(places)}"


def _last_places(failure: NodeFailure, tester: NodeTester) -> list[str]:
    """The functions of the step that has broken a claim, each with its first and last line."""
    # A claim that has a text was overdue, which no single step is to blame for.
    is_of_a_step = failure.kind is FailureKind.CLAIM and not failure.text
    if not (is_of_a_step and failure.repeats):
        return []
    ran = last_lines(tester.system, tester.setup(failure.schedule.seed), failure.history)
    places = []
    for code, lines in ran.items():
        span = f"{min(lines)}-{max(lines)}" if len(lines) > 1 else f"{min(lines)}"
        places.append(f"{from_here(code.co_filename)}:{span} ({code.co_name})")
    if rest := places[_MOST_FUNCTIONS:]:
        places[_MOST_FUNCTIONS:] = [f"and {len(rest)} more"]
    return places
