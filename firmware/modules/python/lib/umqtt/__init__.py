"""MicroPython's MQTT clients, over the cluster's broker."""
