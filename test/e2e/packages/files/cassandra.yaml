# A secured Cassandra 5.0 with little memory, where a package would put it.
cluster_name: Prod EU
num_tokens: 1
initial_token: 0
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
endpoint_snitch: SimpleSnitch
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters:
      - seeds: "127.0.0.1"
listen_address: 127.0.0.1
rpc_address: 127.0.0.1
auto_bootstrap: false
hinted_handoff_enabled: false
commitlog_sync: periodic
commitlog_sync_period: 10s
commitlog_segment_size: 4MiB
commitlog_total_space: 64MiB
commitlog_disk_access_mode: legacy
memtable_heap_space: 32MiB
memtable_offheap_space: 32MiB
file_cache_size: 32MiB
networking_cache_size: 16MiB
key_cache_size: 0MiB
concurrent_compactors: 1
memtable_flush_writers: 1
server_encryption_options:
  internode_encryption: all
  optional: false
  require_client_auth: true
  store_type: PKCS12
  keystore: /etc/cassandra/tls/keystore.p12
  keystore_password: changeit-1234
  truststore: /etc/cassandra/tls/truststore.p12
  truststore_password: changeit-1234
client_encryption_options:
  enabled: true
  optional: false
  require_client_auth: true
  store_type: PKCS12
  keystore: /etc/cassandra/tls/keystore.p12
  keystore_password: changeit-1234
  truststore: /etc/cassandra/tls/truststore.p12
  truststore_password: changeit-1234
