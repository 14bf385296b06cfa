"""Engines that judge a spec."""
