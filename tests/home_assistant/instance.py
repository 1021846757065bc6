"""Home Assistant's core with only its MQTT integration, so it listens on no port and scans no network.

It runs under Home Assistant's own Python, with the arguments FOLDER PORT USERNAME PASSWORD. Each line of its input is
`[]` or a service call `[DOMAIN, SERVICE, DATA]`, and it responds with a line of all states.
"""

import asyncio
import importlib
import json
import logging
import sys

from homeassistant import bootstrap, config_entries, core, loader
from homeassistant.setup import async_setup_component

PLATFORMS = "binary_sensor button climate cover fan light number select sensor switch text valve"


def import_platforms():
    """Avoids a race in Home Assistant, which otherwise imports each platform in a thread at its first entity.

    An import recompiles shared validators, so a discovery message that is validated meanwhile can lose its defaults.
    """
    for platform in PLATFORMS.split():
        importlib.import_module(f"homeassistant.components.mqtt.{platform}")


async def main(folder, port, username, password):
    import_platforms()
    hass = core.HomeAssistant(folder)
    hass.config.skip_pip = True
    loader.async_setup(hass)
    hass.config_entries = config_entries.ConfigEntries(hass, {})
    await bootstrap.async_load_base_functionality(hass)
    hass.config.components.update(("http", "file_upload"))  # only needed to upload certificates
    assert await async_setup_component(hass, "homeassistant", {})
    await hass.async_start()
    flow = await hass.config_entries.flow.async_init("mqtt", context={"source": "user"})
    login = {"broker": "127.0.0.1", "port": int(port), "username": username, "password": password}
    flow = await hass.config_entries.flow.async_configure(flow["flow_id"], login)
    assert flow["type"] == "create_entry", flow
    while line := await asyncio.to_thread(sys.stdin.readline):
        if call := json.loads(line):
            await hass.services.async_call(*call, blocking=True)
        states = {
            state.entity_id: {"state": state.state, **state.attributes} for state in hass.states.async_all()
        }
        print(json.dumps(states, default=str), flush=True)
    await hass.async_stop()


if __name__ == "__main__":
    logging.basicConfig(level=logging.WARNING)
    asyncio.run(main(*sys.argv[1:]))
