"""Firmware images: their parts, signatures, symbols and archives."""
