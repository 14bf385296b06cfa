"""PostgreSQL under the commit protocols: their fault run, and the map of their logs."""
