"""Looks into the formulas of a module: why they are false, and how they could be wrong."""
