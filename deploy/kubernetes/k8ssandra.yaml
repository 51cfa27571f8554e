# A merge patch for a NEW K8ssandraCluster; it would split a running ring. It replaces your lists of containers, volumes and JVM options,
# so prefer `csm cluster add-agent --new`. See docs/guides/kubernetes.md.
# Written by `go test ./controller/fleet/agents/pods/manifest -update`.
spec:
  cassandra:
    serviceAccount: cassandra
    initContainers:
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
          - {name: server-logs, mountPath: /var/log/cassandra, readOnly: true}
    extraVolumes:
      volumes:
        - name: csm-agent-config
          configMap:
            name: csm-agent
        - name: csm-agent-token
          projected:
            sources:
              - serviceAccountToken: {path: token, audience: csm-agent, expirationSeconds: 600}
    config:
      cassandraYaml:
        server_encryption_options:
          internode_encryption: all
          optional: false
          require_client_auth: true
          store_type: PKCS12
          keystore: /var/lib/cassandra/csm/tls/csm-peers.node-keystore.p12
          keystore_password: csm-pod-stores
          truststore: /var/lib/cassandra/csm/tls/csm-peers.node-truststore.p12
          truststore_password: csm-pod-stores
        client_encryption_options:
          enabled: true
          optional: false
          require_client_auth: true
          store_type: PKCS12
          keystore: /var/lib/cassandra/csm/tls/node-keystore.p12
          keystore_password: csm-pod-stores
          truststore: /var/lib/cassandra/csm/tls/node-truststore.p12
          truststore_password: csm-pod-stores
        authenticator: PasswordAuthenticator
        authorizer: CassandraAuthorizer
        audit_logging_options:
          enabled: true
          included_categories: "AUTH,DCL,DDL"
          roll_cycle: DAILY
          audit_logs_dir: /var/lib/cassandra/csm/audit
      jvmOptions:
        additionalOptions:
          - -Dcsm.jmx=on
          - -Djdk.tls.namedGroups=X25519MLKEM768,x25519,secp256r1,secp384r1,secp521r1 -Dcsm.post-quantum=on
    managementApiAuth:
      manual:
        clientSecretName: management-api
        serverSecretName: management-api
      insecure: null
