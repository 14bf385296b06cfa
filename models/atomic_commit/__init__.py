"""Atomic commitment: two-phase and three-phase commit."""
