"""The rules of the repository, as functions from a tree of files to complaints.

Each takes the root of a tree and returns one line for each breach, so that the tests can run it on
the repository and, to see that it can fail, on a small tree made up on purpose.
"""

from __future__ import annotations

import ast
import os
import re
import sys
import tomllib
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from importlib.util import resolve_name
from itertools import combinations
from pathlib import Path
from typing import NamedTuple, TypeGuard

import networkx

from quorate.api.catalog.built_in import adapter_of

MAX_FILE_LINES = 800
MAX_MODULES = 25
MAX_DOTS = 3
MAX_PUBLIC_NAMES = 20
MAX_VOCABULARY = 60  # of the library, the language, or a core with its events and messages

EVERYTHING = None
SHARED = {"runtime", "runtime.contract", "runtime.event_log", "runtime.storage"}
ADAPTERS = {"adapter", "adapters", "log_map", "nodes", "stress", "wire"}
SPECS = {"support", "language", "traces"}
LAYERS: dict[str, set[str] | None] = {
    "support": set(),
    "language": {"support"},
    "models": {"language", "support"},
    "invariants": {"language", "models"},
    "traces": SPECS,
    "runtime": set(),
    "runtime.contract": SHARED,
    "runtime.event_log": set(),
    "runtime.storage": {"runtime.contract", "support"},
    # Neither a node nor a database knows a protocol. A protocol's `serving.py` puts it there.
    "runtime.node": {"support", *SHARED},
    "runtime.postgres": {"support", "runtime.node", *SHARED},
    "serving": {"implementations", "runtime.node", "runtime.postgres", *SHARED},
    # The harness knows the spec language, but neither models nor cores.
    "harness": {*SPECS, *SHARED},
    "checkers": {"harness", *SPECS},
    "implementations": SHARED,
    "adapters": {"checkers", "harness", "implementations", "models", *SPECS, *SHARED},
    "integrations": {
        *("adapters", "checkers", "harness", "implementations", "models"),
        *("runtime.node", "runtime.postgres", *SPECS, *SHARED),
    },
    "reports": {"checkers", "harness", "invariants", *SPECS},
    "api": {
        *("checkers", "harness", "models", "reports", "runtime.node", "runtime.postgres"),
        *SPECS,
        *SHARED,
    },
    "tools": EVERYTHING,
    "tests": EVERYTHING,
    "benchmarks": EVERYTHING,
    "docs": EVERYTHING,
}
NOT_SHIPPED = {"tests", "benchmarks", "docs", "tools"}
LAYERS["cli"] = LAYERS.keys() - NOT_SHIPPED
STANDARD_LIBRARY_ONLY = {"implementations", *SHARED}
# Messages and generated code rightly name the other layers, as in advice to import from `models`.
ENTRY_LAYERS = {"api", "cli", "tools"}
MODULE_IN_STRING = re.compile(
    r"""(?:^|\b(?:from|import) +|-m +|["'])(quorate\.[\w.]+)|^(\.+\w[\w.]*)$"""
)
COMPILER = re.compile(
    r"quorate\.(checkers\.specs\.(explorer|symbolic)|language\.(compiler|ir|inference|tla_export"
    r"|schema|evaluation|symmetry|syntax|instance|reference|outline))\b"
)
HANDLER = re.compile(
    r"quorate\.language\.compiler\.(build\.(?!visitor)|primitives\.|extensions\.(library\.)?)\w+"
)
CLAIM = re.compile(r" *@(invariant|step_property|always_\w+|eventually\w*|leads_to)\b")
SIMULATORS = (
    *("harness.event_loop", "harness.programs", "harness.servers"),  # of a system, for users' code
    *("checkers.code.stress", "implementations.batch", "integrations"),  # of faults, by signals
)
SYSTEM_CALLS = (
    r"(?m)^ *(import|from) (fcntl|msvcrt|pwd|resource|termios|winreg)\b"
    r"|\bmmap\.mmap\(-1|\.madvise\("
    r"|\bos\.(cpu_count|sched_\w+|sysconf|f?statvfs|pread|pwrite|getuid|register_at_fork)\("
    r"|\bos\.(kill|killpg|wait|waitpid|exec[lv]\w*)\(|\bpthread_sigmask\(|\bselect\.e?poll\("
    r"|DLL\(None|\bos\.name\b"
)
ONE_OF_EACH = (  # a pattern, its module in support, and code that may not import support
    (r"(import|from) tomllib", "toml"),
    (
        r"[\"']/proc/|sys\.platform [!=]=|\bos\.f(data)?sync\(|import psutil",
        *("system", "support.supervisor", "support.lifeline", "support.programs", "support.launch"),
        "harness.programs.watching",  # All of it is about Linux.
    ),
    (SYSTEM_CALLS, "system", "support.", *SIMULATORS),
    (r"inspect\.(signature|get_annotations)\(", "annotations", "cli.terminal.options"),
    # `tests/forks.py` sees only the threads of `threading`.
    (r"\bstart_new_thread\(", "lifeline", "support.watchdog"),
    (
        r"\b([gs]etitimer|signal\.alarm|pthread_kill|interrupt_main|SIG(ALRM|VTALRM|PROF))\b",
        "watchdog",
        "support.supervisor",  # a program of its own, which imports nothing of Quorate
    ),
    (r"\bTimer\(|SetAsyncExc", "watchdog"),
    (r"did you mean", "suggestions", "runtime.contract"),
    # The keeper has to outlive the fork that starts it, and to clean up after the last process.
    (
        r"\bPopen\(|\bcreate_subprocess_\w+\(|start_new_session",
        "programs",
        "support.keeper",
        "support.launch",
    ),
    (
        r"\bos\.fork\(|(multiprocessing|context|\))\.(Process|Pool)\(|ProcessPoolExecutor",
        *("lifeline", "support.supervisor", "support.keeper", "implementations.batch"),
        "harness.event_loop.escapes",  # It refuses them.
        "harness.evidence.lines",  # It looks for their imports.
    ),
)
STOP_TEXT = re.compile(r"interrupted|no initial state|(time|memory|the) limit|was reached")
STOP_NAMES = {"INTERRUPTED", "INTERRUPTION", "NO_MEMORY", "NO_START", "NO_TIME"}
OWN_STOP_NAMES = ("cli.tlc.",)  # `INTERRUPTED` is an exit status there.
STOP_SENTENCE = r"\bthe (time|memory) limit (of .* )?was reached.*[\"']"
CLOCK = re.compile(r"(time\.)?(monotonic|perf_counter)(_ns)?|time\.time")
OWN_CLOCKS = (
    "support.limits",
    # The timers of a server are part of its protocol, and most of this code may not import support.
    "runtime.",
    "implementations.",
    "support.cache",  # the age of a file
    "integrations.etcd.recorder",  # logs the ticks of a lease
)
CODE = ("implementations.", "integrations.")
# Of users, not modules of ours.
PROJECTS = (
    "cli/scaffolding/template",
    "benchmarks/projects",
    "benchmarks/campaigns/counters",
    "benchmarks/first_attempts/specs",
    "tests/checkers/code/conformance/payouts",
    "benchmarks/scheduling/programs",
    "examples",
)

# These may write `a, b = x, y`.
PARALLEL_ASSIGNMENTS = (
    # A checkpoint knows its spec by the IR, in which the two spellings differ.
    "models/",
    "invariants/",
    # Samples of what users write.
    "tests/language/process/coroutines.py",
    "tests/language/process/everyday.py",
    "tests/language/process/test_states.py",
    "tests/api/judging/own-raft/",
    "tests/api/running/services/",
    "tests/checkers/code/conformance/ledger/",
    "tests/checkers/code/conformance/relay/",
    "tests/checkers/code/conformance/till/",
    "tests/checkers/code/interleaving/dozen/",
    "tests/checkers/code/interleaving/libraries/",
    "tests/checkers/code/interleaving/races/",
    "tests/checkers/code/interleaving/programs.py",
    "tests/checkers/code/interleaving/crashing.py",
    "tests/checkers/specs/cpython/",
)
SEVERAL_TARGETS = re.compile(r"\n( *+)([^=,\n]*+, [^=\n]*+= (?:\(\n(?s:.*?)\n\1\)|.*))")

# In pieces, so that this file does not contain what it looks for.
MACHINE_PATH = re.compile(
    "|".join(["/" + name + "/" for name in ("root", "work", "home", "tmp/v")])
)


class Import(NamedTuple):
    """One import: the line, the dotted name it asks for, and its leading dots.

    `typing` is true below `if TYPE_CHECKING`: the type checker sees it, Python does not.
    """

    line: int
    target: str
    dots: int
    typing: bool


def python_files(root: Path) -> list[Path]:
    """Every Python file of the tree, hidden folders and build products left out."""
    left_out = {os.path.join(root, one) for one in ("build", "out", *PROJECTS)}
    found = []
    for folder, inner, files in os.walk(root):
        inner[:] = [one for one in _visible(inner) if os.path.join(folder, one) not in left_out]
        found += [Path(folder, one) for one in _visible(files) if one.endswith(".py")]
    return sorted(found, key=lambda path: path.parts)


def _visible(names: list[str]) -> list[str]:
    return [name for name in names if not name.startswith(".") and name != "__pycache__"]


def module_name(root: Path, path: Path) -> str:
    """The dotted name below `quorate`: `language/ir/__init__.py` is `language.ir`."""
    parts = path.relative_to(root).with_suffix("").parts
    return ".".join(parts[:-1] if parts[-1] == "__init__" else parts)


def imports_of(root: Path, path: Path) -> Iterator[Import]:
    """The imports of a file, at any depth, relative ones resolved.

    Names of this project come out as `quorate.<module>`; for `from a import b`, b may be a
    module or a name in one, so both `a` and `a.b` are listed.
    """
    package = path.relative_to(root).parent.parts
    return iter(_cached_imports(package, path.read_text(encoding="utf-8")))


@cache
def _cached_imports(package: tuple[str, ...], text: str) -> list[Import]:
    return list(_imported(package, ast.parse(text)))


def _imported(package: tuple[str, ...], tree: ast.Module) -> Iterator[Import]:
    nodes = _statements(tree)
    typing = {inner for block in nodes if _is_typing(block) for inner in _statements(block)}
    for node in nodes:
        if isinstance(node, ast.Import):
            for alias in node.names:
                yield Import(node.lineno, alias.name, 0, node in typing)
        elif isinstance(node, ast.ImportFrom):
            module = node.module or ""
            if node.level:
                above = package[: len(package) - node.level + 1]
                module = ".".join(["quorate", *above, *([module] if module else [])])
            for name in (module, *(f"{module}.{alias.name}" for alias in node.names)):
                yield Import(node.lineno, name, node.level, node in typing)


def _statements(tree: ast.AST) -> list[ast.AST]:
    """Like `ast.walk`, but does not enter expressions."""
    found = [tree]
    for node in found:
        for block in ("body", "handlers", "orelse", "finalbody", "cases"):
            found.extend(getattr(node, block, ()))
    return found


def _is_typing(node: ast.AST) -> bool:
    return isinstance(node, ast.If) and "TYPE_CHECKING" in ast.unparse(node.test)


def layer_of(name: str) -> str:
    """The row of the table that a module name falls under."""
    parts = name.split(".")
    if ".".join(parts[:2]) in LAYERS:
        return ".".join(parts[:2])
    if parts[0] == "implementations" and parts[2:3] == ["serving"]:
        return "serving"
    return "adapters" if parts[0] == "implementations" and ADAPTERS & {*parts[2:3]} else parts[0]


def layering(root: Path) -> list[str]:
    """Imports that go against the table of folders."""
    found = []
    for path in python_files(root):
        name = module_name(root, path)
        layer = layer_of(name)
        where = path.relative_to(root)
        if layer not in LAYERS:
            found.append(f"{where}: the folder {layer!r} is not in the table of layers")
            continue
        allowed = LAYERS[layer]
        if allowed is EVERYTHING:
            continue
        for line, target, *_ in set(imports_of(root, path)):
            head, _, rest = target.partition(".")
            if head != "quorate":
                if layer in STANDARD_LIBRARY_ONLY and head not in sys.stdlib_module_names:
                    found.append(f"{where}:{line}: a core uses the standard library only: {target}")
                continue
            other = layer_of(rest)
            if name.startswith(f"{rest}."):  # `from .. import module` is judged by the module
                continue
            if rest and other != layer and other not in allowed:
                found.append(f"{where}:{line}: {layer} may not import {other} ({target})")
    return sorted(found)


def import_style(root: Path) -> list[str]:
    """Relative imports that leave their top folder or climb far, and absolute ones in a model."""
    found = set()
    for path in python_files(root):
        where = path.relative_to(root)
        is_model = where.parts[0] == "models"
        most_dots = min(MAX_DOTS, len(where.parent.parts))
        for line, target, dots, _ in imports_of(root, path):
            if is_model:
                if not dots and target.partition(".")[0] == "quorate":
                    found.add(f"{where}:{line}: a model imports relatively")
            elif dots > most_dots:
                found.add(f"{where}:{line}: write this import as `quorate.…`")
    return sorted(found)


def layering_in_strings(root: Path) -> list[str]:
    """Strings that lead up into an entry layer: code for `-c`, or a module to run or import."""
    found = []
    for path in python_files(root):
        layer = layer_of(module_name(root, path))
        allowed = LAYERS.get(layer)
        if allowed is EVERYTHING:
            continue
        for line, target in _modules_in_strings(root, path):
            other = layer_of(target.removeprefix("quorate."))
            if other in ENTRY_LAYERS - allowed - {layer}:
                found.append(f"{path.relative_to(root)}:{line}: {layer} may not import {other}")
    return found


def _modules_in_strings(root: Path, path: Path) -> Iterator[tuple[int, str]]:
    text = path.read_text(encoding="utf-8")
    if not re.search(rf"[. ]({'|'.join(ENTRY_LAYERS)})\b", text):
        return  # Parsing every file takes seconds.
    package = ".".join(["quorate", *path.relative_to(root).parent.parts])
    nodes = list(ast.walk(ast.parse(text)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        if isinstance(node, ast.Constant) and node not in docstrings:
            code = str(node.value).replace("from quorate import ", "import quorate.")
            for absolute, relative in MODULE_IN_STRING.findall(code):
                with suppress(ImportError):  # More dots than packages: it is no module.
                    yield node.lineno, resolve_name(absolute or relative, package)


def plain_engine(root: Path) -> list[str]:
    """Imports of the compiler by the plain engine, which is to share nothing with it."""
    return [
        f"{path.relative_to(root)}:{line}: the plain engine may not import {target}"
        for path in python_files(root)
        if path.parent.name == "cpython" and path.relative_to(root).parts[0] != "tests"
        for line, target, *_ in imports_of(root, path)
        if COMPILER.match(target)
    ]


def roles_apart(root: Path) -> list[str]:
    """Imports by tests of code from the display of traces, but for its table of statements."""
    return [
        f"{path.relative_to(root)}:{line}: take nodes and messages from the roles, not {target}"
        for path in python_files(root)
        if module_name(root, path).startswith(("checkers.code.", "harness."))
        for line, target, *_ in imports_of(root, path)
        if re.search(r"\btraces\.display\b(?!\.statements)", target)
    ]


def handlers(root: Path) -> list[str]:
    """Imports of the compiler's handlers and extensions, which only tables and hooks may reach."""
    found = set()
    for path in python_files(root):
        own = HANDLER.match(f"quorate.{module_name(root, path)}")
        if path.relative_to(root).parts[0] == "tests" or path.stem in ("__init__", "visitor"):
            continue
        for line, target, *_ in imports_of(root, path):
            if (other := HANDLER.match(target)) and other[0] != (own and own[0]):
                found.add(f"{path.relative_to(root)}:{line}: use a table or a hook for {other[0]}")
    return sorted(found)


def sizes(root: Path) -> list[str]:
    """Files over the limit. The linter bounds functions."""
    found = []
    for path in python_files(root):
        lines = len(path.read_text(encoding="utf-8").splitlines())
        if lines > MAX_FILE_LINES:
            found.append(f"{path.relative_to(root)}: {lines} lines, at most {MAX_FILE_LINES}")
    return found


def assignments(root: Path) -> list[str]:
    """Assignments of the form `a, b = x, y` that are no swap."""
    return [
        f"{where}:{node.lineno}: write one assignment a line"
        for path in python_files(root)
        if not (where := path.relative_to(root).as_posix()).startswith(PARALLEL_ASSIGNMENTS)
        if _may_be_parallel(text := path.read_text(encoding="utf-8"))
        for node in _statements(ast.parse(text))
        if (pairs := _parallel(node)) and not _is_swap(pairs)
    ]


def _may_be_parallel(text: str) -> bool:
    """Parsing every file takes seconds, so look at single statements first."""
    for _, statement in SEVERAL_TARGETS.findall(f"\n{text}"):
        with suppress(SyntaxError):
            if any(map(_parallel, ast.parse(statement).body)):
                return True
    return False


def _parallel(node: ast.AST) -> list[tuple[ast.expr, ast.expr]]:
    """Each target with its value, if the statement lists several of both."""
    match node:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)) if len(targets) > 1:
            if not any(isinstance(part, ast.Starred) for part in (*targets, *values)):
                return list(zip(targets, values, strict=False))
    return []


def _is_swap(pairs: list[tuple[ast.expr, ast.expr]]) -> bool:
    """True if two of the values each read the other's target, so that neither can go first."""
    return any(
        _reads(value, other_target) and _reads(other_value, target)
        for (target, value), (other_target, other_value) in combinations(pairs, 2)
    )


def _reads(value: ast.expr, target: ast.expr) -> bool:
    return ast.unparse(target) in map(ast.unparse, ast.walk(value))


def packages(root: Path) -> list[str]:
    """Shipped folders that are not typed packages."""
    found = []
    for folder in {path.parent.relative_to(root) for path in python_files(root)}:
        if not folder.parts or folder.parts[0] in NOT_SHIPPED:
            continue
        if not (root / folder / "__init__.py").exists():
            found.append(f"{folder}: has modules and no __init__.py")
        if not (root / folder.parts[0] / "py.typed").exists():
            found.append(f"{folder.parts[0]}: has no py.typed")
    return sorted(set(found))


def circles(root: Path) -> list[str]:
    """Modules that import each other, also lazily or for types only."""
    return _circles(_dependencies(root))


def one_way(root: Path) -> list[str]:
    """Parts of one package that import each other, through any of their files."""
    between = []
    for pair in _dependencies(root):
        # A protocol's `adapter.py` and `adapters/` are one part.
        ours, theirs = (name.replace(".adapters", ".adapter").split(".") for name in pair)
        at = next((at for at, (a, b) in enumerate(zip(ours, theirs, strict=False)) if a != b), None)
        if at and ours[1] not in NOT_SHIPPED:
            between.append((".".join(ours[: at + 1]), ".".join(theirs[: at + 1])))
    return _circles(between)


def _dependencies(root: Path) -> Iterator[tuple[str, str]]:
    files = {f"quorate.{module_name(root, path)}": path for path in python_files(root)}
    for name, path in files.items():
        imports = list(imports_of(root, path))
        # `from package import module` depends on the module, not on the package.
        parents = {(one.line, one.target.rpartition(".")[0]) for one in imports}
        for line, target, *_ in imports:
            module = target if target in files else target.rpartition(".")[0]
            if (line, target) not in parents and module in files:
                yield name, module


def _circles(edges: Iterable[tuple[str, ...]]) -> list[str]:
    groups = networkx.strongly_connected_components(networkx.DiGraph(list(edges)))
    return sorted(f"circle: {', '.join(sorted(group))}" for group in groups if len(group) > 1)


def folders(root: Path) -> list[str]:
    """Folders with too many modules."""
    counts = Counter(path.parent.relative_to(root) for path in python_files(root))
    return [
        f"{folder}: {count} modules, at most {MAX_MODULES}"
        for folder, count in sorted(counts.items())
        if count > MAX_MODULES
    ]


def claims(root: Path) -> list[str]:
    """Claims of a spec's class that are neither witnesses nor under the heading `# Lemmas`."""
    found = []
    for path in python_files(root):
        if path.relative_to(root).parts[0] != "models":
            continue
        heading = ""
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
            heading = line if line.startswith(("    #", "class ", "def ")) else heading
            if CLAIM.match(line) and not heading.startswith("    # Lemmas"):
                advice = "a promise belongs in invariants/, and a lemma under `# Lemmas`"
                found.append(f"{path.relative_to(root)}:{number}: {advice}")
    return found


def dependencies(root: Path) -> list[str]:
    """Differences between what the shipped code imports and what pyproject.toml asks for."""
    project = tomllib.loads((root / "pyproject.toml").read_text(encoding="utf-8"))
    extras = project["project"].get("optional-dependencies", {})
    asked = [
        project["project"]["dependencies"],
        *(extras[name] for name in extras if name != "dev"),
    ]
    declared = {re.split(r"[^\w.-]", entry)[0] for entries in asked for entry in entries}
    declared.discard(project["project"].get("name"))  # an extra that includes another
    known = {
        "z3": "z3-solver",
        "rpds": "rpds-py",
        "grpc": "grpcio",
        "prometheus_client": "prometheus-client",
    }
    used = set()
    for path in python_files(root):
        if module_name(root, path).split(".")[0] in NOT_SHIPPED:
            continue
        found = [entry for entry in imports_of(root, path) if not entry.typing]
        heads = {entry.target.split(".")[0] for entry in found}
        used |= {known.get(h, h) for h in heads if h not in sys.stdlib_module_names}
    used.discard("quorate")
    return [f"imported and not declared: {name}" for name in sorted(used - declared)] + [
        f"declared and not imported: {name}" for name in sorted(declared - used)
    ]


def public_names(root: Path) -> list[str]:
    """Packages whose `__init__` hides what it offers, offers too much, or what is not there."""
    found = []
    for path in python_files(root):
        name = module_name(root, path)
        if path.name != "__init__.py" or name.split(".")[0] in NOT_SHIPPED:
            continue
        tree = ast.parse(path.read_text(encoding="utf-8"))
        body = [n for n in tree.body if not _is_string(n) and not _is_preamble(n)]
        where = path.relative_to(root)
        if not ast.get_docstring(tree):
            found.append(f"{where}: says nothing of what the package is")
        if not body:
            continue
        offered = _dunder_all(tree)
        if offered is None:
            found.append(f"{where}: no __all__")
            continue
        vocabulary = name in ("api", "language") or name.startswith(
            ("implementations.", "runtime.", "harness.")
        )
        most = MAX_VOCABULARY if vocabulary else MAX_PUBLIC_NAMES
        if len(offered) > most:
            found.append(f"{where}: {len(offered)} public names, at most {most}")
        missing = set(offered) - set(_defined(tree))
        found += [f"{where}: __all__ names {one!r}, which is not there" for one in sorted(missing)]
    return found


def _is_string(node: ast.stmt) -> bool:
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)


def _is_preamble(node: ast.stmt) -> bool:
    return isinstance(node, ast.ImportFrom) and node.names[0].name == "annotations"


def _dunder_all(tree: ast.Module) -> list[str] | None:
    for node in tree.body:
        if isinstance(node, ast.Assign | ast.AnnAssign):
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            if any(isinstance(t, ast.Name) and t.id == "__all__" for t in targets):
                return list(ast.literal_eval(node.value)) if node.value else []
    return None


def _defined(tree: ast.Module) -> Iterator[str]:
    for node in ast.walk(tree):
        if isinstance(node, ast.Import | ast.ImportFrom):
            yield from (alias.asname or alias.name for alias in node.names)
        elif isinstance(node, ast.FunctionDef | ast.ClassDef):
            yield node.name
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            yield node.id
    if any(isinstance(n, ast.FunctionDef) and n.name == "__getattr__" for n in tree.body):
        # Names loaded on first use are listed in a table of string keys.
        for node in ast.walk(tree):
            if isinstance(node, ast.Dict):
                keys = (k for k in node.keys if isinstance(k, ast.Constant))
                yield from (k.value for k in keys if isinstance(k.value, str))


def dead_modules(root: Path) -> list[str]:
    """Shipped modules that nothing imports, and no manifest, entry point or make rule names."""
    files = {module_name(root, p): p for p in python_files(root)}
    shipped = {
        name
        for name, path in files.items()
        if name.split(".")[0] not in NOT_SHIPPED and path.name != "__init__.py"
    }
    used = set()
    for name, path in files.items():
        wanted = {i.target.removeprefix("quorate.") for i in imports_of(root, path)}
        used |= wanted - {name}
        used |= {*re.findall(r'pytest_plugins = \["quorate\.([\w.]+)"', path.read_text("utf-8"))}
    named = [*root.glob("models/*/*manifest.toml"), *root.glob("*/*/*stress.toml")]
    for path in [*named, root / "pyproject.toml", root / "Makefile"]:
        if path.exists():
            for word in re.findall(r"[\w.]+", path.read_text(encoding="utf-8")):
                word = word.removeprefix("quorate.")
                prefixes = ("", f"models.{path.parent.name}.", "invariants.", *CODE)
                used |= {prefix + word for prefix in prefixes}
            models = re.findall(r'\[model\]\nname = "(.*)"', path.read_text(encoding="utf-8"))
            used |= {f"{top}{adapter_of(one)}".partition(":")[0] for top in CODE for one in models}
    used |= {name for name in shipped if layer_of(name) == "serving"}  # found by name
    # These load extensions by name.
    for name in ("compiler.dispatch.hooks", "compiler.dispatch.registry", "syntax.rewrites"):
        if path := files.get(f"language.{name}"):
            words = re.findall(r'"([\w.]+)"', path.read_text(encoding="utf-8"))
            used |= {f"language.compiler.extensions.{word}" for word in words}
    return [
        f"{files[name].relative_to(root)}: nothing uses it"
        for name in sorted(shipped - used)
        if not name.endswith("__main__")
    ]


def machine_paths(root: Path) -> list[str]:
    """Paths of one particular machine in files that others will read."""
    kinds = {".py", ".md", ".toml", ".txt", ".json", ".test", ".yml", ".ir", ".sh"}
    found = []
    inner = (path for folder in {*LAYERS, ".ci"} for path in (root / folder).rglob("*"))
    for path in sorted((*root.iterdir(), *inner)):
        named = path.suffix in kinds or path.name in {"Makefile", "run", "make-venv"}
        if not named or not path.is_file():
            continue
        for number, line in _matching(MACHINE_PATH, path):
            found.append(f"{path.relative_to(root)}:{number}: {line.strip()[:80]}")
    return found


def _matching(pattern: str | re.Pattern[str], path: Path) -> list[tuple[int, str]]:
    """The lines of a file that hold a pattern, with their numbers."""
    search = re.compile(pattern).search
    text = path.read_text(encoding="utf-8")
    lines = text.splitlines() if search(text) else ()
    return [(number, line) for number, line in enumerate(lines, 1) if search(line)]


def one_of_each(root: Path) -> list[str]:
    """A second way to read TOML, to suggest a name, to start a process, or to ask the system."""
    return [
        f"{path.relative_to(root)}:{number}: use support/{home}.py"
        for path in python_files(root)
        if not (name := module_name(root, path)).startswith((*NOT_SHIPPED,))
        for pattern, home, *excepted in ONE_OF_EACH
        if not name.startswith((f"support.{home}", *excepted))
        for number, _ in _matching(pattern, path)
    ]


def one_seam(root: Path) -> list[str]:
    """A test of a spec's language by its classes, outside the model itself."""
    asked = r"(\b(if|not|and|or) |bool\()[\w.]*\.classes\b(?!\[| [!=]=)"
    asked += r"|(?<!= )\bmodel\.classes (and|or) "
    return [
        f"{path.relative_to(root)}:{number}: give `Model` a method for what differs"
        for path in python_files(root)
        if module_name(root, path).startswith(("api.", "cli."))
        for number, _ in _matching(asked, path)
    ]


def deadlines(root: Path) -> list[str]:
    """The source may measure time, but only `Deadline` adds to the clock or compares with it."""
    return [
        f"{path.relative_to(root)}:{node.lineno}: use a Deadline of support/limits.py"
        for path in python_files(root)
        if not module_name(root, path).startswith((*OWN_CLOCKS, *NOT_SHIPPED))
        if CLOCK.search(text := path.read_text(encoding="utf-8"))
        for node in ast.walk(ast.parse(text))
        if _limits_time(node)
    ]


def stops(root: Path) -> list[str]:
    """A decision that reads the words of a `Stop`, or a second spelling of its usual sentence."""
    found = []
    for path in python_files(root):
        if module_name(root, path).startswith((*NOT_SHIPPED, *CODE, "runtime.", *OWN_STOP_NAMES)):
            continue
        place = path.relative_to(root)
        text = path.read_text(encoding="utf-8")
        if STOP_TEXT.search(text) or any(name in text for name in ("Stop", *STOP_NAMES)):
            lines = (node.lineno for node in ast.walk(ast.parse(text)) if _reads_stop(node))
            found += [f"{place}:{number}: ask `kind_of` for the kind" for number in lines]
        spelled = (at for at, line in _matching(STOP_SENTENCE, path) if '"""' not in line)
        found += [f"{place}:{number}: use `Stop.at`" for number in spelled]
    return found


def _reads_stop(node: ast.AST) -> TypeGuard[ast.expr]:
    match node:
        case ast.Compare():
            return any(map(_is_stop_text, (node.left, *node.comparators)))
        case ast.MatchValue():
            return _is_stop_text(node.value)
        case ast.Call(func=ast.Attribute(attr="startswith" | "endswith" | "search" | "match")):
            return any(map(_is_stop_text, node.args))
    return False


def _is_stop_text(node: ast.expr) -> bool:
    match node:
        case ast.Constant(value=str(text)):
            return bool(STOP_TEXT.search(text))
        case ast.Name(id=name) | ast.Attribute(value=ast.Name(id="limits"), attr=name):
            return name in STOP_NAMES
        case ast.Call(func=ast.Name(id="str")):
            return any(map(_is_stop_text, node.args))
        case ast.Call(func=ast.Name(id="Stop") | ast.Attribute(value=ast.Name(id="Stop"))):
            return True
        case ast.Tuple() | ast.List() | ast.Set():
            return any(map(_is_stop_text, node.elts))
    return False


def _limits_time(node: ast.AST) -> TypeGuard[ast.expr]:
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add):
        return _is_clock(node.left) or _is_clock(node.right)
    return isinstance(node, ast.Compare) and any(map(_is_clock, ast.walk(node)))


def _is_clock(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and bool(CLOCK.fullmatch(ast.unparse(node.func)))
