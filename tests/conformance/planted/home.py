"""Faults in backups, access control, Devices and MQTT."""

import re

from tests.conformance.planted.faults import on_mqtt_message, on_object, on_request, on_response

BACKUP = "post /apis/kube32.io/v1/backup"


def _as_administrator(request):
    request.headers["authorization"] = f"Bearer {request.memory['token']}"


@on_mqtt_message("home/*", "mqtt/pod-messages")
def pod_messages_are_retained(message):
    message.is_retained = True


@on_response(BACKUP, "backups/contents")
def backup_omits_secrets(request, response):
    for record in reversed(list(re.finditer(rb"(\d+) (\d+)\n(?=/registry/secrets/)", response.body))):
        end = record.end() + int(record[1]) + int(record[2])
        response.body = response.body[: record.start()] + response.body[end:]


@on_request(BACKUP, "access/viewer")
def viewer_may_create_a_backup(request):
    _as_administrator(request)


@on_request("create */proxy", "access/viewer")
def viewer_may_operate_devices(request):
    _as_administrator(request)


@on_request("watch Secret", "access/viewer")
def viewer_may_watch_secrets(request):
    _as_administrator(request)


@on_request("delete /apis/kube32.io/v1/nodecredentials/*", "access/node-revocation")
def revoking_a_node_does_nothing(request):
    request.query["dryRun"] = "All"


@on_object("Device", "health/missing-sensor")
def device_is_always_healthy(obj):
    obj["status"]["health"] = obj["status"]["health"] and "Healthy"


@on_request("create Device", "outputs/replaced-driver")
def restore_is_dropped_from_a_device(request):
    del request.body["spec"]["config"]["restore"]


@on_response("get /metrics/devices", "health/missing-sensor")
def readings_lose_their_sign(request, response):
    response.body = response.body.replace(b"} -", b"} ")
