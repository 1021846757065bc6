timezone: Europe/Berlin
page: true
storage: true
devices:
  water: {driver: ds18b20, pins: {pin: 14}, intervalMs: 2000}
  heater: {driver: switch, pins: {pin: 15}, config: {max-on-s: 600}}
  pump: {driver: switch, pins: {pin: 16}}
  feeder: {driver: switch, pins: {pin: 17}, config: {max-on-s: 5}}
  leak: {driver: button, pins: {pin: 21}, config: {class: moisture}}
  white: {driver: light, pins: {pin: 1}}
  warm: {driver: light, pins: {pin: 2}}
  blue: {driver: light, pins: {pin: 4}}
  royal: {driver: light, pins: {pin: 5}}
  red: {driver: light, pins: {pin: 6}}
  green: {driver: light, pins: {pin: 7}}
  violet: {driver: light, pins: {pin: 10}}
  moon: {driver: light, pins: {pin: 11}}
layout:
  water: {label: Water temperature, group: Tank}
  target: {label: Target temperature, group: Tank}
  heater: {label: Heater, group: Tank}
  pump: {label: Return pump, group: Tank, confirm: always}
  leak: {label: Leak under the cabinet, group: Tank}
  feeding: {label: Feed now, group: Feeding, start: true}
  feeder: {label: Feeder, group: Feeding, confirm: true}
  white: {label: Cool white, group: Lights}
  warm: {label: Warm white, group: Lights}
  blue: {label: Blue, group: Lights}
  royal: {label: Royal blue, group: Lights}
  red: {label: Red, group: Lights}
  green: {label: Green, group: Lights}
  violet: {label: Violet, group: Lights}
  moon: {label: Moonlight, group: Lights}
