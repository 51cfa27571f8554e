apiVersion: cassandra.datastax.com/v1beta1
kind: CassandraDatacenter
metadata: {name: dc1, namespace: cassandra}
spec:
  clusterName: prod
  serverImage: localhost/test/operated-cassandra:5.0
  size: 2
  racks: [{name: r1}, {name: r2}]
  config:
    cassandra-yaml:
      authenticator: PasswordAuthenticator
      authorizer: CassandraAuthorizer
      # A ring of two has no quorum while a pod restarts.
      auth_read_consistency_level: LOCAL_ONE
      num_tokens: 4
      commitlog_segment_size: 4MiB
      # The test may share its machine.
      read_request_timeout: 20s
      write_request_timeout: 20s
