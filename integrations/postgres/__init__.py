"""PostgreSQL in fault runs, alone and under the commit protocols, and the map of their logs."""
