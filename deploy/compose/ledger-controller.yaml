ledger:
  kind: cassandra
  hosts: [cassandra]
  datacenter: dc1
  replication: {dc1: 1}
  tls: {cluster: trial}
