"""The table of old module paths and names, and the import hook that keeps them working."""
