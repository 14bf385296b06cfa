"""The kernels of random runs: `walk` for `--engine swarm`, and `simulate` for TLC's `-simulate`."""
