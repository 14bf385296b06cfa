"""Mutation testing of specs."""
