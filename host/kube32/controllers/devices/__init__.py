"""Runs a driver pod and a Service for each Device."""
