"""The package and the folder of the language, by which its own code is told from the author's."""

import os

LANGUAGE_PACKAGE = __name__.rsplit(".", 2)[0]
LANGUAGE_FOLDER = os.path.dirname(os.path.dirname(__file__)) + os.sep
