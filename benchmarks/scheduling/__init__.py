"""Benchmarks of `quorate interleave`."""
