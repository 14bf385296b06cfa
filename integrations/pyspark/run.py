"""Runs a job on a Spark cluster on loopback, kills executors, and keeps the event log."""

from __future__ import annotations

import os
import shutil
import signal
import sys
import zlib
from argparse import ArgumentParser, Namespace
from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from quorate.implementations.batch.jobs import JOBS, compare, parse
from quorate.support.programs import scratch_folder


def _submit(context: Any, given: Namespace, scratch: Path) -> None:
    job = JOBS[given.job]
    count = given.partitions

    def read(file: int, split: int) -> Iterable[tuple[bytes, tuple[int, bytes]]]:
        return ((key, (file, value)) for key, value in job.mapped(given.files[file], split, count))

    def reduce(partition: int, rows: Iterable[tuple[bytes, tuple[int, bytes]]]) -> list[bytes]:
        executor = os.getppid()  # there is no daemon in between
        lines = job.reduced(((file, (key, value)) for key, (file, value) in rows), len(given.files))
        killed = scratch / f"killed-{partition}"
        if partition < given.kill and not killed.exists():
            killed.touch()
            if os.getppid() == executor != 1:  # an orphan has another parent
                os.kill(executor, signal.SIGKILL)
            os._exit(1)
        return lines.split(b"\n")[:-1]

    splits = context.parallelize(range(count), count)
    mapped = [splits.flatMap(partial(read, file)) for file in range(len(given.files))]
    shuffled = context.union([one.partitionBy(count, zlib.crc32) for one in mapped])
    shuffled.mapPartitionsWithIndex(reduce).saveAsTextFile(str(given.output.resolve()))


def _environment(installed: Path, scratch: Path) -> dict[str, str]:
    """Variables that keep Spark on loopback, and its files in `scratch`."""
    # A local cluster always writes to SPARK_HOME/work, so it gets a home of links.
    for name in ("bin", "jars", "python"):
        (scratch / name).symlink_to(installed / name)
    return {
        "SPARK_HOME": str(scratch),
        "SPARK_LOCAL_DIRS": str(scratch),
        "SPARK_LOCAL_IP": "127.0.0.1",
        "SPARK_LOCAL_HOSTNAME": "localhost",
        "SPARK_SCALA_VERSION": "2.13",
        "PYSPARK_PYTHON": sys.executable,
    }


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command, and return its exit status."""
    parser = ArgumentParser(description=__doc__)
    given = parse(parser, arguments)
    try:
        import pyspark
    except ImportError:
        parser.error("PySpark is missing: install Java and the extra `spark`")
    if not (os.environ.get("JAVA_HOME") or shutil.which("java")):
        parser.error("Java is missing: install version 17 or later")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # stop the cluster then, too
    with scratch_folder("quorate-spark-") as scratch:
        os.environ.update(_environment(Path(pyspark.__path__[0]), scratch))
        java = f'-XX:TieredStopAtLevel=1 -XX:+UseSerialGC "-Djava.io.tmpdir={scratch}"'
        settings = {
            "spark.ui.enabled": "false",
            "spark.ui.showConsoleProgress": "false",
            "spark.eventLog.enabled": "true",
            "spark.eventLog.dir": str(scratch),
            "spark.eventLog.compress": "false",
            "spark.eventLog.rolling.enabled": "false",
            "spark.python.use.daemon": "false",
            "spark.scheduler.minRegisteredResourcesRatio": "1",
            "spark.shuffle.io.maxRetries": "0",
            "spark.stage.maxConsecutiveAttempts": str(4 + 2 * given.kill),
            "spark.driver.extraJavaOptions": java,
            "spark.executor.extraJavaOptions": java,
        }
        conf = pyspark.SparkConf().setAll(settings.items())
        master = f"local-cluster[{given.workers},1,1024]"
        with pyspark.SparkContext(master, given.job, conf=conf) as context:
            context.setLogLevel("OFF")
            log = Path(scratch, context.applicationId)
            _submit(context, given, scratch)
        shutil.copy(log, given.output / "_events.ndjson")
    return compare(given)


if __name__ == "__main__":
    sys.exit(main())
