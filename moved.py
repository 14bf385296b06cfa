"""Old module paths and names, kept working for users' code. Nothing in Quorate uses them."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Iterator, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from operator import attrgetter
from types import CodeType, ModuleType
from typing import Any

# All below `quorate`. A line has one of five forms:
#   old.module = new.module          the module has moved as a whole
#   old.* = new.* one other=renamed  so have these modules of a package
#   old.module > one.module other    names that it no longer has are in these modules;
#                                    `other:A,B` limits `import *` to A and B
#   old.module:Name = module:Name    a single name has moved or changed
#   module:Spec < other.module       claims about this spec that were its methods are there
TABLE = """
checkers.conformance.* = checkers.conformance.* crew=workers ground=graph watching=timeouts
checkers.explorer.* = checkers.explorer.bfs.* expansion paths search
checkers.explorer.* = checkers.explorer.crew.* memory workers
checkers.explorer.* = checkers.explorer.jit.* apart=background cache carried=bitcode codegen fingerprint functions machine=kernel_code native
checkers.explorer.* = checkers.explorer.queries.* graph labelled meaning=structure reached rivals=variants visited
checkers.explorer.* = checkers.explorer.states.* codec layout
checkers.explorer.bfs.* = checkers.explorer.crew.* memory workers
checkers.explorer.bfs.search:Finding = checkers.explorer.bfs.search:SearchHit
checkers.explorer.jit.bitcode > checkers.explorer.control
checkers.explorer.jit.codegen:Code = checkers.explorer.jit.codegen:LinkedCode
checkers.explorer.kernels.* = checkers.explorer.kernels.* growth=visited passes=level
checkers.explorer.lowering.access:Place = checkers.explorer.lowering.access:Location
checkers.explorer.lowering.functions:chooses = language.ir.walk:has_choice
checkers.explorer.lowering.rewriting > language.ir.walk
checkers.explorer.lowering.rewriting:below = language.ir.walk:parts_of
checkers.explorer.lowering.rewriting:bound_names = language.ir.walk:locals_bound
checkers.explorer.lowering.rewriting:free_names = language.ir.walk:locals_read
checkers.explorer.lowering.rewriting:parts = language.ir.walk:children
checkers.explorer.lowering.statements:changed_variables = language.ir.walk:state_written
checkers.explorer.possible = checkers.explorer.cycles.possible
checkers.mutation.* = checkers.mutation.* course=checks places=sites planting=import_hook
checkers.mutation.sharing > checkers.processes
checkers.mutation.sites:Place = checkers.mutation.sites:MutationSite
checkers.mutation.trials:Code = checkers.mutation.trials:MutationTarget
checkers.room = checkers.capacity
checkers.simulation.code:Code = checkers.simulation.code:PredicateWriter
checkers.simulation.plain:below = language.ir.walk:children
checkers.simulation.plain:locals_of = language.ir.walk:locals_read
checkers.simulation.plain:parts = language.ir.walk:parts_of
checkers.stateful.* = checkers.stateful.* atlas=coverage notes=instrumentation
checkers.stateful.code:Code = checkers.stateful.code:NativeCalls
checkers.stateful.stepper:Finding = checkers.stateful.stepper:Observation
checkers.symbolic.prove.* = checkers.symbolic.prove.* meanings=compare opinion=crosscheck questions=queries
checkers.validation.kinds > checkers.validation.expressions
checkers.validation.kinds:always_fits = language.ir.types:is_subtype
checkers.validation.kinds:bound = language.ir.walk:locals_bound
checkers.validation.kinds:reads = language.ir.walk:reads_names
checkers.validation.search > checkers.validation.moves
cli.* = cli.cache.* identity=digests outside=purity verdicts
cli.* = cli.catalog.* bounds built_in configuration expectations layers loading manifest named_code packages projects registry remote serving settings
cli.* = cli.catalog.* survivors
cli.* = cli.commands.* bisect check ci export importing infer listing mutate report validate
cli.* = cli.judging.* code_judging=implementations code_lines code_mutation judges=parallel places=locations showing=report_data
cli.* = cli.running.* conform engines instances lifts opinions present replay result_json results saving seeds simulate
cli.* = cli.terminal.* doing=stages interrupts options outputs progress status suggest
cli.* = cli.tools.* corpus demo flaw_table mutation_table robustness
cli.apart > checkers.processes
cli.commands > cli.commands.table cli.commands.check cli.terminal.options
cli.commands.check > cli.catalog.settings cli.running.check cli.running.result_json cli.running.results
cli.commands.check:Report = cli.running.results:CheckReport
cli.commands.validate:Report = cli.commands.validate:ValidationReport
cli.judging > cli.judging.specs
cli.judging.implementations:differs = cli.running.divergences:differs
cli.running.conform > cli.commands.conform cli.running.divergences
cli.running.conform:Report = cli.running.conform:ConformanceReport
cli.running.conform:difference = cli.running.divergences:summary
cli.running.replay > cli.commands.replay
cli.running.saving > cli.terminal.outputs
cli.tools.flaw_table > cli.catalog.flaws
cli.tools.robustness > cli.judging.scripted_runs
implementations.adapters.* = implementations.multi_paxos.adapters.* multi_paxos_cluster=cluster multi_paxos_disk_loss=disk_loss
implementations.adapters.* = implementations.multi_paxos.adapters.* multi_paxos_system=system
implementations.adapters.* = implementations.pysyncobj.* pysyncobj=adapter pysyncobj_wire=wire
implementations.adapters.* = implementations.raft.* raft=adapter raft_log=log_map
implementations.adapters.* = implementations.raft.adapters.* raft_cluster=cluster raft_full=full raft_membership=membership raft_prevote=prevote
implementations.adapters.* = implementations.raft.adapters.* raft_reads=reads raft_sessions=sessions raft_snapshots=snapshots
implementations.adapters.* = implementations.three_phase_commit.adapters.* three_phase_commit=system three_phase_commit_late=late
implementations.adapters.* = implementations.three_phase_commit.adapters.* three_phase_commit_quorum=quorum
implementations.adapters.* = implementations.two_phase_commit.adapters.* two_phase_commit=system two_phase_commit_backup=backup
implementations.adapters.* = implementations.two_phase_commit.adapters.* two_phase_commit_forgetting=forgetting two_phase_commit_forwarding=forwarding
implementations.adapters.multi_paxos = implementations.multi_paxos.adapter
implementations.adapters.paxos_system = implementations.paxos.adapters.system
implementations.libraries.pysyncobj = implementations.pysyncobj.server
implementations.multi_paxos.persistence > implementations.contract:RecordLog implementations.multi_paxos.records:load,persist
implementations.paxos.effects > implementations.contract:Persist,Send
implementations.paxos.errors = implementations.contract.errors
implementations.paxos.persistence > implementations.contract:RecordLog implementations.paxos.records:load,persist
implementations.raft.* = implementations.raft.handlers.* checks commitment election following membership reads replication snapshot_sending snapshots
implementations.raft.* = implementations.raft.handlers.* transfer
implementations.raft.errors > implementations.contract:DamagedRecordError,LocalError,ProtocolError,RemoteError
implementations.raft.handlers.checks:check = implementations.raft.rules:Rules.check_message
implementations.raft.handlers.commitment:advance = implementations.raft.rules:Rules.advance_commit_index
implementations.raft.handlers.commitment:apply_all = implementations.raft.rules:Rules.apply_all
implementations.raft.handlers.commitment:apply_next = implementations.raft.rules:Rules.apply_next
implementations.raft.handlers.commitment:can_apply = implementations.raft.rules:Rules.can_apply
implementations.raft.handlers.commitment:follow_commit = implementations.raft.rules:Rules.follow_commit
implementations.raft.handlers.commitment:is_repetition = implementations.raft.rules:Rules.is_duplicate
implementations.raft.handlers.election:campaign = implementations.raft.rules:Rules.start_election
implementations.raft.handlers.election:check_quorum = implementations.raft.rules:Rules.check_quorum
implementations.raft.handlers.election:on_request_vote = implementations.raft.rules:Rules.on_request_vote
implementations.raft.handlers.election:on_request_vote_reply = implementations.raft.rules:Rules.on_request_vote_reply
implementations.raft.handlers.election:on_timeout_now = implementations.raft.rules:Rules.on_timeout_now
implementations.raft.handlers.election:time_out = implementations.raft.rules:Rules.on_election_timeout
implementations.raft.handlers.following:confirmed_round = implementations.raft.rules:Rules.confirmed_round
implementations.raft.handlers.following:follow = implementations.raft.rules:Rules.follow
implementations.raft.handlers.following:on_append_entries = implementations.raft.rules:Rules.on_append_entries
implementations.raft.handlers.following:overwrites_committed = implementations.raft.rules:Rules.overwrites_committed
implementations.raft.handlers.membership:changed = implementations.raft.rules:Rules.requested_configuration
implementations.raft.handlers.membership:follow_up = implementations.raft.rules:Rules.final_configuration
implementations.raft.handlers.membership:has_to_retire = implementations.raft.rules:Rules.has_to_retire
implementations.raft.handlers.membership:known_committed = implementations.raft.rules:Rules.known_committed
implementations.raft.handlers.reads:acknowledge = implementations.raft.rules:Rules.confirm_round
implementations.raft.handlers.reads:begin_round = implementations.raft.rules:Rules.begin_round
implementations.raft.handlers.reads:number_of_round = implementations.raft.rules:Rules.round_to_send
implementations.raft.handlers.reads:read = implementations.raft.rules:Rules.read
implementations.raft.handlers.reads:release = implementations.raft.rules:Rules.answer_reads
implementations.raft.handlers.replication:append = implementations.raft.rules:Rules.append
implementations.raft.handlers.replication:call = implementations.raft.rules:Rules.send_heartbeats
implementations.raft.handlers.replication:on_append_entries_reply = implementations.raft.rules:Rules.on_append_entries_reply
implementations.raft.handlers.replication:on_heartbeat_time_out = implementations.raft.rules:Rules.on_heartbeat_timeout
implementations.raft.handlers.replication:on_install_snapshot_reply = implementations.raft.rules:Rules.on_install_snapshot_reply
implementations.raft.handlers.replication:on_request = implementations.raft.rules:Rules.send_on_request
implementations.raft.handlers.replication:replicate = implementations.raft.rules:Rules.replicate
implementations.raft.handlers.replication:send_append = implementations.raft.rules:Rules.send_append_entries
implementations.raft.handlers.replication:send_timeout_now = implementations.raft.rules:Rules.send_timeout_now
implementations.raft.handlers.replication:send_what_is_missing = implementations.raft.rules:Rules.replicate_to
implementations.raft.handlers.snapshot_sending:needs_snapshot = implementations.raft.rules:Rules.needs_snapshot
implementations.raft.handlers.snapshot_sending:note_snapshot_reply = implementations.raft.rules:Rules.note_snapshot_reply
implementations.raft.handlers.snapshot_sending:send_snapshot = implementations.raft.rules:Rules.send_snapshot
implementations.raft.handlers.snapshots:compact = implementations.raft.rules:Rules.compact
implementations.raft.handlers.snapshots:on_install_snapshot = implementations.raft.rules:Rules.on_install_snapshot
implementations.raft.handlers.transfer:begin = implementations.raft.rules:Rules.transfer_leadership
implementations.raft.handlers.transfer:refuse_while_transferring = implementations.raft.rules:Rules.refuse_while_transferring
implementations.sessions.* = implementations.sessions.* taking=results tearing=torn_steps
implementations.simulation.* = implementations.simulation.* asking=workload shown=projection
implementations.three_phase_commit.messages > implementations.three_phase_commit:CommitError,RemoteError
implementations.three_phase_commit.quorum:plain_rule = implementations.three_phase_commit.flaws:plain_rule
implementations.three_phase_commit.quorum_messages:QuorumPersist = implementations.three_phase_commit:Persist
implementations.three_phase_commit.quorum_messages:QuorumReceived = implementations.contract:Received
implementations.three_phase_commit.quorum_messages:QuorumSend = implementations.contract:Send
implementations.three_phase_commit.records > implementations.contract:RecordLog
implementations.three_phase_commit.termination:rule = implementations.three_phase_commit.flaws:rule
implementations.two_phase_commit.effects > implementations.contract:Persist,Send
implementations.two_phase_commit.errors = implementations.contract.errors
implementations.two_phase_commit.persistence > implementations.contract:RecordLog implementations.two_phase_commit.records:load,persist
language.* = language.* growing=retries survey=string_survey
language.* = language.base.* counting=plurals diagnostics failures files kinds loggers plain=escaping stack toml
language.* = language.declare.* assumptions binding claims computed declarations flaws members part_bounds parts patches=plain_classes plain_classes
language.* = language.declare.* records stand_ins=parameter_arithmetic temporal vocabulary=strings
language.* = language.runtime.* author_types collections frozen methods
language.* = language.schema.* adopt=checking annotations chains=recursive_records dict_annotations hashing=hashability payloads placeholders
language.* = language.schema.* proposals=bound_proposals shape union_annotations
language.* = language.values.* boxes domains enums frozen_dicts labels mutable=mutable_records rows=tuples
language.adapters > language.syntax.forms
language.base.patches = language.declare.plain_classes
language.compiler.analysis.widening = language.compiler.variables.widening
language.compiler.values.entries = language.compiler.extensions.library.typed_dicts
language.cpython.machine > language.cpython.runner
language.cpython.snapshots > language.cpython.anatomy
language.evaluation.evaluator > language.ir.analysis.guarded_parameters
language.frontend.addresses > language.compiler.extensions.addresses.encoding
language.frontend.aliases > language.compiler.analysis.aliases
language.frontend.arithmetic > language.compiler.values.arithmetic
language.frontend.assertions > language.compiler.functions.assertions
language.frontend.attributes > language.compiler.build.attributes
language.frontend.blanks > language.compiler.variables.empty_collections
language.frontend.build > language.compiler.core.builder language.compiler.driver language.compiler.translation
language.frontend.build:Builder = language.compiler.declarations.units:Units
language.frontend.build:FAULTS = language.declare.claims:FAULTS
language.frontend.build:MAX_BINDINGS = language.compiler.declarations.parameters:MOST_TRIED
language.frontend.build:REPAIRS = language.declare.claims:REPAIRS
language.frontend.cached > language.compiler.extensions.library.caches
language.frontend.calls > language.compiler.build.calls
language.frontend.calls:Builtin = language.compiler.dispatch.tables:Function
language.frontend.calls:LONGEST = language.compiler.values.ranges:LONGEST
language.frontend.calls:arguments = language.compiler.values.arguments:exactly
language.frontend.catching > language.compiler.extensions.exceptions.catching
language.frontend.class_flow > language.compiler.analysis.class_flow
language.frontend.class_uses > language.compiler.checks.class_uses
language.frontend.classes > language.compiler.checks.classes
language.frontend.closures > language.compiler.extensions.closures
language.frontend.collection_methods > language.compiler.primitives.lists
language.frontend.comprehensions > language.compiler.build.displays language.compiler.values.comprehensions
language.frontend.comprehensions:as_int = language.compiler.build.conversions:require_int
language.frontend.construct > language.compiler.core.construct
language.frontend.constructors > language.compiler.extensions.constructors
language.frontend.context > language.compiler.core.context language.compiler.functions.inlining
language.frontend.context:Body = language.compiler.core.builder:Builder
language.frontend.counters > language.compiler.extensions.library.counters
language.frontend.cursors > language.compiler.extensions.iterators.cursors
language.frontend.demands > language.compiler.extensions.addresses.requests
language.frontend.desugaring > language.syntax.desugaring
language.frontend.dict_changes > language.compiler.primitives.dictionaries
language.frontend.dict_defaults > language.compiler.extensions.library.default_dicts
language.frontend.dict_encoding > language.compiler.passes.dict_encoding
language.frontend.dict_loops > language.compiler.changes.dict_loops
language.frontend.dict_making > language.compiler.values.dict_making
language.frontend.dict_reads > language.compiler.values.dict_reads
language.frontend.dict_stores > language.compiler.passes.dict_encoding
language.frontend.dispatch > language.syntax.dispatch
language.frontend.dry_runs > language.compiler.extensions.order_trials.copies
language.frontend.eager > language.compiler.values.eager
language.frontend.early_stops > language.compiler.passes.early_stops
language.frontend.edits > language.compiler.changes.edits
language.frontend.effects > language.compiler.analysis.effects
language.frontend.endless > language.compiler.extensions.iterators.endless
language.frontend.entries > language.compiler.extensions.library.typed_dicts
language.frontend.enumerations > language.compiler.values.enumerations
language.frontend.every_order > language.compiler.extensions.order_trials.permutations
language.frontend.expansion > language.compiler.extensions.comprehension_effects
language.frontend.expressions > language.compiler.analysis.narrowing language.compiler.build.conversions language.compiler.build.expressions language.compiler.build.truths language.compiler.core.meanings
language.frontend.expressions:field_of = language.compiler.build.attributes:field_of
language.frontend.expressions:meaning = language.compiler.core.builder:Builder.meaning
language.frontend.fairness > language.compiler.declarations.fairness
language.frontend.fields > language.compiler.values.fields
language.frontend.flags > language.compiler.extensions.library.flags
language.frontend.flow > language.compiler.analysis.flow
language.frontend.following > language.compiler.variables.widening
language.frontend.formulas > language.compiler.extensions.floats.formulas
language.frontend.functions > language.compiler.primitives.sequences
language.frontend.generators > language.compiler.extensions.generators
language.frontend.groups > language.compiler.extensions.iterators.groups
language.frontend.heaps > language.compiler.extensions.library.heaps
language.frontend.idioms > language.syntax.idioms
language.frontend.imports > language.syntax.imports
language.frontend.infinity > language.compiler.extensions.floats.infinity
language.frontend.initial > language.compiler.values.initial
language.frontend.inlining > language.compiler.analysis.callees language.compiler.analysis.narrowing language.compiler.core.builder language.compiler.functions.inlining language.syntax.scopes language.compiler.variables.local_variables
language.frontend.insertions > language.compiler.extensions.insertion_order
language.frontend.introspection > language.compiler.extensions.introspection
language.frontend.iteration > language.compiler.changes.loop_sources
language.frontend.key_orders > language.compiler.values.key_orders
language.frontend.lambdas > language.compiler.extensions.closures
language.frontend.lasting > language.compiler.checks.identity
language.frontend.levels > language.compiler.extensions.linked_records
language.frontend.library > language.compiler.extensions.library.operator_functions
language.frontend.links > language.compiler.changes.links
language.frontend.loops > language.compiler.build.loops
language.frontend.lowering > language.compiler.dispatch.blocks
language.frontend.managers > language.compiler.extensions.context_managers
language.frontend.matching > language.compiler.build.matching language.compiler.core.context
language.frontend.members > language.compiler.values.members
language.frontend.merges > language.compiler.extensions.library.reduction
language.frontend.messages > language.compiler.extensions.messages
language.frontend.methods > language.compiler.declarations.methods
language.frontend.mixed > language.compiler.values.unions
language.frontend.moves > language.compiler.extensions.addresses.relocation
language.frontend.named_variables > language.compiler.extensions.computed_names
language.frontend.narrowing > language.compiler.analysis.narrowing
language.frontend.nested > language.compiler.extensions.mixed_values
language.frontend.operators > language.compiler.build.comparisons language.compiler.build.displays language.compiler.build.operators
language.frontend.operators:ARITHMETIC = language.compiler.primitives.binary_operators:ARITHMETIC
language.frontend.operators:SET_OPERATORS = language.compiler.primitives.binary_operators:SET_OPERATORS
language.frontend.operators:bool_operator = language.compiler.build.truths:bool_operator
language.frontend.optionals > language.compiler.variables.optionals
language.frontend.order_checks > language.compiler.extensions.order_trials.placement
language.frontend.ordered_dicts > language.compiler.extensions.library.ordered_dicts
language.frontend.ordering > language.compiler.analysis.ordering
language.frontend.parameters > language.compiler.declarations.parameters
language.frontend.passing > language.compiler.functions.passing
language.frontend.places > language.compiler.build.statements language.compiler.changes.places language.compiler.dispatch.tables
language.frontend.places:CHANGES = language.compiler.changes.places:MUTATIONS
language.frontend.properties > language.compiler.declarations.properties language.declare.claims
language.frontend.raising > language.compiler.extensions.exceptions.raising
language.frontend.ranges > language.compiler.values.ranges
language.frontend.ranks > language.compiler.values.node_order
language.frontend.receivers > language.compiler.extensions.addresses.receivers
language.frontend.recursion > language.compiler.extensions.recursion
language.frontend.references > language.compiler.changes.references
language.frontend.refinement > language.compiler.declarations.refinement
language.frontend.refusals > language.compiler.dispatch.refusals
language.frontend.returns > language.compiler.functions.returns
language.frontend.retyping > language.compiler.variables.retyping
language.frontend.revisions > language.compiler.variables.revisions
language.frontend.scopes > language.syntax.scopes
language.frontend.scopes:written_variables = language.ir.walk:state_written
language.frontend.searches > language.compiler.functions.searches
language.frontend.selection > language.compiler.values.selection
language.frontend.sequencing > language.compiler.changes.sequencing
language.frontend.set_loops > language.compiler.passes.set_loops
language.frontend.sharing > language.compiler.checks.sharing
language.frontend.slices > language.compiler.values.slices
language.frontend.sliding > language.compiler.extensions.library.bounded_deques
language.frontend.source > language.syntax.source
language.frontend.special > language.compiler.extensions.special_methods
language.frontend.starting > language.compiler.declarations.starting
language.frontend.statements > language.compiler.analysis.narrowing language.compiler.build.statements language.compiler.core.builder language.compiler.variables.local_variables
language.frontend.statements:is_call_of = language.compiler.core.builder:Builder.is_call_of
language.frontend.statements:returning = language.compiler.functions.returns:returning
language.frontend.streams > language.compiler.values.streams
language.frontend.subscripts > language.compiler.build.subscripts
language.frontend.syntax > language.syntax.templates
language.frontend.tables > language.compiler.values.constants
language.frontend.tabulation > language.compiler.extensions.tabulation
language.frontend.targets > language.compiler.values.targets
language.frontend.text_operations > language.compiler.extensions.strings
language.frontend.texts > language.compiler.values.texts
language.frontend.ties > language.compiler.extensions.order_trials.ties
language.frontend.truths > language.compiler.build.truths
language.frontend.tuples > language.compiler.values.tuples
language.frontend.turns > language.compiler.analysis.loop_elements
language.frontend.typing_rules > language.compiler.core.typing_rules
language.frontend.typing_rules:within = language.ir.types:is_subtype
language.frontend.unrolling > language.compiler.extensions.unrolling
language.frontend.untested > language.compiler.values.none_checks
language.frontend.visits > language.compiler.extensions.recursion
language.frontend.volatile > language.compiler.changes.places
language.frontend.windows > language.compiler.extensions.iterators.positional
language.frontend.worklists > language.compiler.extensions.worklists
language.frontend.wrappers > language.syntax.wrappers
language.inference.variables > language.declare.members
language.instrumented > language.syntax.forms
language.interchangeable = language.symmetry.errors
language.interpreter > language.declare.declarations language.reference
language.ir.* = language.evaluation.* changes=updates evaluator expressions python traps
language.ir.* = language.ir.analysis.* claims=order_conditions definedness drawing=guarded_parameters rounds=commutativity supply=guard_values
language.ir.* = language.ir.text.* parser printer
language.ir.* = language.symmetry.* fullness=total_dicts orders=order_dependence
language.ir.analysis.definedness > language.ir.walk
language.ir.analysis.definedness:bound_here = language.ir.walk:locals_bound
language.ir.analysis.definedness:changed_in = language.ir.walk:state_written
language.ir.body_rules:Report = language.ir.body_rules:ProblemSink
language.ir.room = language.ir.capacity
language.limited > language.reference
language.limited:Limited = language.reference:Reference
language.live_dicts > language.schema.checking
language.live_dicts:checked = language.schema.checking:check
language.rereading > language.syntax.forms
language.schema.annotations > language.declare.members language.schema.tables
language.schema.checking > language.runtime.frozen
language.schema.checking:Place = language.schema.checking:Destination
language.schema.recursive_records > language.ir.types
language.schema.shape > language.declare.binding language.declare.members
language.tla.bodies:touched = language.ir.walk:state_written
language.values > language.values.core
language.values.core > language.values.universe
models.atomic_commit.three_phase_progress:ThreePhaseCommitProgress < invariants.commit_termination
models.atomic_commit.three_phase_quorum:QuorumThreePhaseCommit < invariants.commit_termination
models.atomic_commit.two_phase_progress:TwoPhaseCommitProgress < invariants.commit_termination
models.atomic_commit.two_phase_ranked:RankedTwoPhaseCommit < invariants.commit_termination
models.batch.restart:RestartingBatch < invariants.batch
models.batch.spark_jobs:SparkJobs < invariants.batch
models.batch.spec:Batch < invariants.batch
models.consensus.spec = models.paxos.consensus
models.counters.gossip:GossipCounter < invariants.counters
models.counters.shared:SharedCounter < invariants.counters
models.distributed_lock.spec = models.locks.distributed
models.gfs.spec > models.gfs.messages
models.gfs.spec:Gfs < invariants.gfs
models.gfs.upkeep:Upkeep < invariants.gfs
models.leader_election.bully:Bully < invariants.elections
models.leader_election.chang_roberts:ChangRoberts < invariants.elections
models.leader_election.ring_progress:RingProgress < invariants.elections
models.lock_service.spec = models.locks.service
models.locks.distributed_progress:DistributedLockProgress < invariants.progress
models.locks.service_progress:LockServiceProgress < invariants.progress
models.multi_paxos.spec = models.paxos.multi
models.multi_paxos_disk_loss.spec = models.paxos.multi_disk_loss
models.multi_paxos_system.spec = models.paxos.multi_system
models.paxos.multi:MultiPaxos < invariants.multi_paxos
models.paxos.progress:PaxosProgress < invariants.progress
models.paxos_system.spec = models.paxos.system
models.raft.membership:RaftMembership < invariants.raft_options
models.raft.progress:RaftProgress < invariants.progress
models.raft.sessions:RaftSessions < invariants.raft_options
models.raft.snapshots:RaftSnapshots < invariants.raft_options
models.raft_core.spec = models.raft.calibration
models.raft_election.spec = models.raft.election
models.raft_full.spec = models.raft.full
models.raft_membership.spec = models.raft.membership
models.raft_prevote.spec = models.raft.prevote
models.raft_reads.spec = models.raft.reads
models.raft_sessions.spec = models.raft.sessions
models.raft_snapshots.spec = models.raft.snapshots
models.raft_votes.spec = models.raft.election_proof
models.ring_leader_election.spec = models.leader_election.ring
models.sharding.chord:Chord < invariants.sharding
models.sharding.chord_system:ChordSystem < invariants.sharding
models.sharding.spec:Sharding < invariants.sharding
models.sharding.store:ShardedStore < invariants.sharding
models.three_phase_commit_late.spec = models.atomic_commit.three_phase_late
models.three_phase_commit_quorum.sites > models.atomic_commit.three_phase_sites
models.three_phase_commit_quorum.sites:QuorumCommit = models.atomic_commit.three_phase_quorum_flaws:SkeenQuorumCommit
models.three_phase_commit_quorum.spec = models.atomic_commit.three_phase_quorum
models.three_phase_commit_system.spec = models.atomic_commit.three_phase_system
models.transaction_commit.spec = models.atomic_commit.transaction
models.two_phase_commit.spec = models.atomic_commit.two_phase
models.two_phase_commit_backup.spec = models.atomic_commit.two_phase_backup
models.two_phase_commit_forgetting.spec = models.atomic_commit.two_phase_forgetting
models.two_phase_commit_forwarding.spec = models.atomic_commit.two_phase_forwarding
models.two_phase_commit_system.spec = models.atomic_commit.two_phase_system
models.voting.spec = models.paxos.voting
models.zab.election:Election < invariants.elections
reports.findings:Finding = reports.findings:ReportedFinding
reports.judged:Place = reports.judged:SourceLine
traces.* = traces.* raised=exceptions reading=judgement show=formatting
traces.* = traces.claims.* continuation lassos lifted shows=verification truths=properties unseen=hidden_values why_not=disabled
traces.* = traces.display.* code events mermaid printing render
traces.display.render:MOST_STEPS = traces.display.diagram:MOST_STEPS
traces.display.render:NEW = traces.display.changes:NEW
traces.* = traces.itf.* document generic=untyped itf_values=values var_types
traces.* = traces.replaying.* compare compared=coverage laps=fair_runs run tears=torn_steps
traces.itf > traces.itf.files
"""


def _rows() -> Iterator[list[str]]:
    for line in TABLE.strip().splitlines():
        old, sign, *new = line.split()
        if not old.endswith(".*"):
            yield [old, sign, *new]
            continue
        for names in (one.split("=") for one in new[1:]):
            yield [old.replace("*", names[0]), sign, new[0].replace("*", names[-1])]


_ROWS = list(_rows())
_MOVED = {f"quorate.{old}": f"quorate.{new[0]}" for old, sign, *new in _ROWS if sign == "="}
_SPLIT = [
    (f"quorate.{old}", *f"quorate.{one}".partition(":")[::2])
    for old, sign, *new in _ROWS
    if sign == ">"
    for one in new
]
_CLAIMS = [
    (*f"quorate.{old}".split(":"), f"quorate.{new[0]}") for old, sign, *new in _ROWS if sign == "<"
]
_CHANGED = {f"quorate.{old.partition(':')[0]}" for old, *_ in _ROWS} | {new for *_, new in _CLAIMS}
_PARENTS = {name.rsplit(".", up)[0] for name in _CHANGED for up in range(1, name.count("."))}


def _exported(module: ModuleType) -> list[str]:
    """List the names for `import *`, which does not see those that `__getattr__` supplies."""
    prefix = f"{module.__name__}:"
    names = {*vars(module), *(old.removeprefix(prefix) for old in _MOVED if old.startswith(prefix))}
    for old, new, listed in _SPLIT:
        if old == module.__name__:
            names.update(listed.split(",") if listed else _exported(importlib.import_module(new)))
    return sorted(name for name in names if not name.startswith("_"))


def _add_old_names(module: ModuleType) -> None:
    own, folders = vars(module).get("__getattr__"), vars(module).get("__path__", [])

    def find(name: str) -> Any:
        if name == "__all__":
            return _exported(module)
        if (key := f"{module.__name__}:{name}") in _MOVED:
            source, _, path = _MOVED[key].partition(":")
            return attrgetter(path)(importlib.import_module(source))
        # `from package import module` asks for an attribute first.
        if not name.startswith("__") and not PathFinder.find_spec(name, folders):
            for old, new, _ in _SPLIT:
                if old == module.__name__ and hasattr(home := importlib.import_module(new), name):
                    return getattr(home, name)
        if own is None:
            raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")
        return own(name)

    vars(module)["__getattr__"] = find


def _add_old_claims(loaded: str) -> None:
    """Make claims methods of their spec again, once both modules are there. Either comes first."""
    words = importlib.import_module("quorate.language.declare.declarations")
    for old, name, new in _CLAIMS:
        if loaded in (old, new) and (spec := vars(sys.modules.get(old, sys)).get(name)):
            claims = {
                words.given_name(claim) or key: claim
                for key, claim in vars(importlib.import_module(new)).items()
                if words.mark_of(claim) and words.subject_of(claim) == name
            }
            # Listings and results show the promises before the lemmas and witnesses.
            for key, claim in list(vars(spec).items()):
                if (mark := words.mark_of(claim)) and mark.role == "property":
                    delattr(spec, key)
                    claims.setdefault(key, claim)
            for key, claim in claims.items():
                setattr(spec, key, claim)


class _Changed(SourceFileLoader):
    """Loads a module that has lost names."""

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        _add_old_names(module)
        if any(module.__name__ in row for row in _CLAIMS):
            _add_old_claims(module.__name__)


class _Gone:
    """Loads a module that no longer has a file."""

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        if module.__name__ in _MOVED:
            sys.modules[module.__name__] = importlib.import_module(_MOVED[module.__name__])
        else:
            module.__file__ = None
            _add_old_names(module)

    def get_code(self, name: str) -> CodeType:
        """Serve `python -m` with an old name."""
        run = f"run_module({_MOVED.get(name)!r}, run_name='__main__', alter_sys=True)"
        return compile(f"from runpy import run_module; {run}" * (name in _MOVED), name, "exec")


class _Finder:
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name not in _CHANGED and name not in _PARENTS:
            return None
        found = PathFinder.find_spec(name, path)
        if found is None or found.origin is None:
            gone = name.count(".") > 1  # an editable install finds the top folders its own way
            loader: Any = _Gone()  # Importing its base class would take several milliseconds.
            return ModuleSpec(name, loader, is_package=name in _PARENTS) if gone else None
        if name in _CHANGED and isinstance(found.loader, SourceFileLoader):
            found.loader = _Changed(name, found.origin)
        return found


sys.meta_path.insert(0, _Finder())
