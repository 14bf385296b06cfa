"""Random processes, with points in every form of statement and helpers inside expressions."""

import importlib.util
import random
import sys
from textwrap import indent

HEAD = """
from quorate.language import Spec, choose, point, process, require


class Low(Exception): ...
class Lower(Low): ...
class High(Exception): ...


class Generated(Spec):
    x: int = 0
    y: int = 1

    @process
    async def other(self):
        self.x = (self.x + 1) % 3
        await point()
        self.y = (self.x + self.y) % 3
"""


class _Writer:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.helpers = []
        self.loops = 0

    def pick(self, *options):
        found = self.random.choice(options)
        return found() if callable(found) else found

    def value(self, depth=2):
        if depth == 0:
            return self.pick("a", "b", "self.x", "self.y", "1", "2")

        def inner():
            return self.value(self.random.randrange(depth))

        def call():
            return (
                f"(await self.{self.pick(*self.helpers)}({inner()}))" if self.helpers else inner()
            )

        return self.pick(
            inner,
            inner,
            call,
            call,
            lambda: f"(({inner()} + 2 * {inner()}) % 3)",
            lambda: f"({inner()} {self.pick('and', 'or')} {inner()})",
            lambda: f"({inner()} if {inner()} > 0 else {inner()})",
            lambda: f"max({inner()}, {inner()})",
        )

    def test(self):
        return f"{self.value(self.pick(0, 0, 1))} {self.pick('<', '==', '!=')} {self.value(0)}"

    def block(self, depth, jumps):
        lines = [self.statement(depth, jumps) for _ in range(self.pick(1, 2, 2))]
        return indent("\n".join(lines), "    ")

    def statement(self, depth, jumps):
        def block(more=()):
            return self.block(depth - 1, (*jumps, *more))

        def loop(head):
            tail = f"\nelse:\n{block()}" if self.random.random() < 0.3 else ""
            return f"{head}\n{block(('break', 'continue'))}{tail}"

        def counted():
            self.loops += 1
            n = f"n{self.loops}"
            return loop(f"{n} = 0\nwhile {n} < 2 and {self.test()}:\n    {n} += 1")

        def attempt():
            caught = self.pick("Low", "Lower", "High", "(Low, High)")
            again = self.pick("", "", "\n    raise") if caught in ("Lower", "High") else ""
            handler = f"\nexcept {caught}:\n{block()}{again}" + self.pick(
                "", lambda: f"\nelse:\n{block()}"
            )
            final = f"\nfinally:\n{self.block(0, ())}"
            return f"try:\n{block()}{self.pick(handler, final, handler + final)}"

        simple = [
            "await point()",
            "await point()",
            lambda: f"await point(until=lambda: {self.value(0)} != {self.value(0)})",
            lambda: f"{self.pick('a', 'b', 'self.x', 'self.y')} = {self.value()}",
            lambda: f"{self.pick('a', 'b', 'self.x', 'self.y')} = {self.value()}",
            lambda: f"self.x += {self.value(1)}\nself.x %= 3",
            lambda: self.pick(
                "a = choose([0, 2])", f"require(a + b + self.y != {self.pick(3, 4)})"
            ),
            lambda: f"if {self.test()}:\n    raise {self.pick('Low', 'Lower', 'High')}",
            *(lambda jump=jump: f"if {self.test()}:\n    {jump}" for jump in jumps),
        ]
        compound = [
            lambda: f"if {self.test()}:\n{block()}" + self.pick("", lambda: f"\nelse:\n{block()}"),
            lambda: loop(f"for {self.pick('a', 'b', '_')} in range({self.pick(2, 'self.y')}):"),
            lambda: loop(f"for b in [{self.value(1)}, {self.value(0)}]:"),
            counted,
            attempt,
            attempt,
            lambda: (
                f"match {self.value(1)}:\n"
                + indent(
                    f"case 0:\n{block()}\ncase {self.pick(1, 'a', 'b if b > a')}:\n{block()}",
                    "    ",
                )
            ),
        ]
        return self.pick(*(compound if depth and self.random.random() < 0.7 else simple))

    def spec(self):
        methods = []
        for name in ("first", "second")[: self.pick(0, 1, 2)]:
            body = self.block(1, ("return a",))
            methods.append(f"async def {name}(self, a, b=1):\n{body}\n    return {self.value(1)}")
            self.helpers.append(name)
        body = f"a, b = 0, self.y\ntry:\n{self.block(2, ('return',))}\n    self.y = a\n"
        body += "except Low:\n    self.x = b\nexcept High:\n    await point()"
        methods.append(f"@process\nasync def main(self):\n{indent(body, '    ')}")
        return HEAD + "\n" + indent("\n\n".join(methods), "    ") + "\n"


def generated_source(seed):
    """A module with the spec `Generated`."""
    return _Writer(seed).spec()


def loaded(source, folder):
    """Import a text from a new file."""
    path = folder / f"spec_{len(list(folder.glob('*.py')))}.py"
    path.write_text(source, encoding="utf-8")
    found = importlib.util.spec_from_file_location(f"{folder.name}_{path.stem}", path)
    module = sys.modules[found.name] = importlib.util.module_from_spec(found)
    found.loader.exec_module(module)
    return module
