"""Finds the file of a module, and parses it once."""

from __future__ import annotations

import linecache
import os
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cache, lru_cache
from pathlib import Path

from quorate.support.files import STRAY_BYTE
from quorate.support.suggestions import brief, suggestion

from ...base.diagnostics import Code, Diagnostic
from ..library.index import module_paths
from ..syntax import tree
from ..syntax.algorithms import ALGORITHM, TranslationStatus
from ..syntax.errors import error
from ..syntax.parsing import HEADER, parse_module
from ..syntax.tokens import Token, source_text
from . import standard

PATH_VARIABLE = "QUORATE_TLA_PATH"
MAX_MEGABYTES = 8


@dataclass(eq=False)
class ModuleFile:
    """A parsed module, with the text of its whole file."""

    module: tree.Module
    tokens: list[Token]
    warnings: list[Diagnostic]
    text: str
    path: Path
    is_library: bool = False
    translation: TranslationStatus = field(default_factory=TranslationStatus)

    @property
    def name(self) -> str:
        """The name in the module's first line."""
        return self.module.head.name

    def require_name_of_file(self, code: Code) -> None:
        """Raise SpecErrors with a code, unless the module is named as its file is."""
        if self.name != self.path.stem:
            message = f"the module in {self.path.name} is called {self.name}"
            advice = "a module and its file must have the same name"
            raise error(code, message, self.module.head.span, advice)


def bytes_of(path: Path) -> bytes:
    """The content of a module or a configuration. Raises SpecErrors."""
    try:
        with path.open("rb") as file:
            data = file.read((MAX_MEGABYTES << 20) + 1)
    except OSError as failure:
        raise error(Code.SOURCE, f"cannot read {path}: {failure.strerror}", None) from None
    if len(data) > MAX_MEGABYTES << 20:
        raise error(Code.SIZE, f"{path} is larger than {MAX_MEGABYTES} MB", None)
    return data


def text_of(path: Path) -> str:
    """The text of a module or a configuration. Raises SpecErrors.

    Public specs have Latin-1 in their comments, so stray bytes are kept. No token may have one.
    """
    data = bytes_of(path)
    text = source_text(data, str(path))
    if path.suffix == ".launch":
        from ..syntax.toolbox import model_text

        text = model_text(data)
        # A diagnostic finds the line for its caret there.
        linecache.cache[str(path)] = len(text), None, text.splitlines(keepends=True), str(path)
    return text.replace("\r\n", "\n").replace("\r", "\n")


def printable_text_of(path: Path) -> str:
    """`text_of` a module that has been parsed, with U+FFFD for the stray bytes in its comments."""
    return STRAY_BYTE.sub("\ufffd", text_of(path))


def definitions_of(module: tree.Module) -> dict[str, tree.Declared]:
    """The names that a module itself defines or declares, without local ones."""
    heads: list[tree.Declared] = []
    for unit in module.units:
        if isinstance(unit, tree.Declaration):
            heads += unit.names
        elif isinstance(unit, tree.Definition | tree.Instance) and unit.head is not None:
            heads.append(unit.head)
    return {head.name: head for head in heads}


@lru_cache(maxsize=32)  # Each instance of a module reads it again.
def _parsed(path: Path, text: str, start: int, translates: bool) -> ModuleFile:
    parsed = parse_module(text, str(path), start)
    status = TranslationStatus()
    if algorithm := ALGORITHM.search(text, start):
        from ..pluscal.reading import reconciled

        parsed, status = reconciled(parsed, text, str(path), algorithm.start(), translates)
    return ModuleFile(parsed.module, parsed.tokens, parsed.warnings, text, path, translation=status)


def _loaded(
    path: Path, text: str, start: int = 0, is_library: bool = False, translates: bool = True
) -> ModuleFile:
    file = _parsed(path, text, start, translates)
    warnings = list(file.warnings)
    overrides = (f"{path.stem}.class", f"{path.stem}.java", "tlc2/overrides")
    found = [name for name in overrides if not is_library and os.path.exists(path.parent / name)]
    if found:
        message = f"{found[0]} is not run: the definitions of this module are used instead"
        warnings.append(Diagnostic(Code.IMPORT, message, file.module.head.span))
    return replace(file, warnings=warnings, is_library=is_library)


class ModuleFinder:
    """Looks beside the root module, on the search path, in the root's file and in our library.

    If it `translates`, a module with an algorithm gets the translation that its file lacks.
    `texts` are read in place of their files.
    """

    def __init__(
        self,
        root: Path,
        search_path: Iterable[str | Path] = (),
        preferred: Iterable[Path] = (),
        translates: bool = True,
        texts: Mapping[Path, str] | None = None,
    ) -> None:
        self._texts = texts or {}
        self.translates = translates
        listed = filter(None, os.environ.get(PATH_VARIABLE, "").split(os.pathsep))
        self._folders = [*preferred, root.parent, *map(Path, search_path), *map(Path, listed)]
        self.root = self.top = self._loaded(root)
        self.sources = {self.root.name: self.root}

    def extend_root(self, launch: Path) -> None:
        """Put a model of the Toolbox on `top` of the root module."""
        top = self.top = self._loaded(launch)
        top.module = top.module._replace(extends=(self.root.module.head, *top.module.extends))
        self.sources[top.name] = top

    def _loaded(self, path: Path, start: int = 0) -> ModuleFile:
        text = self._texts.get(path) or text_of(path)
        return _loaded(path, text, start, translates=self.translates)

    def find(self, head: tree.Declared, user: ModuleFile) -> ModuleFile:
        """The module that `user` names. Our library uses only its own modules."""
        is_ours = user.is_library or head.name in standard.NUMBERS
        if is_ours and (source := self.in_library(head.name)):
            return source
        if head.name not in self.sources:
            self.sources[head.name] = self._searched(head)
        return self.sources[head.name]

    def _searched(self, head: tree.Declared) -> ModuleFile:
        for folder in self._folders:
            path = folder / f"{head.name}.tla"
            # The folder is listed, so that `--watch` notices a module that comes to hide another.
            if path in folder.glob("*.tla"):
                source = self._loaded(path)
                source.require_name_of_file(Code.DECLARATION)
                return source
        for header in HEADER.finditer(self.root.text):
            if header[1] == head.name:
                return self._loaded(self.root.path, header.start())
        if ours := self.in_library(head.name):
            return ours
        known = [path.stem for folder in self._folders for path in folder.glob("*.tla")]
        name = brief(head.name)
        advice = f"put {name}.tla beside {self.root.path.name}, or its folder in {PATH_VARIABLE}"
        if close := suggestion(name, [*known, *module_paths()], cutoff=0.8):
            advice = f"{close} If not, {advice}"
        raise error(Code.IMPORT, f"cannot find the module {name}", head.span, advice)

    @staticmethod
    @cache
    def in_library(name: str) -> ModuleFile | None:
        """Our module of a name."""
        path = module_paths().get(name)
        return _loaded(path, text_of(path), is_library=True) if path else None

    def library_module_with(self, name: str) -> str | None:
        """The module of our library that defines a name. Standard modules come first."""
        for module in (*standard.MODULES, *module_paths()):
            if name not in text_of(module_paths()[module]):  # This saves parsing all of them.
                continue
            source = self.in_library(module)
            if source is not None and name in definitions_of(source.module):
                return module
        return None

    def has_parameters(self, source: ModuleFile) -> bool:
        """True if a module, or one that it extends, declares constants or variables."""
        reached = [source]
        for current in reached:
            for unit in current.module.units:
                if isinstance(unit, tree.Declaration) and (
                    unit.is_variable or not current.is_library
                ):
                    return True
            bases = [self.find(head, current) for head in current.module.extends]
            reached += [base for base in bases if base not in reached]
        return False
