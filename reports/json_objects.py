"""The JSON objects of checks, conformance tests and replays. Scripts rely on their keys."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, fields, is_dataclass
from enum import Enum
from typing import Any

from quorate.harness.evidence.summary import Evidence
from quorate.support.omissions import omission_keys, sentences

from .summaries import (
    CheckSummary,
    ConformanceSummary,
    NodeFailureSummary,
    NodeSummary,
    ReplayPair,
    ReplaySummary,
    RunInputs,
)

Json = dict[str, Any]

_OF_CHECK = (
    "engine",
    "verdict",
    "covered",
    "distinct_states",
    "generated_states",
    "depth",
    "seconds",
    "total_seconds",
    "peak_memory_bytes",
    "properties",
    "assumptions",
    "assumed",
    "unreduced",
    "would_help",
)


def as_json(value: Any) -> Any:
    """Convert dataclasses, enumerations, mappings and tuples to JSON data."""
    if is_dataclass(value):
        return _without(value)
    if isinstance(value, Mapping):
        return {key: as_json(item) for key, item in value.items()}
    if isinstance(value, tuple | list):
        return [as_json(item) for item in value]
    return value.value if isinstance(value, Enum) else value


def _attributes(value: object, *names: str) -> Json:
    return {name: as_json(getattr(value, name)) for name in names}


def _without(value: Any, *names: str) -> Json:
    return _attributes(value, *(field.name for field in fields(value) if field.name not in names))


def _inputs(inputs: RunInputs) -> Json:
    return _attributes(inputs, "model", "instance", "parameters", "flaws", "command")


def check_json(check: CheckSummary) -> Json:
    """The object of `quorate check`.

    Most keys are named after fields of `CheckResult` and its parts, which `checkers/result.py`
    explains. Entries of `violations` have the fields of a `ViolationSummary`, and `explanation`
    those of a `SearchExplanation`. These keys have names of their own:

    - `assumed`: the assumptions of each liveness property, in words.
    - `unreduced`, `unskipped`: why symmetry or partial order reduction was not used.
    - `left_out`: for each `within`, the number of steps that it has cut off.
    - `proposed_bounds`: the bounds that a complete search has seen unbounded variables keep.
    - `not_compiled`, `compiler_obstacles`: why the spec was not compiled, and the places to
      rewrite.
    - `resumable`: the folder of the search's checkpoint.
    - `unproved`: the steps that break an induction, in the form of violations.
    - `unrefuted`: the undecided claims to which a complete search has found no counterexample, as
      when a constraint cuts off a run that is still waiting.
    - `unconfirmed`: the counterexamples that are not known to be runs of the spec. Their claims are
      undecided.
    """
    result = check.result
    opinion = check.result.compilation.second_opinion
    counted = result.distinct_states is not None and result.seconds > 0
    return {
        **_inputs(check.inputs),
        **_attributes(result, *_OF_CHECK),
        **_attributes(result.claims, "fair_runs", "witnesses"),
        "unrefuted": as_json(result.claims.passed_by_tlc),
        **_attributes(result.search, "levels", "coverage", "skipped_steps", "reduction"),
        "explanation": as_json(result.search.explanation),
        "unskipped": as_json(result.search.partial_order_obstacle),
        **_attributes(result.bounds, "growing", "growth_limits"),
        "left_out": as_json(result.bounds.cut_steps),
        "proposed_bounds": as_json(result.bounds.proposed),
        **_attributes(result.proof, "other_sizes", "obligations", "queries"),
        **_attributes(result.random_runs, "events", "reach"),
        "not_compiled": as_json(result.compilation.refusal),
        "compiler_obstacles": as_json(result.compilation.obstacles),
        **_attributes(
            result.resources, "engine_bytes", "disk_bytes", "exchanged_bytes", "state_bits"
        ),
        **_attributes(check, "violations", "unproved"),
        "unconfirmed": [
            _attributes(it, "property", "kind", "message")
            for it in result.claims.possible_violations
        ],
        "reason": result.reason or None,
        "coroutines": as_json(result.compilation.coroutines),
        "second_opinion": opinion
        and {**_without(opinion, "interpreter"), "lines": opinion.lines()},
        "workers": max(check.inputs.workers, result.resources.workers),
        "states_per_second": (result.distinct_states or 0) / result.seconds if counted else None,
        "resumable": result.search.checkpoint or None,
        "not_checked": list(sentences(check.omissions)),
        **omission_keys(check.omissions),
    }


def conformance_json(test: ConformanceSummary) -> Json:
    """The object of `quorate conform`.

    - `tried`, `stages`, `seconds`: the campaign's work in words, the stages that ran, and its time.
    - `stage`, `instance`, `parameters`: where the code diverged. If it did not, `stage` is null,
      and the instance is the one that was named, or else the largest.
    - `instances`, `larger`, `crashes_within_steps`, `crash_points`, `cancellations`,
      `lost_answers`, `overlaps`: the work that each stage did.
    - `guards`: the guards that claims need, and those that are assumed. Each has the `claim` that
      needs it, the number of the code's `refusals`, and a `GuardVerdict`.
    - `progress`: for each liveness property, the fair actions that the code was seen to take by
      itself. A claim without any was not tested.
    - `pending`: the tasks that had not finished, and that the passing of time has not explained.
    - `refused_halfway`: the forbidden steps that the code refused only partway through.
    - `switched_off`: the `setting`, `effect` and `because` of each choice of stages, and each
      declaration of the adapter, that has narrowed the test.
    - `never_ran`: the functions of the code that never ran.

    `conformance_document` of `api/running/campaign_verdict.py` adds the cause of a divergence.
    """
    result = test.result
    transitions = result.transitions
    overlaps = test.result.overlaps
    return {
        **_inputs(test.inputs),
        **_attributes(test, "against", "verdict", "about_the_spec", "divergences", "seconds"),
        "groups": [_without(group, "happened") for group in test.groups],
        **_attributes(result, "control", "reasons", "not_checked", "never_shown"),
        **_attributes(result, "stages", "larger", "tried"),
        **_attributes(transitions, "cover", "states", "edges", "wanted", "covered"),
        **_attributes(transitions, "steps", "sessions", "graph_seconds", "instances"),
        **_attributes(result.forbidden, "attempts", "bounded", "excused", "refused"),
        **_attributes(result.faults, "cancellations", "lost_answers"),
        "not_driven": list(transitions.bounds),
        "compared": dict(result.comparison.variables),
        "pending": list(result.comparison.pending),
        "progress": {claim: list(actions) for claim, actions in result.progress.items()},
        "stage": as_json(result.failed_stage),
        "never_ran": [
            {"function": x.text, "file": x.file, "line": x.line} for x in result.never_ran
        ],
        "evidence": evidence_json(result.evidence),
        "switched_off": as_json(result.switched_off),
        "edges_driven": transitions.driven,
        "actions": {
            name: {"driven": d, "edges": e} for name, (d, e) in transitions.actions.items()
        },
        "least_steps": transitions.min_steps,
        "refused_halfway": dict(result.forbidden.halfway),
        "steps_overlapped": bool(overlaps and overlaps.cases and overlaps.search.schedules),
        "overlaps": overlaps
        and _attributes(overlaps, "cases", "left_out", "same_node")
        | overlaps.search.document()
        | {"uninterrupted": overlaps.search.trivial},
        "effects_not_looked_at": list(result.comparison.unchecked_effects),
        "crashes_within_steps": result.faults.crashes,
        "crash_points": dict(result.faults.crash_points),
        "guards": [
            {
                **_attributes(
                    guard, "action", "condition", "verdict", "claim", "refusals", "because"
                ),
                "place": guard.place and {"file": guard.place.file, "line": guard.place.line},
            }
            for guard in result.guards
        ],
        "steps_per_second": transitions.steps / transitions.seconds
        if transitions.seconds > 0
        else 0.0,
        **omission_keys(test.omissions),
    }


def evidence_json(evidence: Evidence) -> Json:
    """The lines and actions that a test of code has run.

    `lines` and `lines_ran` are counts, and `files` have the lines that `ran` and were `missed`.
    `unseen` is the reason why lines could not be recorded, or null. `played` lists the actions that
    the adapter took without the code, and `actions` has the counts of every action.
    """
    counts = "steps", "crashes", "overlaps", "refusals", "adapter_refusals"
    return {
        **_attributes(evidence, "lines", "lines_ran"),
        "unseen": evidence.unseen or None,
        "files": [_attributes(file, "file", "ran", "missed") for file in evidence.files],
        "played": [action.action for action in evidence.played],
        "actions": {
            action.action: _attributes(action, "ran", *counts) | {"declared": action.is_declared}
            for action in evidence.actions
        },
    }


def replay_json(replay: ReplaySummary) -> Json:
    """The object of one trace in `quorate replay`."""
    left_out = ["omissions"]
    if replay.lifted is None:
        left_out.append("lifted")
    return _without(replay, *left_out) | omission_keys(replay.omissions)


def nodes_json(test: NodeSummary) -> Json:
    """The JSON object of a campaign or a replay on free nodes.

    `conform` writes it as a whole. `replay` has it under `nodes` for each trace, and `ci` under
    `result`. `verdict`, `reason` and `tried` give the outcome and the work in words.

    - `failures` have a `kind`, which is `claim`, `panic`, `answers` or `progress`. `values` are
      those that the claim reads, `length` counts states, and `run` is the number of the run.
      `trace` is the saved file, and `replay` the command that repeats it.
    - `judged`, `lacking`, `reached` and `unreached` are the fields of `ClaimCoverage`.
    - `steered` has the fields of a `SteeredTrace` for each trace that was to steer the nodes.
    - `scenarios`, `runs`, `events`, `happened`, `settled` and `answers` are those of `NodeResult`.
    - `deterministic` is false if the same schedule has given different runs.
    """
    result = test.result
    return {
        "mode": "nodes",
        "model": test.inputs.model,
        "against": test.against,
        **_attributes(test.inputs, "instance", "parameters", "flaws"),
        **_attributes(test, "hosts", "verdict", "reason", "tried"),
        "failures": [_node_failure_json(failure) for failure in test.failures],
        **_attributes(result.coverage, "judged", "lacking", "reached", "unreached"),
        "scenarios": dict(result.scenarios),
        "steered": [asdict(trace) for trace in result.steered],
        "evidence": evidence_json(result.evidence),
        **_attributes(result, "switched_off", "runs", "events", "happened", "settled", "answers"),
        "deterministic": result.is_deterministic,
        "seconds": round(test.seconds, 3),
        "command": test.inputs.command,
    }


def _node_failure_json(failure: NodeFailureSummary) -> Json:
    return {
        "kind": failure.kind.value,
        "name": failure.name,
        "text": failure.headline,
        "details": list(failure.details),
        "values": {value.field: value.text for value in failure.why.values} if failure.why else {},
        "length": len(failure.document.states),
        "run": failure.found_in_run,
        "steered_by": failure.steered_by or None,
        "repeats": failure.repeats,
        "trace": None if failure.path is None else str(failure.path),
        "replay": failure.replay,
    }


def replay_pair_json(pair: ReplayPair) -> Json:
    """The object of a counterexample that `quorate ci` has tried on code."""
    return _attributes(pair, "command", "seconds", "fails_without_flaws") | {
        "with_flaws": replay_json(pair.with_flaws),
        "without_flaws": replay_json(pair.without_flaws),
    }
