# compose.yaml includes this file for BOOTSTRAP=discovery.
include: [../discovery.yml]
