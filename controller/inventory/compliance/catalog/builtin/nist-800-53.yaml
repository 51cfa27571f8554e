title: NIST SP 800-53 revision 5
note: Only controls that concern TLS, keys and access to CSM. Where the catalogue leaves a value to the organisation, the rule's title gives the value.
controls:
  - id: "AC-2(3)"
    title: Unused accounts are disabled
    rules: [access-unused-users]
  - id: "AC-5"
    title: Duties are separated
    rules: [access-dual-control]
  - id: "AC-6(7)"
    title: Privileges are reviewed
    manual: CSM does not record reviews.
  - id: "AC-7"
    title: Failed logins are limited
    rules: [access-lockout]
  - id: "AU-9(3)"
    title: Audit records have cryptographic protection
    rules: [system-audit-log]
  - id: "AU-11"
    title: Audit records are retained
    rules: [system-audit-retention]
  - id: "CM-3(6)"
    title: Cryptography is under change control
    rules: [access-change-approval]
  - id: "CM-8(3)"
    title: Unknown components are detected
    rules: [certificate-managed]
    manual: CSM sees only the hosts and ranges that it was told to scan.
  - id: "IA-2(1)"
    title: Privileged users have a second factor
    rules: [access-mfa]
  - id: "IA-3"
    title: Devices authenticate each other
    rules: [node-internode-authenticated, node-peer-names-verified]
  - id: "IA-5(2)"
    title: Public-key authentication uses valid certificates
    rules: [certificate-not-expired, certificate-not-revoked, node-keys-private, authority-revocation]
  - id: "IA-7"
    title: Cryptographic modules authenticate their operators
    manual: CSM does not know the policies of your modules.
  - id: "SC-8(1)"
    title: Transmissions have cryptographic protection
    rules: [node-internode-encrypted, node-client-encrypted, endpoint-encrypted, node-jmx-protected]
  - id: "SC-12"
    title: Keys are managed through their life
    rules: [key-age, data-key-age, certificate-lifetime, ring-renewed, authority-not-expiring]
  - id: "SC-13"
    title: Cryptography is of an approved kind
    rules: [certificate-fips-key, certificate-signature, endpoint-protocols, endpoint-suites]
  - id: "SC-17"
    title: Certificates come from an approved CA
    rules: [certificate-from-ca, certificate-managed]
  - id: "SC-23"
    title: Sessions are authentic
    rules: [node-peer-names-verified, node-client-encrypted]
  - id: "SC-28(1)"
    title: Stored data has cryptographic protection
    manual: CSM does not see how Cassandra's disks are encrypted.
