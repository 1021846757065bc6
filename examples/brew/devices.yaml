devices:
  beer: {driver: ds18b20, pins: {pin: 4}}
  door: {driver: button, pins: {pin: 5}, config: {class: door}}
  heater: {driver: switch, pins: {pin: 15}}
  fridge: {driver: switch, pins: {pin: 16}}
