"""Invariant inference: finds auxiliary invariants that make a property inductive."""
