# compose.yaml includes this file for BOOTSTRAP=static.
include: [../static.yml]
