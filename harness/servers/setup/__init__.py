"""Starts servers and keeps the databases that runs are given, for `harness/server_urls.py`."""
