"""Learns from a design's steps which variables hold its messages, and which say who is up."""
