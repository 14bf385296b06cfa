"""Plans and drives walks in rounds until every reachable move is covered."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import accumulate, chain, takewhile
from random import Random

import numpy as np

from quorate.checkers.specs.explorer.bfs.search import SearchLimits
from quorate.harness.adapter import Adapter, Control, background_actions
from quorate.harness.assumptions import Assumptions
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.runner import Runner, RunPhase
from quorate.harness.lockstep.timeouts import StopReason
from quorate.harness.user_errors import Fate
from quorate.language.bound_parameters import bound_names
from quorate.language.instance import Instance
from quorate.language.ir.bounds import bounds
from quorate.language.ir.walk import state_written
from quorate.language.outline import SpecOutline
from quorate.support.limits import NO_DEADLINE, Deadline, Limit, reworded
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.support.system import shared_memory
from quorate.traces.claims.verification import variables_read
from quorate.traces.trace import Outcome, stored

from ...judge.choices import ChoiceJudge
from ...result_parts import (
    CoverageGoal,
    DrivenInstance,
    FaultCoverage,
    ForbiddenSteps,
    StateComparison,
    TransitionCoverage,
)
from ...stages import CampaignStage, shrinking
from ..graph import SpecGraph
from ..inputs import ConformanceOptions, ExploredInstance
from ..moves import Mask, edge_coverage, pairs
from ..planning import ShortestPathTree, least_steps, plan_walks
from ..result import Conformance
from ..runner.background import follower_of
from ..runner.following import new_results
from ..runner.lockstep import judged_runner
from ..runner.workers import together
from .driving import CodeWalkDriver, PlannedWalk, WalkFailure, WalkResults
from .exploring import ExploringDriver, onward_walks, open_moves
from .findings import DivergenceCollector
from .samples import each_outcome, few_of_each_effect, long_waits

_COSTLY = Fate.HANGS, Fate.DIES  # Each takes a new process, so one is enough.
_STUCK = 3  # hanging calls after which the check gives up
_REPEATED = 5000  # moves among which the steps to repeat are chosen
_WORTH_A_SAMPLE = 500  # moves
_PLANNED_AT_ONCE = 200_000  # moves
_EXPLORING = 4  # steps for each move of a sample, if the code makes choices
_SHRINKING = 500  # steps for shorter runs, after a failure in one of the first walks
_FEW = 50  # moves that are not worth a process


@dataclass(eq=False)
class TransitionTester:
    """Drives code through the graph of one instance. `compared` may be shared with others.

    Once the code `has_chosen` by itself, the walks are no longer planned: see `exploring`.
    """

    explored: ExploredInstance
    adapter: Adapter
    options: ConformanceOptions
    compared: ComparedVariableCounts
    ended: StopReason = StopReason.DONE
    are_waits_cut: bool = False
    has_chosen: bool = False

    def __post_init__(self) -> None:
        """Nothing is driven yet."""
        self.graph = self.explored.graph
        self.instance = self.explored.graph.instance
        self.deadline = NO_DEADLINE
        self.seconds = 0.0
        self._round_steps = 0
        seconds = round(self.options.time_limit or 0, 6)
        self._limits = SearchLimits(self.options.max_states, seconds=seconds)
        self.sample: Mask | None = None
        """The moves that are wanted, unless all are."""
        self._most_steps = math.inf  # for exploring
        self._has_failed = shared_memory(1)  # a flag that workers share, with `fail_fast`
        self._is_wanted = CampaignStage.TRANSITIONS in self.options.stages
        covering = pairs if self.options.cover is CoverageGoal.PATHS else edge_coverage
        self.moves = moves = covering(self.graph)
        assumed = Assumptions.of(self.adapter)
        beyond = self.options.beyond
        larger = self.explored.roomy or self.options.larger
        self.spec = SpecGraph(self.graph, moves, beyond=beyond, assumptions=assumed, larger=larger)
        self.done = replace(WalkResults.empty(moves.number), compared=self.compared)
        self.has_chosen |= bool(background_actions(self.adapter))
        self.parameters = stored(self.graph.instance.parameters)

    @property
    def is_halted(self) -> bool:
        """True after an interrupt, or calls that hang."""
        return self.ended in (StopReason.INTERRUPTED, StopReason.STUCK)

    @property
    def is_sampled(self) -> bool:
        """True if the amount leaves some moves out."""
        if self.has_chosen:
            return bool(open_moves(self.spec, self.done.reach))
        return self.sample is not None

    @cached_property
    def choice_judge(self) -> ChoiceJudge:
        """The judge of the code's choices."""
        return ChoiceJudge(self.instance, self.adapter)

    @property
    def cannot_start(self) -> bool:
        """True if every session failed before it had a state to compare."""
        outcomes = self.done.outcomes
        return bool(outcomes) and not self.done.sessions and Outcome.STATE_MISMATCH not in outcomes

    @property
    def _has_nothing_left(self) -> bool:
        """True if all that is wanted is covered, and there are no forbidden steps to try."""
        covered, wanted = self._progress()
        return covered == wanted and not (self.spec.others or self.has_chosen)

    # -- driving -----------------------------------------------------------------------------------

    def drive(self, deadline: Deadline, first: Sequence[PlannedWalk] = ()) -> None:
        """Drive in rounds, planning again for the moves that failures cut off.

        The walks of the `first` round may be given. If the stage is not selected, sessions only
        start.
        """
        self.deadline = Deadline(deadline.remaining)
        wanted, walks = self._first_planned(first)
        self.ended = StopReason.DONE
        stuck = 0
        while self.ended is StopReason.DONE:
            endings = self._round(walks, wanted)
            for ended in endings:
                stuck += ended is StopReason.STUCK
                if ended in (StopReason.LATE, StopReason.INTERRUPTED):
                    self.ended = ended
            if stuck >= _STUCK:
                self.ended = StopReason.STUCK
            elif stuck and self.deadline.is_over and self.ended is StopReason.DONE:
                self.ended = StopReason.LATE
            if self._has_failed[0] or self.ended is not StopReason.DONE:
                break
            wanted, walks = self._planned()
            if not wanted:
                break
        if self.ended is StopReason.LATE and self._has_nothing_left:
            self.ended = StopReason.DONE
        self.seconds += self.deadline.elapsed

    @property
    def covers_edges(self) -> bool:
        """True if the goal is to take each transition, and no forbidden step."""
        return self._is_wanted and self.options.cover is CoverageGoal.EDGES and not self.spec.others

    def choose_sample(self) -> None:
        """Want only some moves for each effect, unless the graph is tiny."""
        if self.covers_edges and self.moves.number > _WORTH_A_SAMPLE:
            self.sample = few_of_each_effect(self.spec)
            self._most_steps = _EXPLORING * int(self.sample.sum())

    def widen(self, steps: float) -> list[PlannedWalk]:
        """Want all moves, or those of as many random walks as have so many steps. Return those."""
        sample = self.sample
        self.sample = None
        self._most_steps = self.done.steps + steps
        if sample is None or self.has_chosen or steps >= self.moves.number * self.graph.states:
            return []
        walks = list(self._planned()[1])
        if sum(len(walk.moves) for walk in walks) > steps:
            Random(self.options.seed).shuffle(walks)
            totals = accumulate(len(walk.moves) for walk in walks)
            del walks[sum(total <= steps for total in totals) :]
            self.sample = sample
            for walk in walks:
                sample[list(walk.moves)] = True
        return walks

    def look_for_choices(self, deadline: Deadline) -> None:
        """See whether the code has only followed the walks by luck. All transitions have agreed."""
        if not (self.has_chosen or self.instance.processes):
            done = self.done
            counts = done.steps, done.sessions
            outcomes = each_outcome(self.spec, done.covered, self.choice_judge.arguments)
            self._take_further(outcomes, deadline)
            done.steps, done.sessions = counts

    @property
    def has_long_waits(self) -> bool:
        """True if steps leave tasks of the code behind, which a walk can let wait."""
        return bool(self.compared.leave_tasks) and self.covers_edges and not self.instance.processes

    def resume_late(self, deadline: Deadline) -> None:
        """Drive the walks in which the code's tasks wait long. All transitions have agreed."""
        if not self.has_long_waits:
            return
        walks = long_waits(self.spec, self.compared.leave_tasks, self.options.seed)
        if self.options.quick:
            del walks[len(walks) // 4 + 1 :]
        self.are_waits_cut = StopReason.LATE in self._take_further(walks, deadline)

    def _take_further(self, walks: list[PlannedWalk], deadline: Deadline) -> list[StopReason]:
        """Drive some more walks. If they show that the code chooses, explore what it reaches."""
        self.deadline = deadline
        had_chosen = self.has_chosen
        endings = self._round(walks, len(walks)) if walks else []
        for ended in endings:
            if ended in (StopReason.INTERRUPTED, StopReason.STUCK):
                self.ended = ended
        if self.has_chosen and not (had_chosen or self.is_halted):
            self.drive(deadline)
        return endings

    def _first_planned(self, given: Sequence[PlannedWalk]) -> tuple[int, Iterator[PlannedWalk]]:
        """The plan may skip an initial state that has no successor or is one of several."""
        if given:
            return sum(len(walk.moves) for walk in given), iter(given)
        starts = self.moves.initial
        if self.has_chosen and self.done.reach.ways:
            return self._planned()
        if self.has_chosen:
            return len(starts), (PlannedWalk(start, ()) for start in starts.tolist())
        wanted, walks = self._planned()
        alone = len(starts) == 1 and self.moves.first[starts[0]] < self.moves.first[starts[0] + 1]
        if alone and self._is_wanted:
            return wanted, walks
        return wanted, chain([PlannedWalk(start, ()) for start in starts.tolist()], walks)

    def _planned(self) -> tuple[int, Iterator[PlannedWalk]]:
        """Return the number of reachable moves left, and walks that cover them."""
        if self.has_chosen:
            onward = self._onward()
            return sum(len(walk.moves) + 1 for walk in onward), iter(onward)
        usable = ~self.done.failing
        tree = ShortestPathTree.of(self.moves, usable, self.moves.initial)
        wanted = self._wanted(usable & tree.reached()[self.moves.source] & self._is_wanted)
        runs = plan_walks(tree, wanted)
        if self.graph.instance.processes and self.adapter.control is Control.SCHEDULED:
            # Steering goes back over a whole run when a step fails, so runs are kept short.
            moves = np.flatnonzero(wanted).tolist()
            runs = ([*tree.path(int(self.moves.source[move])), move] for move in moves)
        walks = (PlannedWalk(int(self.moves.source[run[0]]), run) for run in runs)
        return int(wanted.sum()), self._with_tries(walks) if self.spec.others else walks

    def _onward(self) -> list[PlannedWalk]:
        """The walks of the next round of exploring. Forbidden steps have the last round."""
        done = self.done
        actions = self.graph.action[self.moves.edge]
        wants_few = self.options.cover is CoverageGoal.ACTIONS
        is_enough = wants_few and np.isin(actions, actions[done.covered]).all()
        may_go_on = done.steps < self._most_steps and not is_enough
        if may_go_on and (walks := onward_walks(self.spec, done.reach, self.options.seed)):
            return walks
        ways = (way for way in sorted(done.reach.ways.values()) if not way.is_unsure)
        ends = {self.spec.state_after(way.start, way.moves, way.length): way for way in ways}
        untried = [
            x for x in ends.keys() - done.tried if self.spec.others and x < self.graph.expanded
        ]
        done.tried.update(untried)
        return [
            PlannedWalk(way.start, way.moves, frozenset([way.length]))
            for way in map(ends.__getitem__, sorted(untried))
        ]

    def _wanted(self, possible: Mask) -> Mask:
        """The moves that are still to be driven, of those that are possible."""
        covered = self.done.covered
        failing = self.done.failing
        if self.sample is not None:
            return possible & self.sample & ~covered
        if self.options.cover is not CoverageGoal.ACTIONS:
            return possible & ~covered
        settled = np.isin(self.graph.action, self.graph.action[covered | failing])
        left = np.flatnonzero(possible & ~settled)
        _, firsts = np.unique(self.graph.action[left], return_index=True)
        wanted = np.zeros(self.moves.number, bool)
        wanted[left[firsts]] = True
        return wanted

    def _with_tries(self, walks: Iterable[PlannedWalk]) -> Iterator[PlannedWalk]:
        """Schedule the forbidden steps for the first visit of each state."""
        tried = set(self.done.tried)
        for walk in walks:
            tries = []
            for taken in range(len(walk.moves) + 1):
                state = self.spec.state_after(walk.start, walk.moves, taken)
                if state not in tried and state < self.graph.expanded:
                    tried.add(state)
                    tries.append(taken)
            yield replace(walk, tries=frozenset(tries))

    def _round(self, walks: Iterable[PlannedWalk], wanted: int) -> list[StopReason]:
        """Drive walks, in parallel if there are enough of them."""
        workers = min(self.options.workers, 1 + wanted // _FEW)
        self._round_steps = wanted
        if wanted <= _PLANNED_AT_ONCE:
            walks = list(walks)
            self._round_steps = sum(len(walk.moves) for walk in walks)
        answers = together(self._driven, walks, workers, self._tell)
        endings = [ended for _, ended in answers]
        if any(driven.has_chosen for driven, _ in answers):
            return [*endings, *self._begin_exploring([driven for driven, _ in answers])]
        for driven, _ in answers:
            self.done.add(driven)
        return endings

    def _begin_exploring(self, planned: list[WalkResults]) -> list[StopReason]:
        """Forget the planned walks, since their number depends on the workers. Failures stay."""
        failures = [x for done in (self.done, *planned) for x in done.failures]
        self.has_chosen = True
        self.done = replace(WalkResults.empty(self.moves.number), compared=self.compared)
        self.done.failures += failures
        starts = self.moves.initial.tolist()
        return self._round([PlannedWalk(start, ()) for start in starts], len(starts))

    def _driven(
        self,
        walks: Iterable[PlannedWalk],
        tell: Callable[[int], None],
        done: WalkResults | None = None,
    ) -> tuple[WalkResults, StopReason]:
        """Drive walks in this process, reporting the step count to `tell`.

        Earlier results are taken into account. If `done` is given, it replaces them and there is no
        deadline.
        """
        deadline = self.deadline if done is None else NO_DEADLINE
        is_first = done is None and not self.done.sessions
        options = self.options
        runner = judged_runner(self.instance, self.adapter, options.flaws, options.step_limit)
        if done is None:
            done = WalkResults(self.done.covered.copy(), self.done.failing.copy())
            walks = self._while_open(walks, done, runner)
        drive = CodeWalkDriver(self.spec, runner, done, is_first)
        if self.has_chosen:
            drive = self._explorer(runner, done)
        ended = runner.watch(partial(drive, walks), deadline, tell)
        if ended is StopReason.STUCK:
            drive.note(RunPhase.STEP, runner.stuck())
        done.steps = runner.steps
        done.sessions = runner.sessions
        done.torn_steps = runner.tears
        done.compared = runner.compared
        return done, ended

    def _explorer(self, runner: Runner, done: WalkResults) -> ExploringDriver:
        follower = follower_of(runner, self.choice_judge)
        return ExploringDriver(self.spec, runner, done, follower=follower, known=self.done.reach)

    def _unless_chosen(self, done: WalkResults, known: int, runner: Runner) -> None:
        """Take a walk again that has failed since so many failures were `known`.

        If the code chooses, only that second run counts. If it is given up, neither does.
        """
        failure = next((x for x in done.failures[known:] if x.beyond is None), None)
        if failure is None:
            return
        walk = failure.short_walk
        explorer = self._explorer(runner, WalkResults.empty(self.moves.number))
        if explorer.follower.may_explain(self.spec.run_of(walk.start, walk.moves), failure.stopped):
            with runner.uncounted():
                explorer([replace(walk, is_repeat=True)])
            done.has_chosen = explorer.follower.has_chosen
            if done.has_chosen or runner.given_up:
                done.failures[known:] = explorer.done.failures

    def _while_open(
        self, walks: Iterable[PlannedWalk], done: WalkResults, runner: Runner
    ) -> Iterator[PlannedWalk]:
        """Yield walks. With `fail_fast`, stop once any worker has a failure."""
        for walk in walks:
            if self._has_failed[0] or done.has_chosen:
                return
            known = len(done.failures)
            results = runner.compared.results.odd()
            yield walk
            if done.failures[known:] and not self.has_chosen:
                self._unless_chosen(done, known, runner)
            for run in () if self.has_chosen else list(new_results(runner, results)):
                follower = follower_of(runner, self.choice_judge)
                done.has_chosen |= follower.may_explain(run) and follower.makes_own_choice(run)
            if self.options.fail_fast and done.outcomes - {Outcome.INCONCLUSIVE}:
                self._has_failed[0] = True
            if done.failures and done.failures[-1].stopped.reason_parts.fate in _COSTLY:
                self._has_failed[0] = True

    def _tell(self, steps: int) -> None:
        total = max(self._round_steps, steps)
        self.options.progress(f"{steps:,} of {counted(total, 'step')}")

    def _again(self, walk: PlannedWalk) -> Sequence[WalkFailure]:
        """Repeat a walk in a new session, and return its failures. Raises KeyboardInterrupt."""
        self.options.progress(shrinking(len(walk.moves)))
        done, ended = self._driven([walk], lambda _: None, WalkResults.empty(self.moves.number))
        ended.raise_if_interrupted()
        return done.failures

    def still_agrees(self, deadline: Deadline) -> bool:
        """Take each step that has agreed once more, in some state. Return True if all agree."""
        agreed = self.done.covered | (not self._is_wanted)
        tree = ShortestPathTree.of(self.moves, agreed, self.moves.initial)
        moves = np.flatnonzero(agreed & tree.reached()[self.moves.source])[:_REPEATED].tolist()
        firsts = {self.spec.label(move): move for move in reversed(moves)}
        wanted = np.isin(np.arange(self.moves.number), list(firsts.values()))
        done = WalkResults.empty(self.moves.number)
        runs = takewhile(
            lambda _: not (done.failures or deadline.is_over), plan_walks(tree, wanted)
        )
        walks = (PlannedWalk(int(self.moves.source[run[0]]), run, waits=False) for run in runs)
        self._driven(walks, lambda _: None, done)[1].raise_if_interrupted()
        return not done.failures

    # -- the result --------------------------------------------------------------------------------

    def result(self) -> Conformance:
        """Summarise coverage and failures."""
        graph = self.graph
        done = self.done
        driven = np.zeros(graph.edges, bool)
        driven[self.moves.edge[done.covered]] = True
        ir = graph.instance.ir
        names = [action.name for action in ir.actions]
        taken = np.bincount(graph.action[driven], minlength=len(names)).tolist()
        there = np.bincount(graph.action, minlength=len(names)).tolist()
        counts = zip(names, taken, there, strict=False)
        variants = graph.instance.variants()
        made_up = variants.made_up_actions() if variants else frozenset()
        covered, wanted = self._progress()
        instance = DrivenInstance(
            self.explored.name, self.parameters, graph.states, graph.edges, int(driven.sum())
        )
        own = _not_of_code(graph.instance) - done.compared.times.keys()
        shown = [name for name in self.spec.names if name not in own]
        budget = 0 if self.ended is StopReason.INTERRUPTED else max(done.steps, _SHRINKING)
        is_cheap = all(x.stopped.reason_parts.fate not in _COSTLY for x in done.failures)
        is_partial = is_cheap and (self.options.fail_fast or self.is_sampled)
        findings = DivergenceCollector(self.spec, self._again, budget, is_partial)
        constraint = [str(OmissionKind.CONSTRAINT.of())] if ir.constraint else []
        if isinstance(ir, SpecOutline) and ir.semantics.machine.action_constraint:
            constraint.append("what follows steps outside the action constraint")
        cover = self.options.cover
        unchecked = sorted(n for n, seen in done.compared.effects.items() if not seen)
        return Conformance(
            control=self.adapter.control,
            divergences=tuple(map(findings.divergence, done.failures)),
            groups=findings.groups(done.failures),
            reasons=tuple(self._reasons()),
            transitions=TransitionCoverage(
                cover=cover,
                states=graph.states,
                edges=graph.edges,
                driven=int(driven.sum()),
                wanted=wanted,
                covered=covered,
                actions={n: (d, t) for n, d, t in counts if t or n not in made_up},
                steps=done.steps,
                sessions=done.sessions,
                min_steps=None if cover is CoverageGoal.ACTIONS else least_steps(self.moves),
                graph_seconds=self.explored.seconds,
                seconds=self.seconds,
                bounds=(*bounds(ir), *constraint),
                instances=(instance,),
                is_own_sample=self.has_chosen and self.is_sampled,
            ),
            forbidden=ForbiddenSteps(
                attempts=done.attempts,
                refused={label.action: done.refused[label.action] for label in self.spec.others},
                bounded=done.excused.total(),
                excused=done.excused,
                halfway=done.compared.halfway,
            ),
            comparison=StateComparison(
                variables={name: done.compared.times.get(name, 0) for name in shown},
                hidden=tuple(sorted(set().union(*done.compared.hidden.values()))),
                hidden_changes=tuple(sorted(done.compared.unseen)),
                unchecked_effects=tuple(unchecked),
                pending=tuple(sorted(done.compared.pending)),
                early_answers=tuple(sorted(done.compared.early)),
            ),
            faults=FaultCoverage(crashes=done.torn_steps, can_tear=done.compared.can_tear),
        )

    def _progress(self) -> tuple[int, int]:
        """The number of edges, actions or pairs that are covered, and of those that are wanted."""
        covered = self.done.covered
        action = self.graph.action
        if self.has_chosen:
            is_late = self.ended is StopReason.LATE
            left = open_moves(self.spec, self.done.reach) if is_late else []
            return int(covered.sum()), int(covered.sum()) + len(left)
        if not self._is_wanted:
            return 0, 0
        if self.options.cover is CoverageGoal.ACTIONS:
            return len(np.unique(action[covered])), len(np.unique(action))
        if self.sample is not None:
            return int(covered.sum()), int((covered | self.sample).sum())
        return int(covered.sum()), self.moves.number

    def _claimed(self) -> set[str]:
        """Return the variables that properties read; all of them if there are no properties."""
        ir = self.graph.instance.ir
        names = [item.name for item in ir.properties]
        read = [variables_read(name, ir) or frozenset(self.spec.names) for name in names]
        return set().union(*read) or set(self.spec.names)

    def _reasons(self) -> Iterable[str]:
        if self.done.covered.any() and not self.done.compared.stepped & self._claimed():
            yield "the adapter shows nothing that a claim reads, so little was compared"
        elif self.done.compared.idle:
            yield "the adapter shows nothing that a step changes, so little was compared"
        if stop := self.graph.reason.stop(self._limits):
            yield stop if stop.kind is Limit.STATES else reworded(stop, f"{stop} while exploring")
        if self.ended is StopReason.STUCK:
            yield f"{_STUCK} calls of the adapter did not return"


def _not_of_code(instance: Instance) -> frozenset[str]:
    """The variables that no adapter has to show: added ones, those of processes, and bounds."""
    ir = instance.ir
    found = set(ir.added_variables if isinstance(ir, SpecOutline) else ())
    if instance.compiled and instance.spec is not None:
        written = state_written(statement for action in ir.actions for statement in action.body)
        constant = [variable.name for variable in ir.variables if variable.name not in written]
        plain = [name for name in constant if type(getattr(instance.spec, name, None)) is int]
        if plain:
            found.update(filter(bound_names(instance.spec, instance.roles).cuts_steps, plain))
    return frozenset({*instance.process_variables, *found})
