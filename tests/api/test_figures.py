"""The HTML of a result: what it holds, what it escapes and where it stops."""

from html.parser import HTMLParser

import pytest

from quorate import api
from quorate.api.figures import LARGEST_PAGE, MOST_FIGURES, Figure, result_html
from quorate.language import Spec, action, invariant, parameter

MARKUP = '"></iframe></pre><img src=x>'
STALE_READ = [
    {"process": 0, "type": "invoke", "f": "write", "value": 1},
    {"process": 0, "type": "ok", "f": "write", "value": 1},
    {"process": 1, "type": "invoke", "f": "read", "value": None},
    {"process": 1, "type": "ok", "f": "read", "value": 2},
]


class Climb(Spec):
    top: int = parameter(2)
    height: int = 0  # <img src=x>
    sign: str = ""

    @action
    def up(self) -> None:
        self.height += 1
        self.sign = MARKUP

    @invariant
    def low(self) -> bool:
        """<img src=x>"""
        return self.height < self.top


def climbed(folder, top=2):
    return api.check(Climb, {"top": top}, engine="python", trace_dir=folder)


def tags_of(text):
    found = {}
    parser = HTMLParser()
    parser.handle_starttag = lambda tag, attributes: found.update({tag: dict(attributes)})
    parser.feed(text)
    return found


@pytest.mark.slow
def test_styles_and_scripts_stay_in_a_frame_and_text_stays_text(tmp_path):
    outer = tags_of(climbed(tmp_path)._repr_html_())
    assert outer.keys() <= {"div", "p", "b", "ul", "li", "iframe", "details", "summary", "pre"}
    assert "allow-same-origin" not in outer["iframe"]["sandbox"]
    inner = tags_of(outer["iframe"]["srcdoc"])
    assert "script" in inner
    assert "img" not in inner


@pytest.mark.slow
def test_a_note_stands_below_the_verdict(tmp_path):
    result = api.check(Climb, {"top": 99}, engine="python", max_states=5, trace_dir=tmp_path)
    shown = result_html(result, ["a note"], ())
    assert "<b>inconclusive</b>" in shown
    assert "a note</li>" in shown


def test_a_long_trace_is_text_with_both_its_ends(tmp_path):
    shown = climbed(tmp_path, top=1000)._repr_html_()
    assert "open" in tags_of(shown)["details"]
    assert "\n100. up()\n... 800 more lines\n901. up()\n" in shown


def test_many_large_figures_stay_small(tmp_path):
    large = Figure("large", ["x" * LARGEST_PAGE], "x" * (LARGEST_PAGE + 1))
    shown = result_html(climbed(tmp_path), (), [large] * 9)
    assert shown.count("<details") == MOST_FIGURES
    assert f"Only the first {MOST_FIGURES}" in shown
    assert len(shown) < 10_000
