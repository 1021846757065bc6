# A sensor and a relay on the node `home`, for pod.yaml or for the rules in thermostat.yaml.
node: home
devices:
  air:
    driver: bme688
    intervalMs: 1000
    config: {gas: false} # the gas sensor's heater would raise the temperature
  heater:
    driver: switch
    pins: {pin: 4}
    config: {max-on-s: 60} # off a minute after the last "on"
build: {include: ../../firmware/modules/include, stack: 4Ki}
