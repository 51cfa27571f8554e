controllers: [csm1.example.net:9641]
pin: sha256:9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f
cluster: prod-eu
region: eu-west
join: {method: token, file: /etc/csm/join.token}
cassandra: [{config: /etc/cassandra/cassandra.yaml, cql: {login: vault}}]
