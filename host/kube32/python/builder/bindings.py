"""Generates host_functions.h, from which the port makes the module _k32, out of the pod ABI."""

from kube32.contract import ABI, NAMES
from kube32.contract.abi import AbiFunction
from kube32.contract.hardware import HARDWARE_LIMITS

# The port wraps a few others itself.
_FUNCTIONS = (
    "k32_resp_begin", "k32_resp_header", "k32_resp_write", "k32_resp_asset", "k32_state_save",
    "k32_state_load", "k32_publish", "k32_fs_list", "k32_fs_remove", "k32_display_text",
    "k32_display_rect", "k32_display_blit", "k32_display_info", "k32_key_event", "k32_tone", "k32_led_set",
    "esp32_gpio_set_mode", "esp32_gpio_write", "esp32_gpio_read", "k32_gpio_timeout", "k32_pwm_set",
    "esp32_adc_read", "k32_adc_millivolts", "esp32_i2c_write", "esp32_i2c_read", "k32_i2c_transfer",
    "esp32_uart_write", "esp32_uart_read",
    "k32_i2c_setup", "k32_uart_setup", "k32_uart_receive", "k32_bus_release", "k32_onewire_transfer",
    "k32_pulse_capture", "esp32_rmt_send", "k32_spi_open", "k32_spi_transfer", "k32_strip_write",
    "k32_edges_watch", "k32_edges_read", "k32_fs_write",
    "k32_fs_stat", "k32_fs_rename", "k32_fs_mkdir", "k32_fs_unlink", "k32_fs_list_after", "k32_fs_space",
)  # fmt: skip
_I2C_SECONDS = HARDWARE_LIMITS.i2c_transfer_ms / 1000
_I2C_TOO_LONG = f"I2C transfer exceeds {HARDWARE_LIMITS.i2c_bytes} bytes or {_I2C_SECONDS:g} s"


def header() -> str:
    """The text of the file."""
    return (
        f'#define HANDLER_FAILED_PREFIX "{NAMES.handler_failed_prefix}"\n'
        f'#define I2C_TOO_LONG MP_ERROR_TEXT("{_I2C_TOO_LONG}")\n'
        "#define HOST_FUNCTIONS(X) \\\n"
        + " \\\n".join(_row(ABI.functions[name]) for name in _FUNCTIONS)
        + "\n"
    )


def _row(function: AbiFunction) -> str:
    """A buffer and the length after it are one Python argument."""
    signature, previous = "", ""
    for name, c_type in function.params:
        if "*" in c_type:
            signature += "R" if c_type.startswith("const") else "W"
        elif "*" in previous and name.endswith(("len", "cap")):
            signature = signature[:-1] + signature[-1].lower()
        else:
            signature += "i"
        previous = c_type
    arguments = ", ".join(f"({c_type})a[{index}]" for index, (_, c_type) in enumerate(function.params))
    call = f"{function.name}({arguments})" if function.signature[1] else f"({function.name}({arguments}), 0)"
    return (
        f'    X({function.name.partition("_")[2]}, "{signature}", {function.grant.replace("-", "_")}, {call})'
    )
