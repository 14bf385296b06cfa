"""Mutation testing of specs and implementations."""
