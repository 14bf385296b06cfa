"""Kernels on the graph of a finished search. Only checks that need them load their bitcode."""
