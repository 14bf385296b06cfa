"""The standard modules and the commonly used CommunityModules, written in TLA+.

To add an operator, define it in its module here. Use folds rather than recursion, so that it
compiles. An operator that cannot be written in TLA+ is a primitive, and is declared as a
`CONSTANT`. It needs a meaning in both `../evaluation/` and `../translation/`, or a reason in
`index.py` why it is refused.

Then add a rule for the operator to `tests/language/tlaplus/generated/rules.txt`. The deep tests
compare the expressions that are generated from those rules with TLC. Other people's specs stay
outside the repository: the programs in `benchmarks/tlaplus/` take a folder of them.
"""
