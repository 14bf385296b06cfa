"""The check of `quorate ci` as a test. Installing Quorate adds the fixture to pytest."""


def test_the_nodes_keep_the_claims_of_raft(check_code):
    """Runs the nodes under crashes and faults of the network."""
    check_code("my-raft", against="server")
