# Adds to compose.yaml: the controller keeps its ledger on the Cassandra that it manages. See docs/guides/containers.md.
services:
  controller:
    volumes: [./ledger-controller.yaml:/etc/csm/controller.yaml:ro]
