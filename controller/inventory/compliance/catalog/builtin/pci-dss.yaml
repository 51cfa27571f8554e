title: PCI DSS 4.0.1
note: Only controls that concern TLS, keys and logins. A result covers what its title says, which can be less than the requirement. Sections 3.6 and 3.7 are about keys for stored account data, so they apply to CA keys by analogy.
controls:
  - id: "2.2.2"
    title: Cassandra's default account is disabled or has a new password
    rules: [ring-default-password]
  - id: "2.2.7"
    title: Remote administration through JMX is encrypted
    rules: [node-jmx-protected]
  - id: "3.6.1.2"
    title: CA keys are in a module, and node keys are private
    rules: [key-in-module, node-keys-private]
  - id: "3.7.1"
    title: The keys of certificates are strong
    rules: [certificate-key-strength]
  - id: "3.7.4"
    title: Keys are replaced at the end of their period
    rules: [key-age, data-key-age, certificate-key-age, certificate-lifetime, ring-renewed]
  - id: "3.7.5"
    title: Weakened or compromised keys are retired
    rules: [certificate-not-revoked, authority-revocation]
    manual: CSM does not know whether a key was exposed, or whether a person who knew it has left.
  - id: "3.7.6"
    title: Manual key operations in CSM need two people
    rules: [access-dual-control]
    manual: CSM does not see how exported keys and recovery shares are split and held.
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
      - chain-valid
      - chain-trusted
      - chain-name
  - id: "4.2.1.1"
    title: Trusted keys and certificates are listed
    rules: [certificate-managed]
    manual: CSM lists only what it issued or was told to scan.
  - id: "7.2.4"
    title: Access rights are reviewed regularly
    manual: CSM records reviews of database logins (`csm db review`), but of no other rights.
  - id: "7.3.2"
    title: Cassandra enforces the permissions of its roles
    rules: [node-authorization]
  - id: "8.2.6"
    title: Unused local accounts of CSM are disabled
    rules: [access-unused-users]
  - id: "8.2.8"
    title: Idle sessions of CSM end
    rules: [access-idle-sessions]
  - id: "8.3.1"
    title: Access to Cassandra is authenticated
    rules: [node-authentication, ring-default-password, node-internode-authenticated, node-internode-nodes-only, node-jmx-protected]
  - id: "8.3.2"
    title: Credentials for Cassandra are unreadable
    rules: [node-client-encrypted, node-jmx-protected]
    manual: CSM checks their transmission, and does not see how they are stored.
  - id: "8.3.4"
    title: Repeated wrong passwords lock a local account of CSM
    rules: [access-lockout]
  - id: "8.3.6"
    title: Passwords for CSM are long, with letters and digits
    rules: [access-passwords]
    manual: CSM enforces only the length of local passwords. It does not require both letters and digits.
  - id: "8.4.2"
    title: Access needs more than one factor
    rules: [access-mfa]
    manual: Client certificates and API keys need no second factor. CSM does not see whether people use them, or how they log in to Cassandra.
  - id: "10.2.1"
    title: Cassandra's audit log is on
    rules: [node-audit-log]
    manual: CSM does not know whether the logged categories and keyspaces cover your account data.
  - id: "10.3.4"
    title: Changes to CSM's audit log are detected
    rules: [system-audit-log]
    manual: CSM does not know whether a failed verification of the log alerts a person.
  - id: "10.5.1"
    title: CSM's audit log is kept for a year
    rules: [system-audit-retention]
  - id: "12.3.3"
    title: Suites and protocols are listed and reviewed each year
    rules: [endpoint-protocols, endpoint-suites]
    manual: CSM does not record the review or the plan for change.
