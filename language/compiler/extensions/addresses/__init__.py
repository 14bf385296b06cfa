"""Follows mutable objects by their place in the state, in a second attempt at a step."""

from . import distinct, encoding, receivers, relocation, requests

__all__ = ["encoding", "distinct", "receivers", "relocation", "requests"]
