"""`manifest.toml`: the instances of a model and their expected results.

Built-in and user models share this format. Reading it imports nothing: specs, properties and
adapters remain names until they are needed. `entries.py` has the keys of each table, and
`reading.py` puts them together.

A spec that extends another inherits the claims that the base's manifest lists outside the class,
except for witnesses and those under `asked_for`. To inherit none, its manifest lists its own, under
`[[properties]]` or `invariants`. Without a manifest it can use the instances, implementations and
logs of the base, but not their expected results.

A TLA+ module has no flaws, so a known mistake is an instance with `expected = "violated"`. An
instance checks what its configuration says. If it lists `properties`, it needs `deadlock = true` to
keep the check for deadlock.
"""

from quorate.language.declare.flaws import MANIFEST

from .entries import (
    DEADLOCK,
    FAMILIES,
    TEST_LANGUAGES,
    DefectEntry,
    ImplementationEntry,
    InstanceEntry,
    LogEntry,
    ManifestError,
    MeasureEntry,
    PropertyEntry,
    RefiningCodeEntry,
    RunEntry,
    SurvivorEntry,
)
from .reading import (
    RATE_TABLES,
    Manifest,
    describes_a_model,
    load,
    read_table,
)

__all__ = [
    "DEADLOCK",
    "DefectEntry",
    "FAMILIES",
    "ImplementationEntry",
    "InstanceEntry",
    "LogEntry",
    "MANIFEST",
    "Manifest",
    "ManifestError",
    "MeasureEntry",
    "PropertyEntry",
    "RATE_TABLES",
    "RefiningCodeEntry",
    "RunEntry",
    "SurvivorEntry",
    "TEST_LANGUAGES",
    "describes_a_model",
    "load",
    "read_table",
]
