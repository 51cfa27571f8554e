title: PCI DSS 4.0.1
note: Only controls that concern TLS, keys and access to CSM. Sections 3.6 and 3.7 are about keys for stored account data, so they apply to CA keys by analogy.
controls:
  - id: "2.2.7"
    title: Remote administration is encrypted
    rules: [node-jmx-protected]
  - id: "3.6.1.2"
    title: Secret keys are stored in a protected form
    rules: [key-in-module, node-keys-private]
  - id: "3.7.1"
    title: Generated keys are strong
    rules: [certificate-key-strength]
  - id: "3.7.4"
    title: Keys are replaced at the end of their period
    rules: [key-age, data-key-age, certificate-lifetime, ring-renewed]
  - id: "3.7.5"
    title: Weakened or compromised keys are retired
    rules: [certificate-not-revoked, authority-revocation]
  - id: "3.7.6"
    title: Manual key operations need two people
    rules: [access-dual-control]
  - id: "3.7.8"
    title: Key custodians acknowledge their duties
    manual: CSM holds no signed acknowledgements.
  - id: "4.2.1"
    title: Data in transit has strong cryptography and valid certificates
    rules:
      - node-internode-encrypted
      - node-client-encrypted
      - node-tls-settings
      - endpoint-encrypted
      - endpoint-protocols
      - endpoint-suites
      - certificate-key-strength
      - certificate-signature
      - certificate-not-expired
      - certificate-not-revoked
      - certificate-from-ca
  - id: "4.2.1.1"
    title: Trusted keys and certificates are listed
    rules: [certificate-managed]
    manual: CSM lists only what it issued or was told to scan.
  - id: "7.2.4"
    title: Access rights are reviewed regularly
    manual: CSM does not record reviews.
  - id: "8.2.6"
    title: Unused accounts are disabled
    rules: [access-unused-users]
  - id: "8.2.8"
    title: Idle sessions end
    rules: [access-idle-sessions]
  - id: "8.3.2"
    title: Credentials are unreadable in transit
    rules: [node-client-encrypted, node-jmx-protected]
  - id: "8.3.4"
    title: Repeated wrong passwords lock the account
    rules: [access-lockout]
  - id: "8.3.6"
    title: Passwords are long enough
    rules: [access-passwords]
  - id: "8.4.2"
    title: Access needs more than one factor
    rules: [access-mfa]
  - id: "10.3.4"
    title: Changes to audit logs are detected
    rules: [system-audit-log]
  - id: "10.5.1"
    title: Audit logs are kept for a year
    rules: [system-audit-retention]
  - id: "12.3.3"
    title: Suites and protocols are listed and reviewed each year
    rules: [endpoint-protocols, endpoint-suites]
    manual: CSM does not record the review or the plan for change.
