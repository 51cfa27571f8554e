name: csm1
region: eu-west
advertise: csm1.example.net
disk_stall_limit: 10m
limits: {max_read_age: 5m}
