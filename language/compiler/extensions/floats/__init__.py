"""Floats inside an expression, infinity, and the functions of `math` and `statistics`."""

from . import formulas, infinity, quotients

__all__ = ["formulas", "infinity", "quotients"]
