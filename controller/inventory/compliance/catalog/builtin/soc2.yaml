title: SOC 2
note: The criteria name no algorithms, so the rules are one reasonable reading. A Type II report needs results over months.
controls:
  - id: "CC6.1"
    title: Access is restricted and keys are protected
    rules:
      - node-authentication
      - node-authorization
      - ring-default-password
      - node-internode-authenticated
      - node-internode-nodes-only
      - node-keys-private
      - access-mfa
      - access-passwords
      - key-age
    manual: Client certificates and API keys need no second factor. CSM does not see whether people use them, or how they log in to Cassandra.
  - id: "CC6.2"
    title: Users are registered and removed
    rules: [access-unused-users]
    manual: CSM does not know who joined or left the organisation.
  - id: "CC6.3"
    title: Duties are separated
    rules: [access-dual-control]
    manual: CSM does not know whether each person's roles fit their duties.
  - id: "CC6.6"
    title: The system resists access from outside
    rules: [node-jmx-protected, access-lockout, endpoint-encrypted]
    manual: CSM does not see firewalls or other network boundaries.
  - id: "CC6.7"
    title: Data is protected in transit
    rules:
      - node-internode-encrypted
      - node-client-encrypted
      - endpoint-encrypted
      - endpoint-protocols
      - endpoint-suites
      - chain-valid
      - chain-trusted
      - chain-name
      - node-tls-settings
      - certificate-key-strength
      - certificate-signature
      - certificate-not-expired
      - certificate-not-revoked
  - id: "CC7.1"
    title: Weaknesses and changed settings are detected
    rules: [certificate-renewed-in-time, certificate-managed, node-version]
    manual: CSM does not scan hosts or software for vulnerabilities.
  - id: "CC7.2"
    title: Unusual activity is monitored
    rules: [system-audit-log, node-audit-log]
    manual: CSM does not know whether people act on its events.
  - id: "CC8.1"
    title: Changes of CSM's templates and policies are approved
    rules: [access-change-approval]
    manual: CSM does not see how changes are designed, tested and documented.
