"""The statements that a transaction may have, also behind comments."""

import pytest

from quorate.runtime.postgres.database import SqlStatement

COMMENTS = [
    "-- why\n",
    "-- SELECT\r",
    "--\r\n\t-- /* SELECT\n",
    "/**/",
    "/* -- */ ",
    "/*/ SELECT */",
    "/* /* */ SELECT */",
    "/* /*/ */ SELECT **/ -- é\n/* */\n",
]


@pytest.mark.parametrize("comment", COMMENTS)
def test_the_first_word_after_the_comments_decides(comment):
    assert SqlStatement(f"{comment}select 1").sql == f"{comment}select 1"
    for ending in ("COMMIT", "end", "PREPARE TRANSACTION 'a'", "ROLLBACK -- \nSELECT", ""):
        with pytest.raises(ValueError, match="begins with one of"):
            SqlStatement(comment + ending)


@pytest.mark.parametrize("text", ["-- SELECT 1", "/* SELECT 1", "/* /* */ SELECT 1", "*/ SELECT 1"])
def test_a_comment_without_its_other_end_is_refused(text):
    with pytest.raises(ValueError, match="begins with one of"):
        SqlStatement(text)
