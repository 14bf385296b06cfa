"""The judge: decides whether a spec explains a history of code. It runs none of that code.

`steps` has the spec's side, and `calls` reads the calls out of a history. `explanations` lets them
take effect in every order, and `judging` holds the results against the observations. `messages`
and `half_steps` have what a fault may leave behind, and `processes` follows free runs.
`reactions` judges a single step that may be forbidden, and `claims` any state that code shows.
`monitor` sees to it that each step of a session is judged or named, whatever becomes of its run.
`choices` keeps the runs that fit code which makes choices, and `keys` does so for several keys.
`background` does so for code that takes steps by itself, which `nearest` finds.
`halfway` has the values within a step.
`timers` follows code that runs by itself as time passes.

A class's steps are taken under CPython even if it is compiled. Steps have results only there, and
no verdict on code can then depend on the compiler.
"""

from .judging import Judge, Judgement

__all__ = ["Judge", "Judgement"]
