"""Type stubs of the runtime's library, for editors."""
