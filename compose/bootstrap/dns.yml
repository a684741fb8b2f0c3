# compose.yaml includes this file for BOOTSTRAP=dns.
include: [../dns.yml]
