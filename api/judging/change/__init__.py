"""Compares a design with an earlier revision, and checks the earlier claims on it.

The two revisions never share a process. Each is read into an outline of plain text, and the claims
of the earlier outline are compiled again beside today's classes.
"""
