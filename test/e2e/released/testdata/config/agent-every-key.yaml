controllers: [csm1.example.net:9641]
pin: sha256:9f2c9d1e00000000000000000000000000000000000000000000000000000000
cluster: tenants/default/clusters/prod-eu
join: {method: possession, file: /etc/csm/join.token, node: n7}
mode: manage
state_dir: /var/lib/csm-agent
reload_socket: /run/csm-agent/reload.sock
links_socket: /run/csm-agent/links.sock
hold_file: /etc/csm/HOLD
scan: {roots: [/opt/app/tls], every: 12h}
log: {level: warn, format: json}
cassandra:
  - name: first
    config: /etc/cassandra/first/cassandra.yaml
    work_dir: /var/lib/cassandra
    store_roots: [/etc/cassandra/first/tls]
    jmx: {host: 127.0.0.1, port: 7199, user: csm, password_file: /etc/csm/jmx.password, tls: true}
    cql: {username: csm, password: "file:/etc/csm/cql.password", table: app.users, every: 30m}
    reload: {way: nodetool, timeout: 2m, dir: /, env: [LANG=C]}
  - name: second
    config: /etc/cassandra/second/cassandra.yaml
    jmx: {port: 7299}
    cql: {off: true}
    reload: {way: jmx, java: /usr/lib/jvm/default/bin/java}
    join: {method: token, file: /etc/csm/second.token}
  - name: third
    config: /etc/cassandra/third/cassandra.yaml
    reload:
      command: [/usr/local/bin/reload]
      ring: [/usr/local/bin/nodetool, status]
      netstats: [/usr/local/bin/nodetool, netstats]
      socket: /run/csm-agent/third.sock
  - name: fourth
    config: /etc/cassandra/fourth/cassandra.yaml
    reload: {way: poll}
