# Set CSM_CONTROLLERS, CSM_PIN and CSM_CLUSTER. The identity and the stores stay in the volume, with the data.
mode: manage
state_dir: /var/lib/cassandra/csm-agent
hold_file: /var/lib/cassandra/HOLD
join: {method: token, file: /var/lib/csm-join/token}
cassandra:
  - config: /var/lib/cassandra/conf/cassandra.yaml
    store_roots: [/var/lib/cassandra/tls]
    manage_yaml: true
    repair_yaml: true
    hooks: {restart: restart-cassandra}
