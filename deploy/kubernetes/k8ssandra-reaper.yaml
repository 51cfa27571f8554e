# A merge patch for a K8ssandraCluster with Reaper. See docs/reference/kubernetes.md.
# Reaper then uses neither CQL nor JMX: it keeps its schedules on a volume, and repairs through the management API.
spec:
  reaper:
    deploymentMode: SINGLE
    httpManagement:
      enabled: true
      # Leave this out while the management API has no managementApiAuth.
      keystores: {name: management-api}
    storageType: local
    storageConfig:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 1Gi}
