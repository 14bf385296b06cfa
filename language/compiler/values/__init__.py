"""Builds the IR for operations on values, by their type. Handlers share these."""
