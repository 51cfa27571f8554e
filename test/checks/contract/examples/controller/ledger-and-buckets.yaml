name: csm1
region: eu-west
advertise: csm1.example.net
ledger:
  kind: cassandra
  hosts: ["cass1.example.net:9042"]
  datacenter: dc1
  keyspace: csm
  replication: {dc1: 3}
  create_schema: false
  username: csm
  password: file:/etc/csm/ledger.password
  timeout: 5s
  outbox_limit: 1000
  tls: {ca: /etc/csm/ring.pem, certificate: /etc/csm/ledger.pem, key: /etc/csm/ledger.key, server_name: cass.example.net, disabled: false}
s3:
  endpoint: https://s3.example.net:9000
  region: eu-west-1
  path_style: true
  access_key: file:/etc/csm/s3.id
  secret_key: file:/etc/csm/s3.secret
  iam_role: false
backup: {to: "s3://acme-csm/prod", every: 6h, keep: 30, lock: {mode: governance, period: 7d}}
archive: {to: "s3://acme-csm/prod", lock: {mode: compliance, period: 1y}}
