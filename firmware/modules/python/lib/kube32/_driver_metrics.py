"""GET /metrics of a driver."""

from _k32 import resp_begin, resp_write

if False:  # for editors
    from types import ModuleType


def serve(driver: ModuleType) -> None:
    report = driver.report_now()
    resp_begin(200, "text/plain; version=0.0.4")
    resp_write('kube32_device_up{device="%s"} %d\n' % (driver.device_name, report["ok"]))
    for name, value in report.get("readings", {}).items():
        if value is not None and type(value) is not str:
            number = int(value) if type(value) is bool else value
            resp_write(
                'kube32_device_reading{device="%s",reading="%s"} %r\n' % (driver.device_name, name, number)
            )
