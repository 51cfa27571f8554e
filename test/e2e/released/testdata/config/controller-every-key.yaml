name: csm1
region: eu-west
zone: a
advertise: 192.0.2.1
data_dir: /var/lib/csm
seal: {type: file, path: /etc/csm/master.key}
join_peers:
  - csm2.example.net:9642
  - csm3.example.net:9642
listen:
  api: ":9640"
  agents: ":9641"
  cluster: "192.0.2.1:9642"
  pki: "[::]:9643"
metrics: 127.0.0.1:9644
timers: wan
pki_url: http://pki.example.net
backup:
  to: file:///var/backups/csm
  every: 6h
  keep: 30
  recipients: [age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj]
signer: {rate_limit: 12.5}
log: {level: debug, format: text}
