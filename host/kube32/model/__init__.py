"""Rules about API objects that several packages share (in C++: firmware/src/api/formats)."""
