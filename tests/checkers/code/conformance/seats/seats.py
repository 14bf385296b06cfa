"""Two seats are sold."""

from quorate.language import Spec, invariant, request


class Seats(Spec):
    free: int = 2

    @request
    def book(self) -> str:
        if self.free == 0:
            return "sold out"
        self.free -= 1
        return "booked"

    @invariant
    def none_is_sold_twice(self) -> bool:
        return self.free >= 0
