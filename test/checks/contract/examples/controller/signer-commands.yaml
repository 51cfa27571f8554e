name: csm1
region: eu-west
advertise: csm1.example.net
signer:
  commands:
    - {name: lego, path: /etc/csm/signers/lego.sh, timeout: 5m}
