"""`manifest.toml`: the instances of a model and their expected results.

Built-in and user models share this format. Reading it imports nothing: specs, properties and
adapters remain names until they are needed. `entries.py` has the keys of each table, and
`reading.py` puts them together.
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
