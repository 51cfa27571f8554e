controllers: [csm1.example.net:9641]
pin: sha256:9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f
cluster: prod-eu
join: {method: token, file: /etc/csm/join.token}
mode: observe
cassandra: [{config: /etc/cassandra/cassandra.yaml}]
