"""Runs the statements of one call on abstract values."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from contextlib import nullcontext

from . import library
from .expressions import AbstractClosure, AbstractSelf, InferenceScope, unpacked
from .values import Values, boxes, elements, entries, item, iterator, tagged, union


class CallTypeInference:
    """One call of a function. Every branch is taken, and the body of a loop twice."""

    def __init__(self) -> None:
        self.returned: Values = []
        self.yielded: Values = []
        self._jumps: list[InferenceScope] = []

    def block(self, scope: InferenceScope, nodes: Sequence[ast.stmt]) -> bool:
        """Run statements. True if their end may be reached."""
        returns = nodes and isinstance(nodes[-1], ast.Return)
        with scope.program.last_block() if returns else nullcontext():
            return all(self._statement(scope, node) for node in nodes)

    def _statement(self, scope: InferenceScope, node: ast.stmt) -> bool:
        match node:
            case ast.Return(value):
                self.returned = union(self.returned, scope.value(value))
            case ast.Break() | ast.Continue():
                self._jumps.append(scope.fork())
            case ast.Raise() | ast.Assert(ast.Constant(False)):
                pass
            case ast.If(test, then, orelse):
                scope.value(test)
                yes = scope.fork().assume(test, True)
                no = scope.fork().assume(test, False)
                return self._branches(scope, [(yes, then), (no, orelse)])
            case ast.Match():
                return self._match(scope, node)
            case ast.For() | ast.While():
                return self._loop(scope, node)
            case ast.Try(inner, handlers, orelse, final):
                arms = [inner + orelse, *(one.body for one in handlers)]
                ends = self._branches(scope, [(scope.fork(), arm) for arm in arms])
                return self.block(scope, final) and ends
            case ast.With(managers, inner):
                for one in managers:
                    yielded = elements(scope.value(one.context_expr))
                    if one.optional_vars:
                        scope.store(one.optional_vars, yielded)
                return self._branches(scope, [(scope.fork(), inner), (scope.fork(), [])])
            case _:
                self._simple(scope, node)
                return True
        return False

    def _simple(self, scope: InferenceScope, node: ast.stmt) -> None:
        match node:
            case ast.Expr(ast.Yield(value)):
                self.yielded += iterator(scope.value(value))
            case ast.Expr(ast.YieldFrom(value)):
                self.yielded += iterator(elements(scope.value(value)))
            case ast.Expr(value):
                scope.value(value)
            case ast.Assert(test):
                scope.value(test)
                scope.assume(test, True)
            case ast.Assign(targets, value) if not scope.program.kept(scope, node):
                values = scope.value(value)
                for target in targets:
                    scope.store(target, values)
            case ast.AnnAssign(target, annotation, ast.expr() as value):
                owners = scope.value(target.value) if isinstance(target, ast.Attribute) else []
                if isinstance(target, ast.Attribute) and owners == [AbstractSelf()]:
                    scope.program.annotate(target.attr, scope, annotation)
                scope.store(target, scope.program.hinted(scope, annotation, scope.value(value)))
            case ast.AugAssign(target, operator, value):
                old = scope.value(target)
                new = library.binary(operator, old, scope.value(value))
                changed = [o for o in boxes(old) if o.slots and o.cls not in (tuple, frozenset)]
                for one in changed:
                    library.extend(one, new)
                scope.store(target, changed or new)
            case ast.Delete(targets):
                for target in targets:
                    scope.store(target, [])
            case ast.FunctionDef(name):
                scope.names[name] = [AbstractClosure(node, scope)]

    def _branches(
        self, scope: InferenceScope, arms: Sequence[tuple[InferenceScope, list[ast.stmt]]]
    ) -> bool:
        return _merge(scope, [inner for inner, nodes in arms if self.block(inner, nodes)])

    def _loop(self, scope: InferenceScope, node: ast.For | ast.While) -> bool:
        outer = self._jumps
        self._jumps = []
        for _ in range(2):
            if isinstance(node, ast.For):
                inner = scope.fork()
                inner.store(node.target, elements(scope.value(node.iter)))
            else:
                scope.value(node.test)
                inner = scope.fork().assume(node.test, True)
            self.block(inner, node.body)
            _merge(scope, [scope, inner, *self._jumps])
        jumps = self._jumps
        self._jumps = outer
        endless = isinstance(node, ast.While) and getattr(node.test, "value", None) is True
        ends = not endless and self.block(scope, node.orelse)
        return _merge(scope, [scope] * ends + jumps)

    def _match(self, scope: InferenceScope, node: ast.Match) -> bool:
        subject = scope.value(node.subject)
        arms = []
        for case in node.cases:
            inner = scope.fork()
            inner.narrow(node.subject, _bind(inner, case.pattern, subject))
            if isinstance(case.pattern, ast.MatchValue):
                inner.select(node.subject, case.pattern.value, True)
            if case.guard:
                inner.value(case.guard)
                inner.assume(case.guard, True)
            arms.append((inner, case.body))
        last = node.cases[-1]
        if last.guard or not isinstance(last.pattern, ast.MatchAs) or last.pattern.pattern:
            arms.append((scope.fork(), []))
        return self._branches(scope, arms)


def _merge(scope: InferenceScope, ends: list[InferenceScope]) -> bool:
    """Continue after any of some branches. A path stays narrowed if it is so in all."""
    if ends:
        scope.unpacked = {
            name: (target, union(*(end.unpacked[name][1] for end in ends)))
            for name, (target, _) in ends[0].unpacked.items()
            if all(end.unpacked.get(name, [None])[0] is target for end in ends)
        }
        scope.names = {
            name: union(*(end.names.get(name, []) for end in ends))
            for name in {name for end in ends for name in end.names}
            if name.isidentifier() or all(name in end.names for end in ends)
        }
    return bool(ends)


def _bind(scope: InferenceScope, pattern: ast.pattern, values: Values) -> Values:
    """Bind the names of a pattern. Returns the alternatives that may match it."""
    match pattern:
        case ast.MatchAs(name=name) | ast.MatchStar(name):
            if inner := getattr(pattern, "pattern", None):
                values = _bind(scope, inner, values)
            scope.names[name or "_"] = values
        case ast.MatchOr(patterns):
            forks = {one: scope.fork() for one in patterns}
            values = union(*(_bind(fork, one, values) for one, fork in forks.items()))
            _merge(scope, list(forks.values()))
        case ast.MatchSequence(patterns):
            if patterns and isinstance(patterns[0], ast.MatchValue):
                values = tagged(values, scope.tag(patterns[0].value))
            stars = [isinstance(one, ast.MatchStar) for one in patterns]
            for one, part in zip(patterns, unpacked(values, stars), strict=True):
                _bind(scope, one, part)
        case ast.MatchMapping(patterns=patterns):
            for one in patterns:
                _bind(scope, one, entries(values)[1])
        case ast.MatchClass(cls, patterns, names, named):
            values = scope.instances(values, cls)
            for at, one in enumerate(patterns):
                _bind(scope, one, item(values, at) if boxes(values) else values)
            for name, one in zip(names, named, strict=True):
                _bind(scope, one, scope.attribute(values, name))
    return values
