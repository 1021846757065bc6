"""The capability firewall: what a pod did not ask for is refused at each call, and its log says so once."""

from kube32.contract import ABI, text
from kube32.wasm.host import HostServices

DENIED = ABI.errors["K32_ERR_PERM"]


class Firewall:
    """Knows the grants of one pod."""

    def __init__(self, services: HostServices) -> None:
        self._services = services
        self._told: set[str] = set()

    def denies(self, grant: str, function: str) -> bool:
        """Whether the pod lacks the grant that the function needs."""
        if grant in self._services.grants:
            return False
        if function not in self._told:
            self._told.add(function)
            wanted = ABI.grants[grant]
            names = [*wanted.resources, *wanted.capabilities]
            self._services.log(text.statuses.firewall(function=function, grant=names[0]))
        return True

    def log_denied_unit(self, function: str, unit: int) -> None:
        """Logs once that the pod's grant is for another pin, channel, bus or address."""
        if function not in self._told:
            self._told.add(function)
            self._services.log(text.statuses.firewall_unit(function=function, unit=unit))
