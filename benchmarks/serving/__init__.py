"""Benchmarks of running nodes."""
