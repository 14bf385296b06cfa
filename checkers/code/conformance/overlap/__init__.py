"""Steps that overlap, on the scheduled loop, with the spec as the oracle.

`cases` picks the steps, `running` runs them under the search of `checkers/code/interleaving`, and
`judging` asks if some order of the spec's steps explains what the code has returned and shown.
"""
