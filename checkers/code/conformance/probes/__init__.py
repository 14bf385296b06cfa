"""Probes run a step alone, to find the points at which it can crash or meet another.

In a threaded service, `sections` tells which of them are alike, with the help of `footprints`,
`shared_memory` and `reads`.

For an adapter that declares no hosts, `probing`, `writes` and `power_loss` infer the node. That
inference is a fallback and gets no more rules.
"""
