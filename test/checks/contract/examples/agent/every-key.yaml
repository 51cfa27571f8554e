controllers: [csm1.example.net:9641, "10.0.0.1:9641"]
pin: sha256:9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f
cluster: tenants/default/clusters/prod-eu
join: {method: possession, file: /etc/csm/join.token, node: n7}
mode: manage
state_dir: /srv/csm-agent
reload_socket: /run/csm-agent/reload.sock
links_socket: /run/csm-agent/links.sock
hold_file: /srv/HOLD
scan: {roots: [/etc/ssl], every: 1h}
log: {level: debug, format: text}
cassandra:
  - name: one
    config: /etc/cassandra1/cassandra.yaml
    work_dir: /var/lib/cassandra1
    store_roots: [/srv/stores1]
    jmx: {host: 127.0.0.2, port: 65535, user: csm, password_file: /etc/csm/one.password, tls: true}
    cql: {username: csm, password: "file:/etc/csm/cql.password", table: app.users, every: 10m, off: true}
    reload:
      way: nodetool
      java: /usr/bin/java
      command: [/opt/cassandra/bin/nodetool, -p, "7299", reloadssl]
      dir: /opt/cassandra
      env: [JAVA_HOME=/opt/java]
      timeout: 1ns
      ring: [/opt/cassandra/bin/nodetool, status]
      netstats: [/opt/cassandra/bin/nodetool, netstats]
      socket: /run/csm-agent/one.sock
    join: {method: token, file: /etc/csm/one.token, node: n8}
