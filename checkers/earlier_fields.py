"""The fields and the arguments that `CheckResult` had before it had parts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from quorate.support.earlier_arguments import WITH_MOVED_FIELDS, MovedField

if TYPE_CHECKING:
    pass


class EarlierCheckFields:
    """The names under which `CheckResult` also offers the fields of its parts."""

    if WITH_MOVED_FIELDS:
        witnesses = MovedField[Mapping[str, int]]("claims.witnesses")
        witness_traces = MovedField["Mapping[str, Trace]"]("claims.witness_traces")
        progress_assumptions = MovedField["Mapping[str, tuple[ProgressAssumption, ...]]"](
            "claims.progress_assumptions"
        )
        fair_runs = MovedField[Mapping[str, bool]]("claims.fair_runs")
        remarks = MovedField[tuple[tuple[str, str], ...]]("claims.remarks")
        open_for = MovedField[tuple[str, ...]]("claims.undecided")
        unrefuted = MovedField[tuple[str, ...]]("claims.passed_by_tlc")
        unconfirmed = MovedField["tuple[Violation, ...]"]("claims.possible_violations")
        levels = MovedField[tuple[int, ...]]("search.levels")
        coverage = MovedField[Mapping[str, int]]("search.coverage")
        found_by = MovedField[Mapping[str, int] | None]("search.found_by")
        switched_off = MovedField[tuple[str, ...]]("search.switched_off")
        shortest_runs = MovedField["tuple[ShortestRun | None, ...]"]("search.shortest_runs")
        symmetry_obstacles = MovedField["tuple[SymmetryObstacle, ...]"]("search.symmetry_obstacles")
        skipped_steps = MovedField[int | None]("search.skipped_steps")
        unskipped = MovedField[str]("search.partial_order_obstacle")
        recounted = MovedField[str]("search.recounted")
        resumable = MovedField[str]("search.checkpoint")
        left_out = MovedField[Mapping[str, int]]("bounds.cut_steps")
        proposed_bounds = MovedField[Mapping[str, str]]("bounds.proposed")
        growing = MovedField[tuple[str, ...]]("bounds.growing")
        growth_limits = MovedField[Mapping[str, str]]("bounds.growth_limits")
        growth = MovedField["tuple[GrowingPart, ...]"]("bounds.growth")
        queries = MovedField["tuple[SolverQuery, ...]"]("proof.queries")
        obligations = MovedField["tuple[ProofObligation, ...]"]("proof.obligations")
        unproved = MovedField["tuple[Violation, ...]"]("proof.counterexamples")
        any_value = MovedField[tuple[str, ...]]("proof.any_value")
        other_sizes = MovedField["tuple[OtherSizeCheck, ...]"]("proof.other_sizes")
        events = MovedField[int | None]("random_runs.events")
        reach = MovedField["RandomSearchCoverage | None"]("random_runs.reach")
        walked = MovedField["RandomSearchCoverage | None"]("random_runs.long_walks")
        not_compiled = MovedField[str]("compilation.refusal")
        compiler_obstacles = MovedField["tuple[CompilerObstacle, ...]"]("compilation.obstacles")
        at_capacity = MovedField[bool]("compilation.at_capacity")
        second_opinion = MovedField["SecondOpinion | None"]("compilation.second_opinion")
        coroutines = MovedField["CoroutineOpinion | None"]("compilation.coroutines")
        workers = MovedField[int]("resources.workers")
        engine_bytes = MovedField[int]("resources.engine_bytes")
        state_bits = MovedField[int]("resources.state_bits")
        disk_bytes = MovedField[int]("resources.disk_bytes")
        exchanged_bytes = MovedField[int]("resources.exchanged_bytes")


ARGUMENT_ORDER = """
    engine verdict reason depth seconds peak_memory_bytes properties violations distinct_states
    generated_states levels engine_bytes coverage omissions witnesses witness_traces covered
    assumptions any_value queries events obligations unproved reach other_sizes
    symmetry_obstacles left_out proposed_bounds growing fair_runs progress_assumptions
    skipped_steps unskipped growth_limits at_capacity not_compiled second_opinion cut_short
    resumable workers disk_bytes exchanged_bytes walked remarks stopped_by open_for would_help
    coroutines shortest_runs state_bits growth recounted switched_off total_seconds found_by
"""
"""The positional arguments of `CheckResult`."""
