"""Chaos for switches: a model of each output is compared with its pin, the API and MQTT."""
