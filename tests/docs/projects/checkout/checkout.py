from quorate.language import Spec, action, crash, invariant, request, require, timeout


class Checkout(Spec):
    """A shop asks a bank to charge an order, until it gets an answer."""

    status: str = "new"
    call: str = "none"
    charged: bool = False

    @request
    def place(self) -> None:
        require(self.status == "new")
        self.status = "due"

    @timeout
    def collect(self) -> None:
        require(self.call == "none")
        if self.status == "due":
            self.call = "sent"

    @action
    def charge(self) -> None:
        require(self.call == "sent")
        self.call = "served"
        self.charged = True

    @action
    def answer(self) -> None:
        require(self.call == "served")
        self.call = "none"
        self.status = "paid"

    @timeout
    def give_up(self) -> None:
        require(self.call != "none")
        self.call = "none"

    @crash
    def reboot(self) -> None:
        self.call = "none"

    @invariant
    def paid_is_charged(self) -> bool:
        return self.charged or self.status != "paid"
