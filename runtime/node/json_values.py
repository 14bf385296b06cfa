"""Clients' JSON values, whose numbers never pass through a float that would change them."""

from __future__ import annotations

from collections.abc import ValuesView
from decimal import MAX_EMAX, MAX_PREC, MIN_EMIN, Context, Decimal, Inexact

import msgspec

from .request import HttpError

_EXACT = Context(MAX_PREC, Emin=MIN_EMIN, Emax=MAX_EMAX, traps=[Inexact])
_DEEPEST = 1000
"""Levels of nesting. Python 3.11 stops there by itself, and nodes on later ones must agree."""


def _number(text: str) -> float | msgspec.Raw:
    """One spelling for each number: that of a float if there is one, as stored values have it."""
    near = float(text)
    exact = _EXACT.create_decimal(text)
    if Decimal(repr(near)) == exact:
        return near
    digits = str(_EXACT.normalize(exact)).replace("E", "e").replace("+", "")
    return msgspec.Raw(digits + ".0" if digits.lstrip("-").isdigit() else digits)


_DECODER = msgspec.json.Decoder(float_hook=_number)


def _require_shallow(value: object) -> None:
    level = [value]
    for _ in range(_DEEPEST):
        lists = (one.values() if isinstance(one, dict) else one for one in level)
        level = [x for one in lists if isinstance(one, list | ValuesView) for x in one]
        if not level:
            return
    raise ValueError("it is nested too deeply")


def exact_json(value: msgspec.Raw, *, sort: bool) -> bytes:
    """A value in compact form. With sorted keys, equal values get equal bytes. Raises HttpError."""
    try:
        decoded = _DECODER.decode(value)
        if len(value) > 2 * _DEEPEST:
            _require_shallow(decoded)
        return msgspec.json.encode(decoded, order="sorted" if sort else None)
    except (ValueError, RecursionError) as error:
        raise HttpError(400, f"bad body: {str(error)[:200]}") from None
    except Inexact:
        raise HttpError(400, "bad body: the exponent of a number is out of range") from None
