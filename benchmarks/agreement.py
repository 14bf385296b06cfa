"""Compares the verdicts and shortest lengths of bounded model checking and the explorer.

    python -m quorate.benchmarks.agreement [--seconds N] [--max-depth N] [--all] [MODEL...]
    QUORATE_TLC=tla2tools.jar python -m quorate.benchmarks.agreement --tlc [MODEL...]

A line for each fast instance of the suite's manifests (`--all`: of every instance). The solver has
so many seconds for each; what it has covered by then is compared. Where the two disagree, that is
an internal error, and the exit status is 4. With `--tlc`, the explorer is compared with TLC
instead, on each claim of progress of these instances.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.api.catalog.manifest import InstanceEntry
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import from_manifest, manifests
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.instances import build
from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import CheckResult, PropertyVerdict, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic.bmc import search
from quorate.cli.terminal.status import outcome, quit_with
from quorate.language import Instance
from quorate.language.tla_export.module import TlcChecks, write_module
from quorate.support.errors import UsageError
from quorate.support.results import Status

from . import tlc


@dataclass(frozen=True)
class EnginesAgreedVerdict:
    """The result that both engines agree on, up to the solver's depth."""

    bounded: CheckResult
    explored: CheckResult

    def __str__(self) -> str:
        found = self.bounded
        seconds = self.bounded.seconds
        what = ", ".join(f"{name} in {length}" for name, length in sorted(lengths(found)))
        if found.verdict is Verdict.INCONCLUSIVE:
            what = f"nothing up to {found.depth} states"
        times = f"{seconds:7.2f} s, explorer {self.explored.seconds:.2f} s"
        return f"{found.verdict.value:<12} {what or f'depth {found.depth}':<44} {times}"


def lengths(result: CheckResult) -> set[tuple[str, int]]:
    """The violated properties with the length of their shortest counterexamples, 0 without one."""
    return {(v.property, len(v.trace) if v.trace else 0) for v in result.violations}


def compare(
    instance: Instance,
    properties: Sequence[str] | None,
    *,
    max_depth: int | None = None,
    seconds: float | None = None,
) -> EnginesAgreedVerdict:
    """Run both engines. Raises InternalDisagreement, or UsageError if the solver does not apply."""
    bounded = search(instance, properties=properties, max_depth=max_depth, time_limit=seconds)
    names = list(bounded.properties)
    depth = bounded.depth if bounded.verdict is Verdict.INCONCLUSIVE else None
    if depth == 0:
        return EnginesAgreedVerdict(bounded, bounded)
    explored = explore(instance, properties=names, symmetry=False, max_depth=depth)
    if not _same(bounded, explored):
        raise InternalDisagreement(
            f"{instance.name} {dict(instance.parameters)} {instance.flaws}: bmc says "
            f"{bounded.verdict.value} {sorted(lengths(bounded))} {dict(bounded.claims.witnesses)}, "
            f"the explorer {explored.verdict.value} {sorted(lengths(explored))} "
            f"{dict(explored.claims.witnesses)} (up to {depth or explored.depth} states)"
        )
    return EnginesAgreedVerdict(bounded, explored)


def _same(bounded: CheckResult, explored: CheckResult) -> bool:
    """Return True if two results agree up to the depth that both reached."""
    ours = lengths(bounded)
    theirs = lengths(explored)
    if bounded.verdict is Verdict.ERROR:
        # The explorer leaves a state where a step fails: it may not see what else is wrong.
        bounds = {found for found in ours if found[0] == "bounds"}
        return explored.verdict is Verdict.ERROR and bounds <= theirs <= ours
    if bounded.verdict is Verdict.INCONCLUSIVE:
        # Up to this depth; the explorer may know already that there are no more states.
        far = {n: at for n, at in bounded.claims.witnesses.items() if at <= bounded.depth}
        return all(at == 0 for _, at in theirs) and far == explored.claims.witnesses
    if bounded.violations and bounded.reason:  # the time was over before the level was
        return ours <= theirs
    same = bounded.verdict is explored.verdict and ours == theirs
    return same and bounded.claims.witnesses == explored.claims.witnesses


def claims_of(instance: Instance, properties: Sequence[str] | None) -> list[str]:
    """The claims of progress among some properties (None: all)."""
    claims = [item.name for item in instance.ir.properties if item.kind.of_runs]
    return [name for name in claims if properties is None or name in properties]


def compare_with_tlc(
    instance: Instance, claims: Sequence[str], command: Sequence[str], seconds: float
) -> Iterator[str]:
    """A line for each claim of progress. Raises InternalDisagreement, also if TLC fails."""
    explored = explore(instance, properties=claims)
    for name in claims:
        ours = explored.properties[name]
        told = f"{name}: {ours.value}, {explored.distinct_states:,} states"
        if ours is PropertyVerdict.INCONCLUSIVE:
            yield f"{told}; not asked: TLC has no such verdict"
            continue
        module = write_module(instance.ir, TlcChecks([name]))
        try:
            holds = tlc.progress_by_tlc(module, command, seconds)
        except tlc.TlcTimeoutError as error:
            yield f"{told}; {error}"
            continue
        except UsageError as error:
            raise InternalDisagreement(f"{told}; TLC fails: {error}") from None
        if module.warnings and not holds:
            yield f"{told}; TLC finds a lasso, but {module.warnings[0]}"
        elif holds is (ours is PropertyVerdict.HOLDS):
            yield f"{told}; TLC agrees"
        else:
            raise InternalDisagreement(f"{told}; TLC says the opposite")


def instances(models: Sequence[str], every: bool = False) -> Iterator[tuple[Model, InstanceEntry]]:
    """The fast instances of some models (none named: all), or every one."""
    for name in models or manifests():
        model = from_manifest(manifests()[name])
        for entry in model.instances:
            if every or entry.fast:
                yield model, entry


def instance_of(model: Model, entry: InstanceEntry) -> tuple[Instance, Sequence[str] | None]:
    """An instance of a manifest, and the properties that are checked in it."""
    settings = resolve_settings(model, instance=entry.name)
    return build(model, settings.parameters, settings.flaws), settings.properties


def main(words: Sequence[str]) -> Status:
    """Print the table; INTERNAL where the engines disagree about an instance."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0] if __doc__ else "")
    parser.add_argument("--seconds", type=float, default=60.0)
    parser.add_argument("--max-depth", type=int)
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--tlc", action="store_true")
    parser.add_argument("models", nargs="*", metavar="MODEL")
    options = parser.parse_args(words)
    if unknown := set(options.models) - set(manifests()):
        raise UsageError(f"no model {min(unknown)!r}; there are {', '.join(sorted(manifests()))}")
    command = tlc.tlc_command() if options.tlc else []
    if command is None:
        raise UsageError(tlc.HOW)
    status = Status.HOLDS
    for model, entry in instances(options.models, options.all):
        try:
            instance, properties = instance_of(model, entry)
            if not command:
                limits = {"max_depth": options.max_depth, "seconds": options.seconds}
                told = str(compare(instance, properties, **limits))
            elif claims := claims_of(instance, properties):
                answers = compare_with_tlc(instance, claims, command, options.seconds)
                told = f"\n{'':<57}".join(answers)
            else:
                continue
        except UsageError as error:
            told = f"not asked: {error}"
        except InternalDisagreement as error:
            told = f"DISAGREEMENT: {error}"
            status = Status.INTERNAL
        print(f"{model.name + '/' + entry.name:<56} {told}", flush=True)
    return status


if __name__ == "__main__":
    quit_with(outcome(lambda: main(sys.argv[1:])))
