"""The package and the folder of the language, by which its own code is told from the author's."""

import os

from quorate.support.installation import Owner, file_owner

LANGUAGE_PACKAGE = __name__.rsplit(".", 2)[0]
LANGUAGE_FOLDER = os.path.dirname(os.path.dirname(__file__)) + os.sep

ENVIRONMENT = f"{__name__.partition('.')[0]}.models.environment."
"""The beginning of the names of the modules with the library's mixins and locks."""


def is_built_in(file: str) -> bool:
    """True for a file of the language or of Python's library."""
    return file.startswith(LANGUAGE_FOLDER) or file_owner(file) is Owner.PYTHON
