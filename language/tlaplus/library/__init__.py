"""The standard modules and the commonly used CommunityModules, written in TLA+."""
