# Set CSM_CONTROLLERS, CSM_PIN, CSM_CLUSTER and CSM_MODE, or mount your own file here.
join: {method: token, file: /var/lib/csm-join/token}
cassandra: [{config: /etc/cassandra/cassandra.yaml}]
