"""Rigs whose node keeps the state of k32_state_save in a variable, or fails with `error`."""

from tests.unit.hardware.rig import Rig, Running


class Stored:
    def __init__(self, driver, state=b"", error=0, **config):
        self.state, self.error = state, error
        super().__init__(driver, **config)

    def host(self, name, signature):
        def save(pointer, length):
            if not self.error:
                self.state = self.read(pointer, length)
            return self.error

        def load(pointer, capacity):
            if self.error:
                return self.error
            self.write(pointer, self.state[:capacity])
            return len(self.state) or -2

        return {"k32_state_save": save, "k32_state_load": load}.get(name) or super().host(name, signature)


class Number(Stored, Running):
    pass


class Starting(Stored, Rig):
    pass
