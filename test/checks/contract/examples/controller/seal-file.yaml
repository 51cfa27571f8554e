name: a
region: b
advertise: csm1.example.net
seal: {type: file, path: /srv/master.key}
log: {level: warn}
