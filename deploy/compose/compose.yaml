# A trial: one controller and one Cassandra whose certificates it manages. See docs/guides/containers.md.
# Not for production: there is one controller, and no backup.
x-confined: &confined
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  tmpfs: ["/tmp:exec,mode=1777"] # Cassandra loads native libraries from there

services:
  controller:
    <<: *confined
    image: ${IMAGE_PREFIX:-localhost/csm/}csm-controller:${VERSION:-latest}
    command: [init, --start]
    environment:
      CSM_NAME: csm1
      CSM_REGION: local
      CSM_ADVERTISE: controller
    ports: ["127.0.0.1:9640:9640"]
    volumes: [controller:/var/lib/csm, seal:/var/lib/csm-seal, admin:/home/csm]
    stop_grace_period: 30s

  # Creates a context for csm, the cluster and the node's token, and ends.
  setup:
    <<: *confined
    image: ${IMAGE_PREFIX:-localhost/csm/}csm-cassandra:${VERSION:-latest}
    command: [bash, /setup.sh]
    user: "65532:999"
    environment: {HOME: /home/csm}
    healthcheck: {disable: true}
    volumes: [./setup.sh:/setup.sh:ro, admin:/home/csm, join:/var/lib/csm-join]
    depends_on: [controller]

  cassandra:
    <<: *confined
    image: ${IMAGE_PREFIX:-localhost/csm/}csm-cassandra:${VERSION:-latest}
    environment:
      CSM_CONTROLLERS: controller:9641
      CSM_CLUSTER: trial
      MAX_HEAP_SIZE: 1G
      HEAP_NEWSIZE: 200M
    ports: ["127.0.0.1:9042:9042"]
    volumes: [cassandra:/var/lib/cassandra, join:/var/lib/csm-join:ro]
    depends_on: [controller]
    stop_grace_period: 2m

  # The command line: docker compose run --rm csm status
  csm:
    <<: *confined
    image: ${IMAGE_PREFIX:-localhost/csm/}csm:${VERSION:-latest}
    volumes: [admin:/home/csm]

volumes:
  controller:
  seal:
  admin:
  join:
  cassandra:
