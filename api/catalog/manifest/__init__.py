"""`manifest.toml`: the instances of a model and their expected results.

Built-in and user models share this format. Reading it imports nothing: specs, properties and
adapters remain names until they are needed. `entries.py` has the keys of each table, and
`reading.py` puts them together.
"""

from quorate.language.declare.flaws import MANIFEST

from .entries import (
    CODE_EXPECTED,
    DEADLOCK,
    EXPECTED,
    FAMILIES,
    TEST_LANGUAGES,
    DefectEntry,
    ImplementationEntry,
    InstanceEntry,
    LimitEntry,
    LogEntry,
    ManifestError,
    ManifestSpecEntry,
    MeasureEntry,
    NodesEntry,
    OutOfReachEntry,
    PropertyEntry,
    RefiningCodeEntry,
    RunEntry,
    SurvivorEntry,
)
from .reading import (
    RATE_TABLES,
    SMALL,
    SURVIVORS,
    Manifest,
    describes_a_model,
    entry_of,
    load,
    read_table,
)

__all__ = [
    "CODE_EXPECTED",
    "DEADLOCK",
    "DefectEntry",
    "EXPECTED",
    "FAMILIES",
    "ImplementationEntry",
    "InstanceEntry",
    "LimitEntry",
    "LogEntry",
    "MANIFEST",
    "Manifest",
    "ManifestError",
    "ManifestSpecEntry",
    "MeasureEntry",
    "NodesEntry",
    "OutOfReachEntry",
    "PropertyEntry",
    "RATE_TABLES",
    "RefiningCodeEntry",
    "RunEntry",
    "SMALL",
    "SURVIVORS",
    "SurvivorEntry",
    "TEST_LANGUAGES",
    "describes_a_model",
    "entry_of",
    "load",
    "read_table",
]
