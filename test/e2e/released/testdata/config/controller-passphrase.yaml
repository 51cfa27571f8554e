name: csm1
region: eu-west
advertise: csm1.example.net
seal: {type: passphrase, path: /etc/csm/passphrase}
metrics: ""
