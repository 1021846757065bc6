rules:
- {while: door.open, then: heater on without limit}
