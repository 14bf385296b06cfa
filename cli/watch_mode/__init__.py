"""Follows the files that a command reads, for `--watch` and `quorate explore`."""
