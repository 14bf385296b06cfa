"""Tries the loops over sets whose rounds may not commute in every order, at run time."""

from . import placement

__all__ = ["placement"]
