"""`try`: exceptions that are caught."""

from . import catching, raising

__all__ = ["catching", "raising"]
