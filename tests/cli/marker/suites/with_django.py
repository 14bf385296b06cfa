"""Tests for pytest-django. The migration of the app `shop` inserts one row."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from django.db.models import F
from shop.models import Stock

interleave = pytest.mark.interleave(schedules=3, workers=1, time_limit=600)


def add_second_row():
    assert Stock.objects.count() == 1
    return Stock.objects.create(left=2)


@interleave
@pytest.mark.django_db
def test_marker_passed():
    assert add_second_row().pk == 2


@interleave
def test_db_passed(db):
    assert add_second_row().pk == 2


@interleave
def test_transactional_db_passed(transactional_db):
    assert add_second_row().pk == 2


@pytest.mark.interleave(schedules=6, workers=2, time_limit=600)
@pytest.mark.django_db(transaction=True)
def test_threads_passed():
    stocks = Stock.objects.filter(pk=add_second_row().pk)
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda _: stocks.update(left=F("left") - 1), range(2)))
    assert stocks.get().left == 0


@interleave
def test_late_request_passed(request):
    request.getfixturevalue("transactional_db")
    assert add_second_row().pk == 2


def test_unmarked_passed(request):
    request.getfixturevalue("db")
    assert add_second_row().pk == 2
