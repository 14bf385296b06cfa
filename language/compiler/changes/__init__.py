"""Stores to the state, changes in place, and the order of effects in a statement."""
