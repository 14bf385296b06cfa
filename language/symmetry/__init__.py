"""Decides whether a spec treats interchangeable nodes alike."""
