controllers: [csm1.example.net:9641]
pin: sha256:9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f
cluster: prod-eu
mode: manage
cassandra:
  - config: /etc/cassandra/cassandra.yaml
    manage_yaml: true
    repair_yaml: true
