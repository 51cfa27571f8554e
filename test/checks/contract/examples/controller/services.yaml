name: csm1
region: eu-west
advertise: csm1.example.net
api_tls: {authority: root, names: [csm.example.net]}
pki_max_state_age: 2h
gateways: [{name: prod-eu/main, listen_metadata: ":29080", listen_cql: ":29042", max_connections: 100}]
push: {allow: [10.2.0.0/16], agents: /srv/agents, parallel: 5, vault: ssh}
tracing: {endpoint: "https://otel.example.net:4317", headers: "file:/etc/csm/otel.headers", sample_ratio: 0.1}
ledger: {hosts: ["cass1.example.net:9042"], datacenter: dc1, replication: {dc1: 3}, tls: {cluster: prod, authority: root, tenant: default}}
s3: {endpoint: "https://s3.example.net", credentials_file: /etc/csm/s3-credentials, profile: csm}
vault:
  address: https://vault.example.net:8200
  login: {method: cert, certificate: /etc/csm/vault.pem, key: "file:/etc/csm/vault.key"}
