# A trial of CSM: `docker compose up` starts a controller and an open Cassandra. See docs/start/trial.md.
# Not for production: the volume `controller` holds the CA together with the key that opens it.
name: csm-trial

services:
  controller:
    image: localhost/csm/trial
    pull_policy: never
    build:
      context: .
      dockerfile: deploy/images/Containerfile.source
      args:
        GO_IMAGE: ${GO_IMAGE:-docker.io/library/golang:1.27}
        CASSANDRA_IMAGE: ${CASSANDRA_IMAGE:-docker.io/library/cassandra:5.0}
    entrypoint: [csm-trial]
    user: "999:999"
    working_dir: /var/lib/csm
    environment: {HOME: /var/lib/csm}
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    ports:
      - 127.0.0.1:9640:9640 # web interface and API
      - 127.0.0.1:9645:9645 # the gateway for applications
      - 127.0.0.1:9646:9646
      - 127.0.0.1:${CQL_PORT:-9042}:9042 # Cassandra
    volumes: [controller:/var/lib/csm, join:/var/lib/csm-join]
    tmpfs: [/var/lib/cassandra] # in place of an unnamed volume at each start
    stop_grace_period: 30s

  cassandra:
    image: localhost/csm/trial
    pull_policy: never
    # So the node is 127.0.0.1 for the controller, for its certificate and for drivers on your machine, in each new container.
    network_mode: service:controller
    environment:
      CSM_CONTROLLERS: 127.0.0.1:9641
      CSM_CLUSTER: dev
      CASSANDRA_LISTEN_ADDRESS: 127.0.0.1
      MAX_HEAP_SIZE: 1G
      HEAP_NEWSIZE: 200M
    volumes: [cassandra:/var/lib/cassandra, join:/var/lib/csm-join:ro]
    depends_on: [controller]
    attach: false # its log would bury the link
    stop_grace_period: 2m

volumes:
  controller:
  join:
  cassandra:
