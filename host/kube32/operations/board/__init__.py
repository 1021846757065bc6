"""Shows a board's hardware, and operates a simulated one."""
