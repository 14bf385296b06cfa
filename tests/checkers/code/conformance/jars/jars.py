"""Coins move between two jars."""

from quorate.language import Spec, action, crash, invariant, request, require


class Jars(Spec):
    left: int = 2
    right: int = 0

    @request
    def move(self) -> bool:
        if self.left == 0:
            return False
        self.left -= 1
        self.right += 1
        return True

    @crash
    def reboot(self) -> None:
        """All state is in the database."""

    @invariant
    def no_coin_is_lost(self) -> bool:
        return self.left + self.right == 2


class BothWays(Jars):
    @action
    def move_back(self) -> None:
        require(self.right > 0)
        self.left += 1
        self.right -= 1
