title: SOC 2
note: The criteria name no algorithms, so the rules are one reasonable reading. A Type II report needs results over months.
controls:
  - id: "CC6.1"
    title: Access is restricted and keys are protected
    rules:
      - node-authentication
      - node-internode-authenticated
      - node-keys-private
      - access-mfa
      - access-passwords
      - key-age
  - id: "CC6.2"
    title: Users are registered and removed
    rules: [access-unused-users]
    manual: CSM does not know who joined or left the organisation.
  - id: "CC6.3"
    title: Duties are separated
    rules: [access-dual-control]
  - id: "CC6.6"
    title: The system resists access from outside
    rules: [node-jmx-protected, access-lockout, endpoint-encrypted]
  - id: "CC6.7"
    title: Data is protected in transit
    rules:
      - node-internode-encrypted
      - node-client-encrypted
      - endpoint-encrypted
      - endpoint-protocols
      - endpoint-suites
      - certificate-key-strength
      - certificate-signature
      - certificate-not-expired
      - certificate-not-revoked
  - id: "CC7.1"
    title: Weaknesses and changed settings are detected
    rules: [certificate-renewed-in-time, certificate-managed, node-version]
  - id: "CC7.2"
    title: Unusual activity is monitored
    rules: [system-audit-log]
    manual: CSM does not know whether people act on its events.
  - id: "CC8.1"
    title: Changes are approved
    rules: [access-change-approval]
