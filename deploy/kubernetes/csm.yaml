# What CSM's operator keeps for one ring. Change the names and the network to yours. See docs/guides/kubernetes.md.
apiVersion: cassandra-security-manager.github.io/v1alpha1
kind: CSMCluster
metadata: {name: prod}
spec:
  authority: root
  secretName: cassandra-ca
  pods:
    rule: pods
    serviceAccount: cassandra
    podPrefix: prod-
    networks: [10.244.0.0/16]
    # Clients dial the first, and new pods the second.
    services: [prod-dc1-service, prod-seed-service]
---
# The management API accepts every certificate of its CA, so that CA must sign nothing else.
apiVersion: cassandra-security-manager.github.io/v1alpha1
kind: CSMApplication
metadata: {name: prod-management-api}
spec:
  authority: management
  secretName: management-api
  template: server
  # The management API reads its certificate only when its pod starts.
  validity: 398d
  # Medusa dials this address.
  ips: [127.0.0.1]
  reaperKeystores: true
---
apiVersion: cassandra-security-manager.github.io/v1alpha1
kind: CSMApplication
metadata: {name: orders}
spec: {authority: root, secretName: orders-tls}
