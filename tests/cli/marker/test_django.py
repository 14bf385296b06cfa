"""The marker beside pytest-django, with the settings and the test of the guide."""

import os
import subprocess
import sys
from importlib.util import find_spec

import pytest

from quorate.tests.cli.marker.test_marker import run_suite
from quorate.tests.docs.test_pages import files, transcript
from quorate.tests.harness.servers.fixtures import postgres

__all__ = ["postgres"]

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(not find_spec("pytest_django"), reason="needs pytest-django"),
]

OPTIONS = "-p", "pytest_django.plugin", "--ds", "settings_for_tests"
MODELS = """
from django.db import models

class Stock(models.Model):
    id = models.AutoField(primary_key=True)
    left = models.IntegerField()
"""
MIGRATION = """
from django.db import migrations, models

def fill(apps, editor):
    with open("migrations.txt", "a") as log:
        log.write("migrated")
    apps.get_model("shop", "Stock").objects.create(left=100)

class Migration(migrations.Migration):
    columns = [("id", models.AutoField(primary_key=True)), ("left", models.IntegerField())]
    operations = [migrations.CreateModel("Stock", columns), migrations.RunPython(fill)]
"""


@pytest.fixture
def project(tmp_path, postgres, monkeypatch):
    monkeypatch.setenv("QUORATE_POSTGRES", postgres)
    (tmp_path / "shop/migrations").mkdir(parents=True)
    texts = {
        **dict(files(transcript("django"))),
        "shop/__init__.py": "",
        "shop/models.py": MODELS,
        "shop/migrations/__init__.py": "",
        "shop/migrations/0001_initial.py": MIGRATION,
    }
    for name, text in texts.items():
        (tmp_path / name).write_text(text)
    return tmp_path


def test_each_run_finds_the_migrated_database(project):
    out = run_suite("with_django", project, *OPTIONS, "test_it.py")
    assert (project / "migrations.txt").read_text() == "migrated"
    assert "warning" not in out


def test_the_guide_finds_the_lost_update(project):
    command = [sys.executable, "-m", "pytest", "-p", "quorate.cli.plugin", *OPTIONS]
    variables = os.environ | {"PYTHONHASHSEED": "0", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    ran = subprocess.run(command, cwd=project, env=variables, capture_output=True, text=True)
    assert "failed: test_two_sales raised AssertionError: assert 1 == 0" in ran.stdout
    assert ran.stdout.count('UPDATE "shop_stock"') == 2
