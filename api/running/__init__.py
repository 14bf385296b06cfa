"""Runs one check, campaign or replay, words its verdict and saves its traces."""
