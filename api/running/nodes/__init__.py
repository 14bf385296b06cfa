"""Tests free nodes: their cluster, the traces that steer them, the verdict and saved failures."""

from .clusters import tester_of
from .guides import guides_of

__all__ = ["guides_of", "tester_of"]
