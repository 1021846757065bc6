"""Sandboxes: microVMs that boot a kernel, resume from a template, or come from a warm pool."""
