name: csm1
region: eu-west
advertise: 10.0.0.1
data_dir: /srv/csm
votes: false
ca_renewal: false
pki_url: http://pki.example.net
pki_ocsp: true
seal:
  type: pkcs11
  name: rack-a
  also: [{type: vault, name: csm-kek}, {type: passphrase, path: /etc/csm/passphrase}]
hsm:
  tokens:
    - name: rack-a
      module: /usr/lib/softhsm/libsofthsm2.so
      label: csm
      serial: "0042"
      pin: file:/etc/csm/token.pin
      profile: softhsm
      environment: [SOFTHSM2_CONF=/etc/csm/softhsm2.conf]
      sessions: 4
      timeout: 5s
    - {name: rack-b, module: /opt/luna/libCryptoki2_64.so, label: csm, custodians: true, profile: luna}
vault:
  address: https://vault.example.net:8200
  ca: /etc/csm/vault-ca.pem
  namespace: databases
  login: {method: approle, mount: robots, role: 5b0a, secret: "file:/etc/csm/vault-secret-id", wrapped: true}
  timeout: 10s
  cache_for: 0
  transit: keys
  certificates: secret/csm/certificates
  cassandra_logins: [{cluster: prod-eu, role: database/creds/csm-prod-eu}]
