"""The kernel of `--engine swarm`. `stateful/swarm/` makes its tables, and reads its runs."""
