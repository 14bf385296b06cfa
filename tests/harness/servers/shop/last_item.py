from quorate.language import Spec, request


class LastItem(Spec):
    stock: int = 2
    orders: int = 0
    charged: int = 0

    @request
    def buy(self) -> bool:
        if self.orders > 0:
            return False
        self.stock -= 1
        self.orders += 1
        return True
