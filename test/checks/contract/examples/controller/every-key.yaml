name: csm1
region: eu-west
zone: a
advertise: 10.0.0.1
data_dir: /srv/csm
seal: {type: systemd-credential, name: csm-kek, path: /srv/kek}
join_peers: [csm2.example.net:9642, csm3.example.net:9642]
listen: {api: "127.0.0.1:1", agents: "10.0.0.1:2", cluster: ":3", pki: "[::1]:4"}
metrics: ":9644"
timers: wan
pki_url: http://pki.example.net
backup:
  to: file:///var/backups/csm
  destinations: [file:///var/backups/csm]
  every: 1m
  keep: 0
  recipients: [age1s4txf5l35uefkpamdkpfucrkcr30fhpddk7q4fkqx7l8t4e2yv6qyz2pnm]
signer: {rate_limit: 0.1}
log: {level: error, format: text}
