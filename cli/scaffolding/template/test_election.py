"""The checks of `quorate ci` as tests. Installing Quorate adds the fixtures to pytest."""

import pytest


@pytest.mark.quorate("specs/manifest.toml")
def test_an_instance_is_as_the_manifest_expects(check_instance):
    """Runs once for each instance."""
    check_instance()


def test_the_server_does_what_the_spec_does(check_code):
    """Compares code and spec in every step, in larger clusters, under crashes and in races."""
    check_code("election", against="server")
