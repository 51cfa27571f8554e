name: csm1                      # csm2, csm3 on the others
region: eu-west                 # us-east, ap-south
advertise: csm1.example.net     # the name under which agents and other controllers reach this one
data_dir: /var/lib/csm
join_peers: [csm1.example.net:9642]
