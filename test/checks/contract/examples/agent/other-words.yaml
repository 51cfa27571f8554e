mode: stage
log: {level: warn, format: json}
cassandra:
  - {name: auto, config: /a/cassandra.yaml, reload: {way: auto}, cql: {username: csm, password: "env:PASSWORD"}}
  - {name: jmx, config: /b/cassandra.yaml, reload: {way: jmx}, cql: {username: csm, password: "credential:cql"}}
  - {name: poll, config: /c/cassandra.yaml, reload: {way: poll}}
