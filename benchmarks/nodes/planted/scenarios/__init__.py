"""Scripted runs of a small Raft cluster, each of which shows the harm of one planted mistake."""
