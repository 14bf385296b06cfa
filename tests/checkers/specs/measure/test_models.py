"""Measures that manifests list: on the command line, in the report, and of built-in models."""

from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.running.measure import for_report
from quorate.checkers.specs.measure.figures import MetricValue
from quorate.reports.measures import text_of
from quorate.tests.checkers.specs.measure.conftest import QUORUM, RATES
from quorate.tests.depth import by_depth

CLAIM = """
    @invariant
    def one_is_up_if_available(self) -> bool:
        return not self.available() or len(self.down) < len(self.servers)
"""
MANIFEST = f"""
[model]
name = "quorum"
spec = "quorum:Quorum"
title = "A majority"

[[instances]]
name = "three"
parameters = {{ servers = 3 }}

{RATES}
[dependencies]
"<b>" = {{ availability = "measured" }}

[[measures]]
name = "sizes"
share = "available"
sweep = "servers=1,3"

[[measures]]
name = "whole"
share = "available"
"""


def test_a_manifest_has_rates_and_questions_for_the_command_and_the_report(quorate):
    Path("quorum.py").write_text(QUORUM + CLAIM)
    Path("quorum.manifest.toml").write_text(MANIFEST)
    asked = quorate("measure", "quorum.py", "--share=available", "--json=-").json
    listed = quorate("measure", "quorum.py", "--json=-").json["measures"]
    assert listed[0]["sweep"]["points"][1]["share"] == listed[1]["share"] == asked["share"]
    assert quorate("report", "quorum.py", "--workers=1", "--trials=0").status == 0
    page = Path("quorate-report.html").read_text()
    assert "6.429247e-09" in page
    assert "<polyline" in page
    assert 'text-anchor="end">1e-09</text>' in page  # on the y axis
    assert "availability of &lt;b&gt;" in page


def test_only_known_digits_are_shown():
    assert text_of(MetricValue(0.123456711, 0.123456712)) == "0.1234567"
    assert text_of(MetricValue(0.12341, 0.12346)) == "0.123"
    assert text_of(MetricValue(0.1, 0.2)) == "0.1 to 0.2"


LISTED = [
    (name, entry) for name, manifest in registry.manifests().items() for entry in manifest.measures
]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "entry"), by_depth([one for one in LISTED if one[0] == "gfs-forever"], LISTED)
)
def test_a_built_in_layer_meets_no_bound_and_its_readme_has_the_result(name, entry):
    model = registry.find(name)
    found = for_report(model, entry)
    remarks = [one for one in found.remarks() if not one.startswith("note: --per")]
    assert (found.problem, remarks) == ("", [])
    readme = model.manifest.path.with_name("README.md").read_text()
    for point in found.points:
        figure = point.found.figures[point.found.headline].value
        shown = (
            f"{figure * 1000:.3g} ms"
            if point.found.headline == "recovery_mean"
            else f"{figure:.2e}"
        )
        assert shown in readme
