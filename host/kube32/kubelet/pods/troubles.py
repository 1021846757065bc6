"""Why a container cannot start yet, in its status and as events."""

import logging

from kube32.client.api import ApiError
from kube32.contract import EventName, text
from kube32.formats.wasm_module import ModuleRefused
from kube32.kubelet.inputs.downward import ConfigError, InputMissing
from kube32.kubelet.inputs.images import ImageError
from kube32.kubelet.inputs.volumes import MountFailed
from kube32.kubelet.state.context import PodContext
from kube32.kubelet.state.pod_status import ContainerRecord
from kube32.wasm import NoMemory

_LOG = logging.getLogger(__name__)


class StartTroubles:
    """Shows what one container waits for."""

    def __init__(self, context: PodContext, record: ContainerRecord) -> None:
        self._context = context
        self._record = record

    def show(self, error: Exception) -> bool:
        """Shows why the start failed. True if it was refused, False if something was missing."""
        if isinstance(error, ImageError):
            self._image(error)
            return not error.pull
        is_missing = isinstance(error.__cause__ if isinstance(error, MountFailed) else error, InputMissing)
        name = text.causes.input_missing() if is_missing else ""
        if isinstance(error, MountFailed):
            if self._wait(text.reasons.container_creating(), str(error), tell=False, cause_name=name):
                self._event("FailedMount", volume=error.volume, cause=str(error))
            return False
        if isinstance(error, NoMemory):
            self._wait(text.reasons.no_memory(), str(error))
            return False
        if not isinstance(error, (ModuleRefused, ConfigError, ApiError, OSError)):
            where = (self._record.name, *self._context.key)
            _LOG.error("cannot start container %s of pod %s/%s", *where, exc_info=error)
        self._wait(text.reasons.config_error(), str(error) or type(error).__name__, cause_name=name)
        return not isinstance(error, (ConfigError, OSError))

    def back_off(self, seconds: int) -> None:
        """Shows that the container has ended too often to be started again at once."""
        (namespace, name), uid = self._context.key, self._context.uid
        message = text.statuses.crash_loop(
            seconds=seconds, container=self._record.name, pod=name, namespace=namespace, uid=uid
        )
        self._record.wait(text.reasons.crash_loop(), message)
        self._context.changed()
        self._event("BackOff", pod=f"{name}_{namespace}({uid})")

    def _image(self, error: ImageError) -> None:
        image = self._record.image
        if error.pull:
            message = text.statuses.image_backoff(image=image, cause=error.message)
            if self._wait(text.reasons.image_backoff(), message, tell=False):
                self._event("Failed", cause=f"{error.reason}: {error.message}")
            return
        if error.reason == text.reasons.container_creating():
            self._wait(error.reason, error.message, tell=False)
            return
        invalid = error.reason == text.reasons.image_invalid()
        if self._wait(error.reason, error.message, tell=not invalid) and invalid:
            self._event("InspectFailed", image=image, cause=error.message)

    def _wait(self, reason: str, message: str, tell: bool = True, cause_name: str = "") -> bool:
        """Shows a reason for waiting; whether it is a new one, which is told as an event."""
        if self._record.waiting == (reason, message):
            return False
        self._record.wait(reason, message)
        self._record.cause_name = cause_name
        self._context.changed()
        if tell:
            self._event("Failed", cause=f"Error: {message}")
        return True

    def _event(self, happened: EventName, **fields: object) -> None:
        self._context.event(happened, container=self._record.name, **fields)
