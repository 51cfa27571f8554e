# The patch of the releases up to 0548a253. Its ring has TLS, but no peer CA.
spec:
  serviceAccountName: cassandra
  config:
    cassandra-yaml:
      server_encryption_options:
        internode_encryption: all
        optional: false
        require_client_auth: true
        store_type: PKCS12
        keystore: /var/lib/cassandra/csm/tls/keystore.p12
        keystore_password: choose-a-password
        truststore: /var/lib/cassandra/csm/tls/truststore.p12
        truststore_password: choose-a-password
      client_encryption_options:
        enabled: true
        optional: false
        store_type: PKCS12
        keystore: /var/lib/cassandra/csm/tls/keystore.p12
        keystore_password: choose-a-password
        truststore: /var/lib/cassandra/csm/tls/truststore.p12
        truststore_password: choose-a-password
  podTemplateSpec:
    spec:
      containers:
        - name: cassandra
      initContainers:
        # It writes cassandra.yaml. Unless it is listed here, cass-operator runs it after the agent.
        - name: server-config-init
        - name: csm-agent
          image: localhost/csm/csm-agent:dev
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
      volumes:
        - name: csm-agent-config
          configMap: {name: csm-agent}
        - name: csm-agent-token
          projected:
            sources:
              - serviceAccountToken: {path: token, audience: csm-agent, expirationSeconds: 600}
