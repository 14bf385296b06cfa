"""Runs one check, conformance test or replay, and prints and saves its result."""
