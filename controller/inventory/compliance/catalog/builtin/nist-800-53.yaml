title: NIST SP 800-53 revision 5
note: Only controls that concern TLS, keys and access to CSM. Where the catalogue leaves a value to the organisation, the rule's title gives the value.
controls:
  - id: "AC-2(3)"
    title: Unused local accounts of CSM are disabled
    rules: [access-unused-users]
    manual: CSM does not know which accounts have lost their holder or violate your policy.
  - id: "AC-3"
    title: Cassandra enforces the permissions of its roles
    rules: [node-authorization]
  - id: "AC-5"
    title: Duties are separated
    rules: [access-dual-control]
    manual: CSM does not know which duties your organisation has chosen to separate.
  - id: "AC-6(7)"
    title: Privileges are reviewed
    manual: CSM records reviews of database logins (`csm db review`), but of no other rights.
  - id: "AC-7"
    title: Failed logins to local accounts of CSM are limited
    rules: [access-lockout]
  - id: "AU-9(3)"
    title: CSM's audit records have cryptographic protection
    rules: [system-audit-log]
  - id: "AU-11"
    title: CSM's audit records are retained for a year
    rules: [system-audit-retention]
  - id: "AU-12"
    title: Cassandra generates audit records
    rules: [node-audit-log]
    manual: CSM does not know which events your organisation has chosen to log.
  - id: "CM-3(6)"
    title: Cryptography is under change control
    rules: [access-change-approval]
    manual: CSM does not see how changes of cassandra.yaml and the JVM are controlled.
  - id: "CM-8(3)"
    title: Unknown components are detected
    rules: [certificate-managed]
    manual: CSM sees only the hosts and ranges that it was told to scan.
  - id: "IA-2"
    title: Users of Cassandra are identified and authenticated
    rules: [node-authentication, ring-default-password]
    manual: CSM does not know whether people share a role.
  - id: "IA-2(1)"
    title: Privileged users have a second factor
    rules: [access-mfa]
    manual: Client certificates and API keys need no second factor. CSM does not see whether people use them, or how they log in to Cassandra.
  - id: "IA-3"
    title: Nodes authenticate each other
    rules: [node-internode-authenticated, node-internode-nodes-only, node-peer-names-verified]
  - id: "IA-5(2)"
    title: Public-key authentication uses valid certificates
    rules: [certificate-not-expired, certificate-not-revoked, node-keys-private, authority-revocation, chain-valid]
    manual: CSM does not see whether peers check revocation, or how they map certificates to accounts.
  - id: "IA-7"
    title: Cryptographic modules authenticate their operators
    manual: CSM does not know the policies of your modules.
  - id: "SC-8(1)"
    title: Transmissions have cryptographic protection
    rules: [node-internode-encrypted, node-client-encrypted, endpoint-encrypted, node-jmx-protected]
  - id: "SC-12"
    title: Keys are replaced in time
    rules: [key-age, data-key-age, certificate-key-age, certificate-lifetime, ring-renewed, authority-not-expiring]
    manual: CSM does not know your requirements for distributing, storing and destroying keys.
  - id: "SC-13"
    title: Cryptography is of an approved kind
    rules: [certificate-fips-key, certificate-signature, endpoint-protocols, endpoint-suites]
    manual: CSM checks for weak suites. It accepts some that NIST does not approve, such as those with ChaCha20.
  - id: "SC-17"
    title: Certificates come from an approved CA
    rules: [certificate-from-ca, certificate-managed, chain-trusted]
    manual: CSM does not know your certificate policy, or which trust anchors you have approved.
  - id: "SC-23"
    title: Sessions with Cassandra are authentic
    rules: [node-internode-encrypted, node-peer-names-verified, node-client-encrypted]
    manual: CSM does not see whether clients verify the certificates of nodes.
  - id: "SC-28(1)"
    title: Stored data has cryptographic protection
    manual: CSM does not see how Cassandra's disks are encrypted.
