"""Utilities that know nothing of specs: files, TOML, deadlines, child processes and Ray."""
