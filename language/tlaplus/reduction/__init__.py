"""Derives the `VIEW` and the `SYMMETRY` that are sound for some claims. Start at `reducer.py`."""
