name: csm1
region: eu-west
advertise: csm1.example.net
seal: {type: passphrase, path: /srv/passphrase}
metrics: ""
timers: lan
signer: {rate_limit: 100000}
log: {level: info, format: json}
