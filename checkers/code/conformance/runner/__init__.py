"""The runner, which takes the runs that the stages propose."""
