"""The parts of `steps.Steps`: one module for each kind of step."""
