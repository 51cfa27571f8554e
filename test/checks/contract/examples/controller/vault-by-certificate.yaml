name: csm1
region: eu-west
advertise: 10.0.0.1
data_dir: /srv/csm
vault:
  address: https://vault.example.net:8200
  login: {method: cert, certificate: /etc/csm/vault.pem, secret: "file:/etc/csm/vault.key"}
