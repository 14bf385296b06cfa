"""A device with two flash slots updates itself. An image that is not confirmed is rolled back."""

from quorate.language import Spec, crash, invariant, parameter, request, require, restart, within


class Ota(Spec):
    """Versions are numbers, and 0 is no image."""

    pages: int = parameter(2)
    trial_boots: int = parameter(2)
    max_version: int = parameter(4)

    powered: bool = True
    phase: str = "idle"
    installed: int = 1  # the image to fall back on
    running: int = 1  # 0 while it is off, or in the boot loader
    candidate: int = 0
    written: int = 0
    garbled: bool = False
    boots_left: int = 0

    @request
    def offer_next(self) -> bool:
        return self.offer(self.installed + 1)

    @request
    def offer_later(self) -> bool:
        return self.offer(self.installed + 2)

    @request
    def offer_older(self) -> bool:
        return self.offer(self.installed - 1)

    def offer(self, version: int) -> bool:
        require(self.running > 0 and self.phase == "idle")
        if version <= self.installed:
            return False
        within(version <= self.max_version, "later releases")
        self.phase = "receiving"
        self.candidate = version
        return True

    @request
    def send_page(self) -> int:
        require(self.running > 0 and self.phase == "receiving" and self.written < self.pages)
        self.written += 1
        return self.written

    @request
    def send_garbled_page(self) -> int:
        require(self.running > 0 and self.phase == "receiving" and self.written < self.pages)
        self.written += 1
        self.garbled = True
        return self.written

    @request
    def verify(self) -> bool:
        require(self.running > 0 and self.phase == "receiving" and self.written == self.pages)
        if self.garbled:
            self.forget()
            return False
        self.phase = "verified"
        return True

    @request
    def arm(self) -> None:
        require(self.running > 0 and self.phase == "verified")
        self.phase = "armed"
        self.boots_left = self.trial_boots

    @request
    def cancel(self) -> None:
        require(self.running > 0 and self.phase != "idle" and self.phase != "trial")
        self.forget()

    @request
    def confirm(self) -> None:
        require(self.running > 0 and self.phase == "trial")
        self.installed = self.candidate
        self.forget()

    def forget(self) -> None:
        self.phase = "idle"
        self.candidate = 0
        self.written = 0
        self.garbled = False
        self.boots_left = 0

    @crash
    def power_cut(self) -> None:
        require(self.powered)
        self.powered = False
        self.running = 0

    @restart
    def power_on(self) -> None:
        require(not self.powered)
        self.powered = True

    @request
    def boot(self) -> None:
        require(self.powered and self.running == 0)
        self.running = self.installed
        if self.boots_left > 0:
            self.phase = "trial"
            self.boots_left -= 1
            self.running = self.candidate
        elif self.phase == "trial":
            self.forget()

    @invariant
    def boots_only_whole_images(self) -> bool:
        if self.phase == "armed" or self.phase == "trial":
            return self.written == self.pages and not self.garbled
        return True

    @invariant
    def runs_the_installed_image_unless_on_trial(self) -> bool:
        wanted = self.candidate if self.phase == "trial" else self.installed
        return self.running in (0, wanted)

    @invariant
    def always_has_a_fallback(self) -> bool:
        return self.installed > 0

    @invariant
    def never_downgraded(self) -> bool:
        return self.running == 0 or self.running >= self.installed
