"""Atomic commit across PostgreSQL databases. Needs the extra `postgres`."""
