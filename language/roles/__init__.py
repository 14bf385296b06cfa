"""The roles of a spec's names: its nodes, its network, its bounds, and so on.

`Instance.roles` is the one value that checkers and diagrams ask. It is a `SpecRoles` of `table.py`,
which guesses only from the words in `words.py`.
"""
