# Replaces the file of the image, whose health check asks the metrics port.
metrics: ":9644"
ledger:
  kind: cassandra
  hosts: [cassandra]
  datacenter: dc1
  replication: {dc1: 1}
  tls: {cluster: trial}
