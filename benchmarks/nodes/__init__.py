"""Benchmarks of nodes that run freely."""
