"""Serves sans-IO cores: their contract with a driver, durable logs, and nodes as processes."""
