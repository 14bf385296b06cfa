"""Numerical methods for sparse Markov chains. They know nothing of specs."""
