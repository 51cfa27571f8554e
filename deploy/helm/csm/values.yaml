# docs/guides/kubernetes.md explains how to install this chart.
image:
  # `make images` builds the image. Push it to a registry that your nodes can reach.
  repository: localhost/csm/csm-controller
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Before you lower it, run `csm system remove` for each controller that goes.
replicas: 3

# The first CA, as for `csm-controller init --root`: lab, subordinate, offline or none.
root: lab

# Keys of controller.yaml (docs/reference/configuration.md). The chart sets name, advertise, data_dir, join_peers and metrics.
# Without backup.to or backup.destinations, each controller keeps the backups of three days on its volume.
config:
  region: default

clusterDomain: cluster.local

storage:
  size: 10Gi
  # Default: the cluster's default class.
  className: ""

# The Service for the API (9640), agents (9641) and revocation lists (9643). It must pass TLS through.
service:
  type: ClusterIP
  annotations: {}

# For agents and controllers outside this Kubernetes cluster.
external:
  # If set, each controller gets a Service of its own, and advertises POD.DOMAIN.
  domain: ""
  # ClusterIP is enough if your network routes to Service addresses.
  type: LoadBalancer
  # Most clouds make a load balancer public unless an annotation says otherwise.
  annotations: {}
  sourceRanges: []

# Host name of a controller of an existing system, without a port. If set, this release joins that system and never creates one.
join: ""

resources:
  requests: {cpu: 250m, memory: 256Mi}
  limits: {memory: 1Gi}

# On OpenShift, set the three IDs to null.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# For a cloud workload identity, with which a seal reaches its KMS. The service account has the name of the Helm release.
#   AWS:    the annotation eks.amazonaws.com/role-arn
#   Google: the annotation iam.gke.io/gcp-service-account
#   Azure:  the annotation azure.workload.identity/client-id, and the pod label azure.workload.identity/use: "true"
serviceAccount:
  annotations: {}
podLabels: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []
# Default: spread the controllers over nodes and zones where that is possible.
affinity: {}

# For secrets and files that `config` names.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
