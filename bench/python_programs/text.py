import json


def run():
    length = 0
    for i in range(200):
        report = json.loads(json.dumps({"device": f"air-{i}", "ok": True, "readings": {"co2_ppm": 400 + i}}))
        length += len(",".join(report["device"].upper().split("-"))) + report["readings"]["co2_ppm"]
    return length


print(run())
