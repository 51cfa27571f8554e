controllers: [csm1.example.net:9641, csm2.example.net:9641, csm3.example.net:9641]
pin: sha256:9f2c9d1e00000000000000000000000000000000000000000000000000000000
cluster: prod-eu
join: {method: token, file: /etc/csm/join.token}
mode: observe                   # observe | stage | manage: a ceiling that no controller can raise
cassandra: [{config: /etc/cassandra/cassandra.yaml}]     # stores elsewhere than /etc/cassandra/tls: add store_roots: [/their/folder]
