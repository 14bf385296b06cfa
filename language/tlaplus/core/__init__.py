"""The values, terms and specifications that all stages share."""
