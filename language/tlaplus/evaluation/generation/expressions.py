"""Writes the code for values and conditions. Each operation that can fail gets its own line."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ...core import terms
from ...core.terms import Binder, Term
from ...core.values import Boolean, ModelValue
from ...core.warnings import missing_key
from ...library.index import REFUSED
from ..runtime.lazy import MAX_ENUMERATED, Lazy
from .calls import CallWriter
from .facts import LOOPS, is_recursive_function
from .hoisting import LoopInvariants
from .program import Mode, Program
from .scopes import Closure, Operand, Phase, Scope, Thunk
from .writer import listing

NO_ARM = "no condition of this CASE is true, and it has no OTHER"

_SHORT_LOOP = 32
_NEGATIONS = {"#": "=", r"\notin": r"\in"}
_CONNECTIVES = frozenset(
    {"/\\", "\\/", "=>", "~", "UNCHANGED", "ENABLED", "[]_", "<<>>_", r"\cdot", *_NEGATIONS}
)
_LAZY_ONLY_FROM_LAZY = frozenset({r"\cup", r"\cap", "\\", "DOMAIN", "apply"})


def built(name: str, source: Term, *arguments: Term) -> terms.Builtin:
    """A new term at the place of another."""
    return terms.Builtin(name, arguments, source.span)


def later_arms(term: terms.Case) -> Term | None:
    """The result of a `CASE` whose first condition is false."""
    return terms.Case(term.arms[1:], term.other, term.span) if term.arms[1:] else term.other


class ExpressionWriter(CallWriter):
    """Writes statements that compute terms, within the function for the term `root`."""

    def __init__(self, program: Program, root: Term) -> None:
        super().__init__(program)
        self._root = root
        self.root_inputs: frozenset[str] = frozenset()

    def value(self, term: Term, scope: Scope) -> str:
        """Write code for a term's value."""
        return self.operand(term, scope, Mode.VALUE).code

    def lazy(self, term: Term, scope: Scope) -> Operand:
        """Write code for a term's value, which may be lazy."""
        return self.operand(term, scope, Mode.LAZY)

    def test(self, term: Term, scope: Scope) -> str:
        """Write code for a condition, as a `bool`."""
        return self.operand(term, scope, Mode.TEST).code

    def operand(self, term: Term, scope: Scope, mode: Mode) -> Operand:
        """Write code for a term. A loop computes what it does not change only once."""
        if known := self._known(term, scope):
            return self._converted(known, term, mode)
        inputs = self.invariant_inputs(term, scope)
        if not inputs:
            return self._converted(self._computed(term, scope, mode), term, mode)
        with self.first_time(inputs, term) as cache:
            code, kind = self._converted(self._computed(term, scope, mode), term, mode)
            self.line(f"{cache} = {code}", term)
        return Operand(cache, kind)

    def _converted(self, result: Operand, term: Term, mode: Mode) -> Operand:
        code, kind = result
        if mode is Mode.TEST:
            if kind is bool:
                return result
            test = f"{code} is TRUE or {code} is not FALSE and truth({code})"
            return Operand(self.store(test, term), bool)
        if kind is bool:
            return Operand(self.store(f"TRUE if {code} else FALSE", term), Boolean)
        if kind is Lazy and mode is Mode.VALUE:
            whole = f"{code}.whole() if isinstance({code}, Lazy) else {code}"
            return Operand(self.store(whole, term))
        return result

    def _computed(self, term: Term, scope: Scope, mode: Mode) -> Operand:
        if self.is_deep or self._deserves_memo(term, scope):
            return self._called(term, scope, mode)
        match term:
            case terms.Variable():
                return Operand(self.variable(term, scope))
            case terms.Builtin():
                return self._builtin(term, scope, mode)
            case terms.Call() | terms.Reference() | terms.Let():
                return self._body(term, scope, mode)
            case terms.Binding():
                return self._binding(term, scope, mode)
            case terms.Record():
                return self._record(term, scope, mode)
            case terms.Except() if mode is Mode.LAZY and self.facts(term).has_infinite_set:
                return self._lazy_except(term, scope)
            case terms.Except():
                return self._except(term, scope)
            case terms.Case():
                return self._case(term, scope, mode)
            case terms.Labelled():
                return self.operand(term.body, scope, mode)
        return self._refused("an operator is no value", term)

    def _deserves_memo(self, term: Term, scope: Scope) -> bool:
        """True if a loop repeats its result more often than the function around it does."""
        is_loop = isinstance(term, terms.Binding) or (
            isinstance(term, terms.Builtin) and term.name in LOOPS
        )
        if not is_loop or not self.reads_state(term, scope):
            return False
        inputs = self.inputs(term, scope)
        if not self.root_inputs:
            return bool(inputs)
        return bool(inputs) and term is not self._root and not self.root_inputs <= inputs

    def _known(self, term: Term, scope: Scope) -> Operand | None:
        """The value of a term that is a constant, or that the scope holds."""
        value = self.program.folded(term)
        if value is not None:
            kind = Lazy if isinstance(value, Lazy) else type(value)
            if kind is ModelValue and (value.type_letter or self.program.has_unknowns):
                kind = object  # Its comparisons can fail, so they get no special code.
            return Operand(self.program.named(value), kind)
        held = self.held(term, scope)
        if held is None and term is not self._root and self.facts(term).is_constant:
            if isinstance(term, terms.Call) and not term.arguments:
                held = Thunk(self.program.constant_thunk(term.definition.body))
            elif self.loops or scope.meanings or not self.facts(self._root).is_constant:
                held = Thunk(self.program.constant_thunk(term))
        if not isinstance(held, Thunk):
            return held
        result = self.store(f"{held.code}[0]", term)
        with self.within(term):
            self.line(f"if {result} is None: {result} = {held.code}[1]({held.code})", term)
        return Operand(result, Lazy)

    def _called(self, term: Term, scope: Scope, mode: Mode) -> Operand:
        kind = {Mode.TEST: bool, Mode.LAZY: Lazy, Mode.VALUE: object}[mode]
        return Operand(self.store(self.call(term, scope, mode), term), kind)

    def _refused(self, message: str, term: Term) -> Operand:
        self.line(self.failure(message), term)
        return Operand("FALSE")

    def _body(
        self, term: terms.Call | terms.Reference | terms.Let, scope: Scope, mode: Mode
    ) -> Operand:
        body, inner = self.entered(term, scope)
        with self.within(term):
            if isinstance(term, terms.Call):
                if is_recursive_function(term.definition) and not term.arguments:
                    assert isinstance(body, terms.Binding)
                    return self._lazy_function(body, inner, term.definition)
                if term is not self._root and not self.is_small(body):
                    return self._called(body, inner, mode)
                if term.arguments and (
                    term.definition.is_recursive or self._is_looked_up(body, inner)
                ):
                    return self._called(body, inner, mode)
            return self.operand(body, inner, mode)

    def _is_looked_up(self, body: Term, scope: Scope) -> bool:
        """True for an operator with a loop over its arguments, which many calls have in common."""
        return not self.reads_state(body, scope) and bool(self.inputs(body, scope))

    def variable(self, term: terms.Variable, scope: Scope) -> str:
        """Write code that reads a variable."""
        result = self.store(f"{scope.state}[{term.index}]", term)
        if scope.phase is not Phase.CURRENT:
            name = f"{term.name}'" if scope.phase is Phase.NEXT else term.name
            failure = self.failure(f"{name} is read before it is given a value")
            self.line(f"if {result} is None: {failure}", term)
        return result

    def _case(self, term: terms.Case, scope: Scope, mode: Mode) -> Operand:
        condition, first = term.arms[0]
        branches = {f"if {self.test(condition, scope)}": first, "else": later_arms(term)}
        result = self.fresh()
        kinds = set()
        for header, branch in branches.items():
            with self.block(header, term):
                if branch is None:
                    self._refused(NO_ARM, term)
                    continue
                code, kind = self.operand(branch, scope, mode)
                self.line(f"{result} = {code}", branch)
                kinds.add(kind)
        if len(kinds) == 1:
            return Operand(result, kinds.pop())
        return Operand(result, Lazy if Lazy in kinds else object)

    # Records and functions

    def _record(self, term: terms.Record, scope: Scope, mode: Mode) -> Operand:
        named = self.program.named
        if term.is_set:
            parts = {field: self.lazy(part, scope).code for field, part in term.fields}
            fields = tuple(self.program.order.sorted(parts))
            code = f"records({named(fields)}, {listing(parts[field] for field in fields)})"
            return Operand(self.store(code, term), Lazy)
        if mode is Mode.LAZY and self.facts(term).has_infinite_set:
            return self._structure(term, term.fields, scope)
        pairs = [f"{named(field)}: {self.value(part, scope)}" for field, part in term.fields]
        return Operand(self.store(f"Function({{{listing(pairs)}}})", term))

    def _structure(self, term: Term, parts: Sequence[tuple[object, Term]], scope: Scope) -> Operand:
        pairs = [f"{self.program.named(key)}: {self.lazy(part, scope).code}" for key, part in parts]
        return Operand(self.store(f"structure({{{listing(pairs)}}}, ordered)", term), Lazy)

    def _except(self, term: terms.Except, scope: Scope) -> Operand:
        old = self.value(term.function, scope)
        result = self.store(old, term)
        levels = []
        for key in [self.value(part, scope) for part in term.path]:
            levels.append((old, key))
            old = self.store(f"None if {old} is None else lookup({old}, {key})", term)
        with self.block(f"if {old} is not None", term):
            new = self.value(term.value, scope.extended({term.old: Operand(old)}))
            for function, key in reversed(levels):
                self.line(f"{result} = updated({function}, {key}, {new})", term)
                new = result
        self.line(f"else: warn({self.program.named(missing_key(term))})", term)
        return Operand(result)

    def _lazy_except(self, term: terms.Except, scope: Scope) -> Operand:
        function = self.lazy(term.function, scope).code
        path = listing([self.value(part, scope) for part in term.path])
        inner = scope.extended({term.old: Operand("item", Lazy)})
        new = self.callback(term.value, inner, Mode.LAZY, "item")
        return Operand(self.store(f"excepted({function}, ({path}), {new}, ordered)", term), Lazy)

    def _lazy_function(
        self, term: terms.Binding, scope: Scope, definition: terms.Definition | None = None
    ) -> Operand:
        domains = [domain.code for domain in self.domains(term, scope)]
        domain = domains[0] if len(domains) == 1 else f"tuples({listing(domains)})"
        result = Operand(self.store(f"LazyFunction({domain}, ordered)", term), Lazy)
        if definition is not None:
            scope = scope.extended({definition: result})
        self.line(f"{result.code}.compute = {self._for_element(term, scope, Mode.LAZY)}", term)
        return result

    # Bound variables

    def domains(self, term: terms.Binding, scope: Scope) -> list[Operand]:
        """Write code for the sets that some variables range over."""
        domains = []
        for bound in term.bounds:
            if bound.domain is None:
                name = bound.names[0].text
                message = rf"cannot try all values for {name}: it needs a bound, as in {name} \in S"
                domains.append(self._refused(message, term))
            else:
                domains.append(self.lazy(bound.domain, scope))
        return domains

    @contextmanager
    def each(
        self,
        term: terms.Binding,
        scope: Scope,
        domains: list[Operand] | None = None,
        guard: Term | None = None,
    ) -> Iterator[tuple[str, Scope]]:
        """Write a loop over bound variables. It gives their values as one, and the body's scope.

        A long loop is skipped where the `guard` is false.
        """
        sources = [
            self.store(f"listed({code}) or ordered({code})", bound.domain or term)
            for bound, (code, _) in zip(
                term.bounds, domains or self.domains(term, scope), strict=True
            )
        ]
        if guard is not None:
            is_long = " * ".join(f"(len({it}) if type({it}) is tuple else 1e9)" for it in sources)
            is_false = f"is_false({self.callback(guard, scope, Mode.TEST)})"
            self.line(f"if {is_long} > {_SHORT_LOOP} and {is_false}: {sources[0]} = ()", term)
        items = [self.fresh() for _ in sources]
        element = items[0] if len(items) == 1 else f"({listing(items)})"
        source = sources[0] if len(items) == 1 else self.store(_rows(sources), term)
        if term.binder is Binder.FUNCTION:
            self.line(f"if type({source}) is not tuple: {source} = buildable({source})", term)
        with self.loop(element, source, term):
            for bound, item in zip(term.bounds, items, strict=True):
                codes = [item]
                if bound.is_tuple:
                    codes = [self.fresh() for _ in bound.names]
                    self.line(f"{listing(codes)} = components({item}, {len(codes)})", term)
                scope = scope.extended(dict(zip(bound.names, map(Operand, codes), strict=True)))
            yield element, scope

    def guard_of(self, term: terms.Binding, scope: Scope, mode: Mode) -> Term | None:
        r"""A condition without which no values satisfy the body of an `\E`."""
        if term.binder is not Binder.EXISTS or scope.phase is Phase.INITIAL:
            return None
        is_step_given = mode is Mode.TEST and self.reads_target(term, scope)
        # The facts about a term do not cover the arguments that it gets by name.
        by_name = (symbol for symbol, it in scope.meanings.items() if isinstance(it, Closure))
        varying = frozenset(by_name).union(term.names)
        return LoopInvariants(self.facts, is_step_given).condition(term.body, varying)

    def _for_element(self, term: terms.Binding, scope: Scope, mode: Mode) -> str:
        """A `lambda` that evaluates the body for one element of the domain."""
        return self.callback(term.body, self.with_element(term, scope, "item"), mode, "item")

    def with_element(self, term: terms.Binding, scope: Scope, element: str) -> Scope:
        """The scope in which to call the body for one element of the domain."""
        codes = []
        for position, bound in enumerate(term.bounds):
            item = element if len(term.bounds) == 1 else f"{element}[{position}]"
            if bound.is_tuple:
                count = len(bound.names)
                codes.extend([f"components({item}, {count})[{index}]" for index in range(count)])
            else:
                codes.append(item)
        return scope.extended(dict(zip(term.names, map(Operand, codes), strict=True)))

    def _binding(self, term: terms.Binding, scope: Scope, mode: Mode) -> Operand:
        match term.binder:
            case Binder.FORALL | Binder.EXISTS:
                is_universal = term.binder is Binder.FORALL
                result = self.store(str(is_universal), term)
                guard = self.guard_of(term, scope, Mode.TEST)
                with self.each(term, scope, guard=guard) as (_, inner):
                    holds = self.test(term.body, inner)
                    decides = f"not {holds}" if is_universal else holds
                    self.line(f"if {decides}: {result} = {not is_universal}; break", term)
                return Operand(result, bool)
            case Binder.CHOOSE:
                domains = self.domains(term, scope)
                with self.each(term, scope, domains) as (element, inner):
                    self.line(f"if {self.test(term.body, inner)}: break", term)
                failure = self.failure("CHOOSE finds no such element in {}", domains[0].code)
                self.line(f"else: {failure}", term)
                return Operand(element)
            case Binder.FILTER:
                return self._filter(term, scope, mode)
            case Binder.IMAGE:
                items = self._images(term, scope, Mode.VALUE)
                return Operand(self.store(f"set_of({items})", term), frozenset)
            case Binder.FUNCTION if mode is Mode.LAZY:
                return self._lazy_function(term, scope)
            case Binder.FUNCTION:
                pairs = self.store("{}", term)
                with self.each(term, scope) as (element, inner):
                    self.line(f"{pairs}[{element}] = {self.value(term.body, inner)}", term)
                return Operand(self.store(f"function_of({pairs})", term))
        return self._refused("a temporal formula has no value in a state or a step", term)

    def _images(self, term: terms.Binding, scope: Scope, mode: Mode) -> str:
        items = self.store("[]", term)
        with self.each(term, scope) as (_, inner):
            self.line(f"{items}.append({self.operand(term.body, inner, mode).code})", term)
        return items

    def _filter(self, term: terms.Binding, scope: Scope, mode: Mode) -> Operand:
        (domain,) = self.domains(term, scope)
        if mode is not Mode.LAZY or domain.kind is not Lazy:
            return Operand(self._kept(term, scope, domain), frozenset)
        with self.block(f"if isinstance({domain.code}, LazySet)", term):
            test = self._for_element(term, scope, Mode.TEST)
            result = self.store(f"filtered({domain.code}, {test}, ordered)", term)
        with self.block("else", term):
            self.line(f"{result} = {self._kept(term, scope, domain)}", term)
        return Operand(result, Lazy)

    def _kept(self, term: terms.Binding, scope: Scope, domain: Operand) -> str:
        items = self.store("[]", term)
        with self.each(term, scope, [domain]) as (element, inner):
            self.line(f"if {self.test(term.body, inner)}: {items}.append({element})", term)
        return self.store(f"frozenset({items})", term)

    # Built-in operators

    def _builtin(self, term: terms.Builtin, scope: Scope, mode: Mode) -> Operand:
        if term.name in _CONNECTIVES:
            return Operand(self._connective(term, scope), bool)
        match term.name, term.arguments:
            case "'", (inner,):
                return self.operand(inner, scope.primed(), mode)
            case "tuple", parts if mode is Mode.LAZY and self.facts(term).has_infinite_set:
                return self._structure(term, list(enumerate(parts, 1)), scope)
            case "UNION", (terms.Binding(Binder.IMAGE) as image,):
                items = self._images(image, scope, Mode.LAZY)
                return Operand(self.store(f"union_of_all({items})", term), Lazy)
            case "UNION", (terms.Builtin("set", parts),):
                items = listing([self.lazy(part, scope).code for part in parts])
                return Operand(self.store(f"union_of_all([{items}])", term), Lazy)
            case "SelectSeq", (source, terms.Lambda((name,), body)):
                items = self.store("[]", term)
                item = self.fresh()
                with self.loop(item, f"sequence({self.value(source, scope)})", source):
                    holds = self.test(body, scope.extended({name: Operand(item)}))
                    self.line(f"if {holds}: {items}.append({item})", term)
                return Operand(self.store(f"tuple({items})", term), tuple)
            case "FoldLeft", (terms.Lambda((total, name), body), base, source):
                result = self.store(self.value(base, scope), term)
                item = self.fresh()
                with self.loop(item, f"sequence({self.value(source, scope)})", source, result):
                    scope = scope.extended({total: Operand(result), name: Operand(item)})
                    self.line(f"{result} = {self.value(body, scope)}", term)
                return Operand(result)
        if term.name in self.program.primitives:
            return self._primitive(term, scope)
        if term.name in REFUSED:
            self.line(f"raise Unsupported({REFUSED[term.name]!r}, {term.name!r})", term)
            return Operand("FALSE")
        return self._refused(f"{term.name} cannot be evaluated in a state or a step", term)

    def _primitive(self, term: terms.Builtin, scope: Scope) -> Operand:
        primitive = self.program.primitives[term.name]
        operands = [
            self.operand(part, scope, Mode.LAZY if position in primitive.lazy else Mode.VALUE)
            for position, part in enumerate(term.arguments)
        ]
        codes = [operand.code for operand in operands]
        kinds = [operand.kind for operand in operands]
        call = f"{self.program.named(primitive.function)}({', '.join(codes)})"
        template = _specialised(term.name, kinds) or primitive.inline
        code = template.format(*codes, call=call, all=listing(codes))
        is_plain = term.name in _LAZY_ONLY_FROM_LAZY and Lazy not in kinds
        return Operand(self.store(code, term, call), object if is_plain else primitive.kind)

    def _connective(self, term: terms.Builtin, scope: Scope) -> str:
        match term.name, term.arguments:
            case "/\\" | "\\/", ():
                return str(term.name == "/\\")
            case "/\\" | "\\/", (first, *others):
                result = self.store(self.test(first, scope), first)
                for part in others:
                    header = f"if {result}" if term.name == "/\\" else f"if not {result}"
                    with self.block(header, part):
                        self.line(f"{result} = {self.test(part, scope)}", part)
                return result
            case "~", (inner,):
                return self.store(f"not {self.test(inner, scope)}", term)
            case "ENABLED", (action,):
                phase = Phase.NEXT if scope.phase is Phase.INITIAL else scope.phase
                return self._satisfiable(action, scope.shifted(phase, scope.state, "BLANK"))
            case r"\cdot", _:
                return self._satisfiable(term, scope)
        return self.test(expanded(term), scope)

    def _satisfiable(self, action: Term, scope: Scope) -> str:
        callback = self.callback(action, scope, Mode.ACTION, "emit")
        return self.store(f"is_satisfiable({callback})", action)


def expanded(term: terms.Builtin) -> Term:
    """The definition of a connective by simpler ones."""
    match term.name, term.arguments:
        case "=>", (premise, conclusion):
            return built("\\/", term, built("~", premise, premise), conclusion)
        case "UNCHANGED", (inner,):
            return built("=", term, built("'", term, inner), inner)
        case "[]_", (action, subscript):
            return built("\\/", term, action, built("UNCHANGED", subscript, subscript))
        case "<<>>_", (action, subscript):
            unchanged = built("UNCHANGED", subscript, subscript)
            return built("/\\", term, action, built("~", subscript, unchanged))
    return built("~", term, built(_NEGATIONS[term.name], term, *term.arguments))


def _rows(sources: list[str]) -> str:
    """Code for the combinations of values of several variables. Few need no check of the limit."""
    are_listed = " is ".join(f"type({it})" for it in sources)
    count = " * ".join(f"len({it})" for it in sources)
    are_few = f"{are_listed} is tuple and {count} <= {MAX_ENUMERATED}"
    return f"(product if {are_few} else rows)({listing(sources)})"


def _specialised(name: str, kinds: list[type]) -> str | None:
    """Faster code than `Primitive.inline`, if enough is known about the arguments."""
    if name == "tuple":
        return "({all})"
    if name == "set" and len(kinds) == 1:
        return "frozenset(({all}))"
    if name == "apply" and kinds[0] is not Lazy and kinds[1] in (str, ModelValue):
        return "{0}[{1}]"
    if name == "=" and ModelValue in kinds:
        return "{0} is {1}"
    if name == "=" and kinds[1] in (int, str):
        return f"{{0}} == {{1}} if type({{0}}) is {kinds[1].__name__} else {{call}}"
    return None
