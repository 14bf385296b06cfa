"""Gets answers about many modules from the TLC whose jar `QUORATE_TLC` names."""

import os
import re
import shutil
import zipfile
from pathlib import Path

from quorate.benchmarks.tlaplus.commands import answer_of_tlc, for_any_tlc
from quorate.benchmarks.tlc import java_options
from quorate.support import programs

JAR = Path(os.environ.get("QUORATE_TLC", "")).resolve()
IS_AVAILABLE = JAR.suffix == ".jar" and shutil.which("javac") is not None
HOW = "set QUORATE_TLC to tla2tools.jar, and install a JDK"


def has_community_modules():
    with zipfile.ZipFile(JAR) as jar:
        return "SequencesExt.tla" in jar.namelist()


def outputs(sources, jobs):
    """The output of each job of `Batch.java`."""
    with programs.scratch_folder() as folder:
        for source in sources:
            source.write(folder)
        options = f"{java_options(folder)} -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx2g -Xss16m"
        environment = os.environ | {"JAVA_TOOL_OPTIONS": options}
        for words in (
            ["javac", "-cp", str(JAR), "-d", ".", str(Path(__file__).with_name("Batch.java"))],
            ["java", "-cp", f"{JAR}{os.pathsep}.", "Batch", *jobs],
        ):
            ran = programs.run(words, 1800, cwd=folder, env=environment)
            assert ran.returncode == 0, ran.stdout[-2000:] + ran.stderr[-2000:]
    return ran.stdout.split("\n#job\n")[1:]


def values_by_tlc(source):
    """The value of each assumption of a module."""
    (output,) = outputs([source], [f"evaluate {source.name}"])
    return re.findall(r"(?m)^#value (.*)", output)


def answers_by_tlc(sources):
    """The verdict and distinct states of each spec."""
    adapted = []
    jobs = []
    for source in sources:
        cfg, options = for_any_tlc(source.cfg)
        adapted.append(source._replace(cfg=cfg))
        options += ["-nowarning", "-fpmem", "0.01", "-metadir", f"states-{source.name}"]
        jobs.append(" ".join(["check", *options, source.name]))
    return [answer_of_tlc(output) for output in outputs(adapted, jobs)]
