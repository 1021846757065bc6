# The types of entity that a driver can declare in GET /describe (docs/reference/devices.md), and what both MQTT
# bridges tell Home Assistant about each. mqtt.yaml has the fields of sensors, which depend on the unit.
#
#   main: the reading that makes it stand for the whole Device
#   only_main: it cannot have another reading        is_bool: its reading has the unit bool
#   is_output: a user can turn it on, so it stays available while the Device's sensors fail
#   needs: the actions that operate it. Otherwise its reading must be a member of `set`, unless it is `read_only`.
#   members: the discovery field for each member of its declaration. `options` is required where it appears.
#   fields: its other discovery fields. $ is the reading's name, @ its value, and a topic is below the Device's.
#   features: further readings that become part of it, or with `is_action` further actions. Unless it stands for the
#     whole Device, their names start with its own and _. In fields, ^ is that prefix, and & the entity's name.
#   dims: the feature that shows the level of a named output which the description lists as `dimmable`
#   fades: the fields that replace others if it stands for the whole Device, has `dims`, and `set` takes over_s
#   rounds: the field that starts with `rounding` if the reading is a temperature with a step
value: "value_json.get('readings', value_json.get('output', {})).get('$')"
# Home Assistant does not round a temperature that it has converted. $ is the list of its min and its step.
rounding: "{% set least, step = $ %}{% if value != value | round(2) %}\
  {% set value = '%g' % (least + ((value - least) / step) | round * step) | round(3) %}{% endif %}"
members: {class: device_class, category: entity_category}  # of all types
numeric_members: [min, max, step, decimals]

# A sensor that is a member of `set`, and has no declaration, also gets a control, by the type of that member.
inferred:
  bool: {type: switch}
  number: {type: number, min: -1000000000, max: 1000000000, step: 0.001}
  string: {type: text}

types:
  sensor:
    read_only: true
    members: {decimals: suggested_display_precision}
  button:
    is_action: true
    fields: {payload_press: '{"action":"$"}'}
  number:
    members: {min: min, max: max, step: step}
    rounds: command_template
    fields: {value_template: &value "{{ @ }}", command_template: &set_number '{"action":"set","$":{{ value }}}'}
  select:
    members: {options: options}
    fields: {value_template: *value, command_template: &set_text '{"action":"set","$":{{ value | to_json }}}'}
  text:
    members: {max: max}
    fields: {value_template: "{{ @ or '' }}", command_template: *set_text}
  switch:
    main: "on"
    is_bool: true
    is_output: true
    fields:
      value_template: *value
      state_on: "True"
      state_off: "False"
      payload_on: &set_true '{"action":"set","$":true}'
      payload_off: &set_false '{"action":"set","$":false}'
  valve:
    main: "on"
    is_bool: true
    is_output: true
    fields: {value_template: *value, state_open: "True", state_closed: "False", payload_open: *set_true, payload_close: *set_false}
  light:
    main: "on"
    is_bool: true
    is_output: true
    dims: brightness_pct
    fields:
      schema: template
      state_template: "{{ {True: 'on', False: 'off'}.get(@) }}"
      command_on_template: "{\"action\":\"set\",\"$\":true\
        {% if red is defined %},\"^color\":\"{{ '#%02x%02x%02x' % (red, green, blue) }}\"{% endif %}\
        {% if effect is defined %},\"^effect\":{{ effect | to_json }}{% endif %}}"
      command_off_template: *set_false
    fades:
      fields:
        command_on_template: "{\"action\":\"set\",\"on\":true\
          {% if brightness is defined %},\"brightness_pct\":{{ [1, (brightness * 100 / 255) | round | int] | max }}{% endif %}\
          {% if red is defined %},\"color\":\"{{ '#%02x%02x%02x' % (red, green, blue) }}\"{% endif %}\
          {% if effect is defined %},\"effect\":{{ effect | to_json }}{% endif %}\
          {% if transition is defined %},\"over_s\":{{ transition | round(3) }}{% endif %}}"
        command_off_template: "{\"action\":\"set\",\"on\":false\
          {% if transition is defined %},\"over_s\":{{ transition | round(3) }}{% endif %}}"
    features:
      brightness_pct:  # Home Assistant's brightness is 0 to 255
        fields:
          brightness_template: "{{ ((@ or 0) * 255 / 100) | round | int }}"
          command_on_template: "{\"action\":\"set\",\"&\":true\
            {% if brightness is defined %},\"$\":{{ [1, (brightness * 100 / 255) | round | int] | max }}{% endif %}\
            {% if red is defined %},\"^color\":\"{{ '#%02x%02x%02x' % (red, green, blue) }}\"{% endif %}\
            {% if effect is defined %},\"^effect\":{{ effect | to_json }}{% endif %}}"
      color:
        fields:
          red_template: "{{ (@ or '')[1:3] | int(255, 16) }}"
          green_template: "{{ (@ or '')[3:5] | int(255, 16) }}"
          blue_template: "{{ (@ or '')[5:7] | int(255, 16) }}"
      effect:
        members: {options: effect_list}
        fields: {effect_template: *value}
  fan:
    main: "on"
    is_bool: true
    is_output: true
    dims: speed_pct
    fields:
      state_value_template: *value
      payload_on: "True"
      payload_off: "False"
      command_template: '{"action":"set","$":{{ value | lower }}}'
    features:
      speed_pct:
        fields:
          percentage_state_topic: state
          percentage_value_template: "{{ @ | int(None) }}"
          percentage_command_topic: set
          percentage_command_template: '{"action":"set","&":{% if value %}true,"$":{{ value }}{% else %}false{% endif %}}'
      preset:
        members: {options: preset_modes}
        fields:
          preset_mode_state_topic: state
          preset_mode_value_template: *value
          preset_mode_command_topic: set
          preset_mode_command_template: *set_text
  cover:
    main: state
    only_main: true
    is_output: true
    needs: [open, close]
    fields:
      # Without a position, Home Assistant would take a stop for the end of the travel.
      value_template: "{{ @ | replace('stopped', 'open') }}"
      payload_open: '{"action":"open"}'
      payload_close: '{"action":"close"}'
      payload_stop: null
    features:
      stop:
        is_action: true
        fields: {payload_stop: '{"action":"$"}'}
      position_pct:
        fields:
          value_template: "{{ value_json.get('readings', {}).get('state') | replace('stopped', 'closed' if @ == 0 else 'open') }}"
          position_topic: state
          position_template: "{{ @ | int('') }}"
          set_position_topic: set
          set_position_template: '{"action":"set","$":{{ position }}}'
  climate:
    main: mode
    only_main: true
    is_output: true
    members: {options: modes}
    fields:
      temperature_unit: C
      mode_state_topic: state
      mode_state_template: *value
      mode_command_topic: set
      mode_command_template: *set_text
    features:
      target_c:
        members: {min: min_temp, max: max_temp, step: temp_step}
        rounds: temperature_command_template
        fields:
          temperature_state_topic: state
          temperature_state_template: *value
          temperature_command_topic: set
          temperature_command_template: *set_number
      temperature_c:
        read_only: true
        fields: {current_temperature_topic: state, current_temperature_template: *value}
      humidity_pct:
        read_only: true
        fields: {current_humidity_topic: state, current_humidity_template: *value}
      activity:
        read_only: true
        fields: {action_topic: state, action_template: *value}
      fan_mode:
        members: {options: fan_modes}
        fields:
          fan_mode_state_topic: state
          fan_mode_state_template: *value
          fan_mode_command_topic: set
          fan_mode_command_template: *set_text

# What Home Assistant accepts. Only `deploy` checks these, so the firmware does not embed them.
choices:
  category: [config, diagnostic]
  modes: ["off", heat, cool, heat_cool, auto, dry, fan_only]
  class:
    button: [identify, restart, update]
    climate: []
    cover: [awning, blind, curtain, damper, door, garage, gate, shade, shutter, window]
    fan: []
    light: []
    select: []
    switch: [outlet, switch]
    text: []
    valve: [gas, water]
