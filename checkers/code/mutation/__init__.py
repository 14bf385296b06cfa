"""Mutation testing of implementations."""
