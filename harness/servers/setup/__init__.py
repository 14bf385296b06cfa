"""Starts servers, and keeps the databases that runs are given. Start reading at `urls.py`."""
