# A merge patch for a K8ssandraCluster with Medusa. See docs/reference/kubernetes.md.
spec:
  medusa:
    # The operator would prefer this older field.
    certificatesSecretRef: null
    # Despite their names, K8ssandra passes these to Medusa as the CA, the certificate and the key. It needs all three.
    clientEncryptionStores:
      keystoreSecretRef: {name: cassandra-ca, key: ca.crt}
      truststoreSecretRef: {name: medusa-tls, key: tls.crt}
      truststorePasswordSecretRef: {name: medusa-tls, key: tls.key}
