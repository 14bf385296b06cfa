"""The compiler: a spec class to typed IR, with diagnostics.

Start reading at `translation.py`, then `driver.py`, `core/builder.py` and `dispatch/tables.py`.

Compiled code copies what it stores. `checks/unsafe_stores.py` lists the stores for which that may
matter, and `Instance.watched()` gives IR in which a step traps once it has run one. Every engine
finds traps, so none knows about sharing; `api/running/second_opinion.py` hands the check to CPython
when it sees this one. If a user's program calls an engine directly, `@entry_point` does that, in
`second_opinion/direct_calls.py`. Commands and other engines call `engine_alone`, or
`explore_compiled`.

Handlers are looked up in `dispatch/tables.py`, talk to the `Builder`, and never import each other.
They share the helpers in `values/` (operations by type), `variables/` (locals), `changes/` (stores)
and `functions/` (inlining). Each rarer construct, such as `try` or `heapq`, is a module or package
in `extensions/` that is imported when a spec uses it. Without it the construct is refused and runs
under CPython. No built-in model needs an extension. An analysis keeps its state in a class of its
own, as in `unit[AliasTable]`, and its facts about syntax under a `SyntaxFact` that it declares.

`translation.py` splits a class into units, which are its actions, claims and initial values.
`language/syntax/` finds the function of a unit, and rewrites it into fewer forms. `build/` and
`primitives/` walk it, while `analysis/` follows aliases, effects and the order of sets. `checks/`
refuses what would notice that values are copies, and `passes/` finishes the IR. The compiler never
sees a `@process`, which `language/process/` has already turned into actions.
"""
