# :3: chip 'esp8266' is not one of esp32s3, esp32
name: A board
chip: esp8266
profile: sim
interpreter: flash
