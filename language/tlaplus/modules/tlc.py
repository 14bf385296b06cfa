"""Turns uses of TLC's own operators into functions of the state, where they can be that."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from ...base.kinds import SourceSpan
from ..core import terms
from ..core.specification import ConfiguredModule
from ..core.structure import parts_of
from ..core.terms import Builtin, Call, Definition, Literal, Name, Term
from ..core.uses import Level, UseTable
from ..core.values import FALSE, TRUE, Function, Value
from ..library.index import HAS_VARIABLE, RANDOM, VARIABLE

_REVISION = Function(
    count=8881,
    timestamp=1777481289,
    date="2026-04-29T16:48:09.0Z",
    tag="cc6b616",
    calver="2026.04.29.164809",
)
"""The TLC with which Quorate is compared."""
_COMPOSITION = "-Dtlc2.tool.impl.Tool.cdot"
_LEVEL = "TLCLevel"


def builtin_of(name: str, arguments: tuple[Term, ...], span: SourceSpan) -> Builtin:
    """A built-in operator. One that needs a single variable of `IOEnv` reads only that."""
    match name, arguments:
        case "apply", (Builtin("IOEnv"), key):
            return Builtin(VARIABLE, (key,), span)
        case r"\in" | r"\notin", (key, Builtin("DOMAIN", (Builtin("IOEnv"),))):
            test = Builtin(HAS_VARIABLE, (key,), span)
            return test if name == r"\in" else Builtin("~", (test,), span)
        case "TLCGetOrDefault", _:
            return Builtin("TLCGet", arguments, span)
    return Builtin(name, arguments, span)


class TlcUses:
    """The uses of the level and of random operators in a spec."""

    def __init__(self) -> None:
        self._level: Definition | None = None
        self._draws: dict[Term, int] = {}
        self._configuration = Function(mode="bfs", worker=1, seed="0", fingerprint="0", install="")

    def noted(self, term: Term) -> Term:
        """The term that stands for the use of an operator."""
        match term:
            case Builtin("TLCGet", (Literal("config"),)):
                return Literal(self._configuration, term.span)
            case Builtin("TLCGet", (Literal("revision"),)):
                return Literal(_REVISION, term.span)
            case Builtin("TLCGet", (Literal(str(option)),)) if option.startswith("-D"):
                # TLC gives the name of an option that is not set.
                return Literal("true" if option == _COMPOSITION else option, term.span)
            case Builtin("TLCGet", (Literal("level"),)):
                return self._level_at(term.span)
            case Builtin(name) if name in RANDOM:
                self._draws[term] = len(self._draws)
        return term

    def _level_at(self, span: SourceSpan) -> Call:
        read = Builtin("TLCGet", (Literal("level", span),), span)
        self._level = self._level or Definition('TLCGet("level")', (), read, span)
        return Call(self._level, (), span)

    def _bound_by_level(self, module: ConfiguredModule) -> None:
        """When a constraint judges a state, the diameter is at least the level before that."""
        others = replace(module, constraints=()).formulas, module.postconditions
        shared = {id(part) for part in parts_of(others)}
        for part in parts_of(module.constraints):
            match part:
                case Builtin("TLCGet", (Literal("diameter"),), span) if id(part) not in shared:
                    level = self._level_at(span)
                    one = Literal(1, span)
                    is_first = Builtin("=", (level, one), span)
                    part.name = "-"
                    part.arguments = level, terms.Case(((is_first, Literal(0, span)),), one, span)

    def configure(self, seed: int, check_deadlock: bool | None, more: Mapping[str, Value]) -> None:
        """Complete `TLCGet("config")`, before any term is evaluated."""
        self._configuration["seed"] = str(seed)
        if check_deadlock is not None:  # Otherwise a switch decides, which a module does not know.
            self._configuration["deadlock"] = TRUE if check_deadlock else FALSE
        self._configuration.update(more)

    def with_level(self, module: ConfiguredModule) -> ConfiguredModule:
        """The module with a further variable for the level, if a checked formula reads that."""
        if self._configuration["mode"] == "bfs":
            self._bound_by_level(module)
        else:
            module = replace(module, is_simulated=True)
        level = self._level
        if level is None or not module.variables or level not in parts_of(module.formulas):
            return module
        name = _LEVEL
        while any(variable.name == name for variable in module.variables):
            name += "_"
        variable = level.body = terms.Variable(name, len(module.variables), level.span)
        return replace(module, variables=(*module.variables, variable), level=variable)

    def add_salts(self, definitions: Iterable[Definition], module: ConfiguredModule) -> None:
        """Give each draw all that it varies with: its place, bound names and an action's state."""
        if not self._draws:
            return
        uses = UseTable()
        state = tuple(variable for variable in module.variables if variable is not module.level)
        outermost = [definition for definition in definitions if not definition.is_local]
        actions = {it for it in outermost if uses.of_definition(it).level is Level.ACTION}
        for definition in outermost:
            seed = Literal(module.seed, definition.span)
            self._salt(definition.body, (seed, *state) if definition in actions else (seed,), ())

    def _salt(self, term: Term, salt: tuple[Term, ...], bound: tuple[Name, ...]) -> None:
        for part in terms.subterms(term):
            own = term.names if isinstance(term, terms.Binding) and part is term.body else ()
            self._salt(part, salt, bound + own)
        if isinstance(term, terms.Let):
            for definition in term.definitions:
                self._salt(definition.body, salt, bound)
        if isinstance(term, Builtin) and term in self._draws:
            place = Literal(self._draws.pop(term), term.span)
            names = (terms.Reference(name, (), term.span) for name in bound)
            term.arguments += (Builtin("tuple", (place, *salt, *names), term.span),)
