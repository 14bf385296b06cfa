"""Locals: their stores, and how they get their types."""
