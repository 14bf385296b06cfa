"""PostgreSQL, by version 3 of its wire protocol."""
