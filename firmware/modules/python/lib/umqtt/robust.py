"""The same as umqtt.simple, because the control plane reconnects to the broker."""

from umqtt.simple import MQTTClient as MQTTClient
