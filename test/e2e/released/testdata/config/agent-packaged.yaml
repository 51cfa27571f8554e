# csm-agent. `csm cluster join-command NODE` prints what belongs here; `csm-agent config check` says what is wrong.
# The agent's user must be able to read this file; only root should be able to write it: mode is the ceiling of what the
# agent may do, and no controller can raise it.
#
# controllers: [csm1.example.net:9641, csm2.example.net:9641, csm3.example.net:9641]
# pin: sha256:…                                          # of the system CA
# cluster: prod-eu
# join: {method: token, file: /etc/csm/join.token}
# cassandra: [{config: /etc/cassandra/cassandra.yaml}]
mode: observe                                            # observe changes nothing | stage prepares | manage acts
