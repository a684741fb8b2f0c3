# Goes with static.yml or discovery.yml in a swarm, which rejects the conditions of `depends_on`:
#
#   docker compose -p etcd -f compose/static.yml -f compose/swarm.yml config |
#       sed '/^name:/d; /host_ip:/d; /published:/s/"//g' | docker stack deploy --compose-file - etcd
services:
  proxy:
    depends_on: !reset null
  startup-check:
    depends_on: !reset null
  cluster-ready:
    depends_on: !reset null
