"""Tap networking: devices, routes, DHCP and nftables rules."""
