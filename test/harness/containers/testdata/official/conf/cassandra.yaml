# The addresses and the security options have the values and the form of Apache's file.
cluster_name: 'Test Cluster'
num_tokens: 16
authenticator: AllowAllAuthenticator
authorizer: AllowAllAuthorizer
role_manager: CassandraRoleManager
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
commitlog_sync: periodic
commitlog_sync_period: 10000ms
commitlog_segment_size: 8MiB
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters:
      - seeds: "127.0.0.1:7000"
listen_address: localhost
# broadcast_address: 1.2.3.4
rpc_address: localhost
# broadcast_rpc_address: 1.2.3.4
endpoint_snitch: SimpleSnitch
server_encryption_options:
  internode_encryption: none
  legacy_ssl_storage_port_enabled: false
  keystore: conf/.keystore
  require_client_auth: false
  truststore: conf/.truststore
  require_endpoint_verification: false
client_encryption_options:
  enabled: false
  keystore: conf/.keystore
  require_client_auth: false
audit_logging_options:
  enabled: false
  logger:
    - class_name: BinAuditLogger
