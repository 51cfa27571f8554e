controllers: [csm1.example.net:9641]
pin: sha256:9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f
cluster: prod-eu
join: {method: token, file: /etc/csm/join.token}
mode: manage
restart_socket: /run/csm/restart.sock
cassandra:
  - config: /etc/cassandra/cassandra.yaml
    manage_yaml: true
    hooks: {restart: restart-cassandra, timeout: 20m}
    log_file: /var/log/cassandra/system.log
