name: csm1
region: eu-west
advertise: csm1.example.net
