# compose.yaml includes this empty file in place of project.yml if it has found ETCD_PROJECT.
services: {}
