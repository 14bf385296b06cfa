"""Judges specs and implementations against their manifests, for `ci`, `report` and `mutate`."""
