name: csm1
region: eu-west
advertise: csm1.example.net
seal: {type: systemd-credential, name: csm-kek}
backup: {to: "file:///var/backups/csm", keep: 0}
