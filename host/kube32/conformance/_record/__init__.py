"""The record of a run in its cluster, from which a later run undoes what a killed one has left."""
