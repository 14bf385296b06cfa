"""Lifting: turns a trace of an abstract spec into a run of a spec that refines it."""
