container:
  name: csm-agent
  image: IMAGE
  args: [run]
  restartPolicy: Always
  # Cassandra starts only when its stores are usable. The agent is restarted after an hour without them.
  startupProbe:
    exec: {command: [csm-agent, ensure, --fatal-only]}
    periodSeconds: 2
    timeoutSeconds: 20
    failureThreshold: 1800
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}
    seccompProfile: {type: RuntimeDefault}
  resources:
    requests: {cpu: 10m, memory: 48Mi}
    limits: {memory: 128Mi}
  volumeMounts:
    - {name: server-config, mountPath: /config, readOnly: true}
    - {name: server-data, mountPath: /var/lib/cassandra/csm, subPath: csm}
    - {name: csm-agent-config, mountPath: /etc/csm, readOnly: true}
    - {name: csm-agent-token, mountPath: /var/run/csm, readOnly: true}
logs: {name: server-logs, mountPath: /var/log/cassandra, readOnly: true}
volumes:
  - name: csm-agent-config
    configMap: {name: CONFIGMAP}
  - name: csm-agent-token
    projected:
      sources:
        - serviceAccountToken: {path: token, audience: csm-agent, expirationSeconds: 600}
config:
  controllers: CONTROLLERS
  pin: PIN
  cluster: CLUSTER
  join: {method: kubernetes, file: /var/run/csm/token}
  mode: manage
  state_dir: /var/lib/cassandra/csm/state
  hold_file: /var/lib/cassandra/csm/HOLD
  cassandra: [{config: /config/cassandra.yaml, store_roots: [/var/lib/cassandra/csm/tls]}]
