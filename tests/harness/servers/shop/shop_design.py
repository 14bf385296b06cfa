from quorate.language import Spec, invariant, request, require


class Shop(Spec):
    stock: int = 2
    orders: int = 0
    charged: int = 0

    @request
    def buy(self) -> str:
        require(self.stock > 0)
        self.stock -= 1
        self.orders += 1
        self.charged += 1
        return "bought"

    @invariant
    def adds_up(self) -> bool:
        return self.stock + self.orders == 2
