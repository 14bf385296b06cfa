"""The roles of a spec's names: its nodes, its network, its bounds, and so on.

`Instance.roles` is the one value that checkers and diagrams ask. It is a `SpecRoles` of `table.py`,
which guesses only from the words in `words.py`.

No role changes a verdict on the spec itself. Unless a manifest declares them, these are derived:

| role | derived from |
| --- | --- |
| `nodes` of a class | its `Nodes` |
| `nodes` of a module | sets of model values, a crash's first parameter, and PlusCal's processes |
| `network` | the library's networks, or the one variable with the message that a delivery takes |
| `senders`, `receivers` | a message's method `route()` |
| `type_fields` | a message's class, or a string at the start of a tuple |
| `bounds` | `within`, declared sizes and `grow`, which count even beside a declaration |

The kind of a step, such as a crash or a delivery, is never guessed. It comes from the decorator, or
from a manifest's `[kinds]`.

`traces/participants/` applies the roles to steps, and `checkers/code/roles/` derives those that
need a sample of the spec's steps. Whoever lets a guess skip a test or excuse a failure has to
report `SpecRoles.doubt`.
"""
