"""Benchmarks behind the documented figures for speed and memory."""
