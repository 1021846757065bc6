"""The conditions of the step `wait`."""
