# This file also defines the rules that the other profiles name.
title: CSM baseline
note: What every ring should meet. This is not a standard.
controls:
  - id: "1"
    title: Certificates are valid and renewed in time
    rules:
      - certificate-not-expired
      - certificate-not-revoked
      - certificate-renewed-in-time
      - chain-valid
      - chain-trusted
      - chain-name
      - ring-renewed
      - authority-not-expiring
  - id: "2"
    title: Cryptography is strong
    rules: [certificate-key-strength, certificate-signature, endpoint-protocols, endpoint-suites]
  - id: "3"
    title: Traffic is encrypted
    rules: [node-internode-encrypted, node-client-encrypted, endpoint-encrypted, node-jmx-protected]
  - id: "4"
    title: Peers and clients are authenticated
    rules: [node-internode-authenticated, node-internode-nodes-only, node-authentication, ring-default-password, node-ports-closed, certificate-from-ca]
  - id: "5"
    title: Keys are private and replaced
    rules: [node-keys-private, certificate-lifetime, certificate-key-age, key-age]
  - id: "6"
    title: Nodes run with safe settings
    rules: [node-restarted, node-tls-settings, node-private-ca, node-authorization, node-not-root]
rules:
  - id: certificate-not-expired
    title: Certificates in use have not expired
    problem: A certificate in use has expired
    subject: certificate
    severity: critical
    when: certificate.in_use && !certificate.ca
    require: certificate.remaining > duration("0s")
    advice: Replace the certificate, or remove the file if nothing uses it.
    actions: [renew]
    examine:
      topic: certificates
      fix: "put a new certificate into the keystore, and run `nodetool reloadssl` (before 4.0, restart)"
      fix_if:
        jmx: replace the certificate in the file that -Djavax.net.ssl.keyStore names, and restart
      command: csm cluster adopt
  - id: certificate-renewed-in-time
    title: Certificates in use have 21 days left, or a fifth of a shorter lifetime
    problem: A certificate in use expires soon
    subject: certificate
    severity: high
    when: certificate.in_use && !certificate.ca && certificate.remaining > duration("0s")
    require: >-
      certificate.remaining > duration("504h") ||
      certificate.remaining.getSeconds() * 5 > certificate.lifetime.getSeconds()
    advice: Renew the certificate.
    actions: [renew]
    examine:
      topic: certificates
      fix: "put a new certificate into the keystore, and run `nodetool reloadssl` (before 4.0, restart)"
      fix_if:
        jmx: replace the certificate in the file that -Djavax.net.ssl.keyStore names, and restart
      command: csm cluster adopt
  - id: certificate-not-revoked
    title: Certificates in use are not revoked
    problem: A revoked certificate is still in use
    subject: certificate
    severity: critical
    when: certificate.in_use && !certificate.ca
    require: '!certificate.revoked && certificate.revocation_checked'
    advice: Replace the certificate. Cassandra does not check revocation by default.
    actions: [renew]
    examine: {topic: revocation}
  - id: certificate-key-strength
    title: Keys have at least 112 bits of strength
    problem: A certificate has a weak key
    subject: certificate
    severity: high
    require: >-
      certificate.key_type in ["Ed25519", "post-quantum"] ||
      certificate.key_bits >= (certificate.key_type == "ECDSA" ? 224 : 2048)
    advice: Replace the certificate with one for a P-384 or RSA-4096 key.
    actions: [renew, revoke]
    examine:
      topic: certificates
      fix: put a P-384 or RSA-3072 key into the keystore
      fix_if:
        jmx: replace the certificate in the file that -Djavax.net.ssl.keyStore names, and restart
      command: csm cluster adopt
  - id: certificate-signature
    title: Certificates are not signed with MD5 or SHA-1
    problem: A certificate is signed with MD5 or SHA-1
    subject: certificate
    severity: high
    when: '!(certificate.ca && certificate.self_signed)'
    require: '!certificate.signature.matches("MD[25]|SHA1")'
    advice: Have the certificate issued again with SHA-256 or stronger.
    examine:
      topic: certificates
      fix: have the certificate signed with SHA-256 or stronger
      fix_if:
        jmx: replace the certificate in the file that -Djavax.net.ssl.keyStore names, and restart
      command: csm cluster adopt
  - id: certificate-lifetime
    title: Leaf certificates are valid for at most two years
    problem: A certificate is valid for more than two years
    subject: certificate
    severity: medium
    when: '!certificate.ca && !certificate.revoked'
    require: certificate.lifetime <= duration("17545h")
    advice: Issue a certificate with a shorter lifetime, for a new key.
    actions: [renew, revoke]
    examine:
      topic: certificates
      fix: "put a new certificate into the keystore, and run `nodetool reloadssl` (before 4.0, restart)"
      fix_if:
        jmx: replace the certificate in the file that -Djavax.net.ssl.keyStore names, and restart
      command: csm cluster adopt
  - id: certificate-key-age
    title: The keys of CSM's leaf certificates were first certified at most two years ago
    problem: A certificate was renewed for a key that is more than two years old
    subject: certificate
    severity: medium
    when: certificate.managed && !certificate.ca && !certificate.revoked
    require: certificate.key_age <= duration("17545h")
    advice: Issue a certificate for a new key, and revoke this one.
    actions: [renew]
  - id: certificate-from-ca
    title: Certificates on scanned ports are not self-signed
    problem: A port serves a self-signed certificate
    subject: certificate
    severity: medium
    when: certificate.served
    require: '!certificate.self_signed'
    advice: Serve a certificate from a CA that the clients trust.
    examine:
      topic: certificates
      fix: add a CA to all truststores, then let it sign each node's key
      fix_if:
        jmx: replace the certificate in the file that -Djavax.net.ssl.keyStore names, and restart
      command: csm cluster adopt
  - id: certificate-managed
    title: CSM manages the leaf certificates in use
    problem: A certificate in use is not managed by CSM
    subject: certificate
    severity: low
    when: certificate.in_use && !certificate.ca
    require: certificate.managed
    advice: Let CSM issue the certificate, or assign an owner and accept the finding.
  - id: certificate-fips-key
    title: Keys are of a kind that FIPS 186-5, 204 or 205 approves
    problem: A certificate has a key that FIPS does not approve
    subject: certificate
    severity: high
    require: >-
      certificate.key_type in ["Ed25519", "post-quantum"] ||
      certificate.key_type == "RSA" && certificate.key_bits >= 2048 ||
      certificate.key_type == "ECDSA" && certificate.key_bits >= 224
    advice: Replace the certificate with one for a P-384 key.
    actions: [renew, revoke]
  - id: certificate-cnsa-key
    title: Leaf certificates have ML-DSA-87 keys
    problem: A certificate has no ML-DSA-87 key
    subject: certificate
    severity: medium
    when: '!certificate.ca'
    require: certificate.key_algorithm == "ML-DSA-87"
    advice: The TLS of Cassandra's JVMs cannot use such keys yet. Record a plan, and accept the finding.
  - id: chain-valid
    title: Each certificate of a served chain is valid
    problem: A port serves a chain that clients refuse
    subject: chain
    severity: high
    require: chain.problems.size() == 0
    advice: Replace the certificate that the evidence names.
    examine:
      topic: certificates
      fix: "put a new certificate into the keystore, and run `nodetool reloadssl` (before 4.0, restart)"
      fix_if:
        jmx: replace the certificate in the file that -Djavax.net.ssl.keyStore names, and restart
      command: csm cluster adopt
      follows: [certificate-not-expired, certificate-key-strength, certificate-signature]
  - id: chain-trusted
    title: Served chains lead to a trusted root
    problem: A port serves a chain that leads to no trusted root
    subject: chain
    severity: medium
    require: chain.trust_problems.size() == 0
    advice: 'Make the server send its intermediate CAs. If the root is your own, add it with `csm certificate import`. Replace a self-signed certificate.'
    examine:
      topic: trust
      fix: put the intermediate CAs into the keystore, or give clients the right root
      fix_if:
        jmx: replace the certificate in the file that -Djavax.net.ssl.keyStore names, and restart
      command: csm cluster adopt
      follows: [certificate-from-ca]
  - id: chain-name
    title: Served certificates have the name that clients use
    problem: A port serves a certificate for another name
    subject: chain
    severity: high
    when: chain.host != ""
    require: chain.name_problems.size() == 0
    advice: Serve a certificate that has the name in its subjectAltName.
    examine:
      topic: names
      fix: issue a certificate with that name in subjectAltName
      fix_if:
        jmx: replace the certificate in the file that -Djavax.net.ssl.keyStore names, and restart
      command: csm cluster adopt
  - id: endpoint-encrypted
    title: Cassandra and JMX ports on the network accept only TLS
    problem: A Cassandra or JMX port accepts plaintext
    subject: endpoint
    severity: high
    when: 'endpoint.service in ["cql", "internode", "jmx"]'
    require: '!endpoint.plaintext'
    advice: Enable TLS on the port, and set optional to false.
    examine:
      topic: plaintext
      fix: "optional: false in the port's encryption options"
      command: csm cluster secure
      follows: [node-internode-encrypted, node-client-encrypted]
  - id: key-age
    title: Signing keys of issuing CAs are at most three years old
    problem: The key of an issuing CA is more than three years old
    subject: key
    severity: medium
    when: key.purpose == "issuing"
    require: key.age <= duration("26304h")
    advice: Create a new issuing CA for the region, and retire the old one.
  - id: data-key-age
    title: Keys that encrypt stored secrets are at most two years old
    problem: The key that encrypts stored secrets is more than two years old
    subject: key
    severity: medium
    when: key.purpose == "data"
    require: key.age <= duration("17544h")
    advice: 'Run `csm key rotate`.'
  - id: key-in-module
    title: Signing keys of CAs stay in an HSM or in Vault
    problem: A CA's signing key is outside an HSM or Vault
    subject: key
    severity: medium
    when: key.purpose != "data"
    require: 'key.protection in ["hsm", "vault"]'
    advice: 'Create an authority with `--key-protection hsm`, and rotate to it.'
  - id: authority-not-expiring
    title: Active CAs have at least 90 days left
    problem: An active CA has less than 90 days left
    subject: authority
    severity: high
    require: authority.remaining > duration("2160h")
    advice: 'Run `csm ca renew`, or rotate to a new root.'
  - id: authority-revocation
    title: Issuing CAs name their revocation lists in what they sign
    problem: An issuing CA names no revocation list
    subject: authority
    severity: medium
    when: '!authority.root'
    require: authority.publishes_revocations
    advice: Give the controllers a public address for revocation lists, then create a new issuing CA.
  - id: authority-cnsa-key
    title: CAs sign with ML-DSA-87
    problem: A CA does not sign with ML-DSA-87
    subject: authority
    severity: medium
    require: authority.second_key == "ML-DSA-87"
    advice: 'A root can use `--second-key ML-DSA-87`. Issuing CAs keep ML-DSA-65, because a node''s chain would be too large.'
  - id: node-peer-names-verified
    title: Nodes verify the names in their peers' certificates
    problem: A node does not verify the names of its peers
    subject: node
    severity: medium
    require: node.endpoint_verification
    advice: In server_encryption_options, set require_endpoint_verification to true.
  - id: node-keys-private
    title: Each node's key is its own, and only its user can read it
    problem: A node's key is shared, or other users can read it
    subject: node
    severity: high
    require: '!node.key_shared && !node.key_readable'
    advice: 'See `csm cluster readiness`.'
    examine:
      topic: key files
      fix: give each node a key and a keystore of its own
      command: csm cluster adopt
  - id: node-tls-settings
    title: cassandra.yaml allows no old TLS version and no broken suite
    problem: cassandra.yaml allows an old TLS version or a broken suite
    subject: node
    severity: high
    require: node.weak_tls_settings.size() == 0
    advice: Correct accepted_protocols and cipher_suites, and restart node by node.
  - id: node-restarted
    title: Nodes run with the security settings in cassandra.yaml
    problem: 'Restart pending: cassandra.yaml differs from the running node'
    subject: node
    severity: medium
    require: '!node.restart_pending'
    advice: Restart node by node, or undo the change. `csm cluster readiness` names the settings.
  - id: node-private-ca
    title: Nodes do not use a public CA's certificate as a client certificate
    problem: A node uses a public CA's certificate as a client certificate
    subject: node
    severity: high
    require: '!node.public_client_certificate'
    advice: Public CAs no longer issue clientAuth. Move to a private CA with `csm cluster adopt` before the certificate expires.
  - id: node-network-authorization
    title: Nodes check which datacenters a role may use
    problem: A node does not check which datacenters a role may use
    subject: node
    severity: low
    require: node.network_authorizer != "AllowAllNetworkAuthorizer"
    advice: Set network_authorizer to CassandraNetworkAuthorizer.
    examine:
      topic: permissions
      fix: "network_authorizer: CassandraNetworkAuthorizer"
      follows: [node-version]
  - id: node-own-account
    title: Cassandra runs as a user with a group of the same name, and not as root, daemon or nobody
    problem: Cassandra runs under a shared user or group
    subject: node
    severity: low
    require: node.user == node.group && !(node.user in ["root", "daemon", "nobody"])
    advice: Create the user and group cassandra, and run the service under them.
    examine: {topic: account}
  - id: node-not-root
    title: Cassandra does not run as root
    problem: Cassandra runs as root
    subject: node
    severity: high
    require: '!node.runs_as_root'
    advice: Run the service as the user cassandra.
    examine: {topic: account}
  - id: node-unprivileged
    title: Cassandra's process has no administrative user, group or capability
    problem: Cassandra's process has administrative privileges
    subject: node
    severity: medium
    require: node.privileges.size() == 0
    advice: Remove these privileges from the account or the service, and restart Cassandra.
    examine: {topic: account}
  - id: node-java-current
    title: Java was released within the last six months
    problem: A node runs a Java release that is more than six months old
    subject: node
    severity: medium
    require: node.java_age <= duration("4416h")
    advice: Install the latest update of Java, and restart node by node.
    examine: {topic: Java}
  - id: node-logging
    title: Cassandra logs at level INFO or finer
    problem: A node logs too little
    subject: node
    severity: low
    require: node.log_level in ["INFO", "DEBUG", "TRACE", "ALL"]
    advice: Set the level to INFO in logback.xml.
    examine: {topic: log level}
  - id: node-audit-log
    title: Cassandra's audit log is on
    problem: A node's audit log is off
    subject: node
    severity: medium
    require: node.audit_log
    advice: Run `csm cluster secure`. If audit_logging_options is enabled already, run `nodetool enableauditlog`.
    examine:
      topic: audit log
      fix: "audit_logging_options: {enabled: true}"
      fix_if:
        no-op-logger: "audit_logging_options: {logger: [{class_name: BinAuditLogger}]}"
      command: csm cluster secure
      follows: [node-version]
  - id: node-version
    title: Nodes run Cassandra 4.0 or newer
    problem: A node runs a Cassandra version before 4.0
    subject: node
    severity: medium
    require: node.major_version >= 4
    advice: Upgrade Cassandra.
    examine:
      topic: version
      fix: upgrade to 4.1; this release has no audit log, and CSM's commands need at least 4.0
  - id: node-verifies-post-quantum
    title: The node's JVM verifies post-quantum signatures
    problem: A node does not verify post-quantum signatures
    subject: node
    severity: medium
    require: node.verifies_post_quantum
    advice: The JVM checks only the classical signature of a hybrid certificate. Record a plan, and accept the finding.
  - id: ring-renewed
    title: No node is more than a day late with its renewal
    problem: A ring has renewals that are more than a day late
    subject: ring
    severity: high
    require: ring.overdue_stores == 0
    advice: '`csm node list` shows what each node waits for.'
    actions: [rollout]
  - id: ring-default-superuser
    title: The role cassandra is not a superuser
    problem: The well-known role cassandra is a superuser
    subject: ring
    severity: medium
    require: '!ring.default_superuser'
    advice: Run `csm cluster secure`, or as another superuser `ALTER ROLE cassandra WITH SUPERUSER = false AND LOGIN = false`.
    examine:
      topic: roles
      fix: as another superuser, ALTER ROLE cassandra WITH SUPERUSER = false AND LOGIN = false
      command: csm cluster secure
      follows: [node-authentication, ring-default-password]
  - id: ring-own-superuser
    title: A superuser other than cassandra exists
    problem: The cluster has no superuser of its own
    subject: ring
    severity: low
    require: ring.superusers.exists(name, name != "cassandra")
    advice: Create a superuser for each administrator.
    examine:
      topic: roles
      fix: CREATE ROLE a superuser with a login
      command: csm cluster secure
      follows: [node-authentication, ring-default-password, ring-default-superuser]
  - id: ring-inherited-superusers
    title: No role is a superuser only through another role
    problem: A role is a superuser through another role
    subject: ring
    severity: low
    require: ring.inherited_superusers.size() == 0
    advice: Revoke the superuser's role, and grant what the role needs.
    examine:
      topic: roles
      fix: REVOKE the superuser's role from these roles
  - id: ring-role-rights
    title: No ordinary role has a grant to change all keyspaces
    problem: An ordinary role may change all keyspaces
    subject: ring
    severity: low
    require: ring.broad_roles.size() == 0
    advice: '`csm db observe` finds the permissions that a role uses.'
    examine:
      topic: roles
      fix: GRANT what each role needs, then REVOKE ALL ON ALL KEYSPACES
      command: csm db observe
  - id: access-mfa
    title: Login sessions of CSM need a second factor
    problem: People can log in to CSM without a second factor
    subject: access
    severity: high
    require: access.require_mfa
    advice: Set login.require_mfa in controller.yaml.
  - id: access-passwords
    title: Passwords have at least 12 characters
    problem: CSM allows passwords of fewer than 12 characters
    subject: access
    severity: medium
    require: access.min_password_length >= 12
    advice: Raise login.min_password_length in controller.yaml.
  - id: access-lockout
    title: Ten wrong passwords lock a user for at least 30 minutes
    problem: Wrong passwords lock a user too late or too briefly
    subject: access
    severity: medium
    require: access.max_failures <= 10 && access.lockout >= duration("30m")
    advice: Set login.max_failures and login.lockout in controller.yaml.
  - id: access-idle-sessions
    title: Sessions end after 15 idle minutes
    problem: Idle sessions last longer than 15 minutes
    subject: access
    severity: low
    require: access.session_idle <= duration("15m")
    advice: Lower login.session_idle in controller.yaml.
  - id: access-unused-users
    title: Local users are disabled after 90 days without use
    problem: Unused local users stay enabled for more than 90 days
    subject: access
    severity: medium
    require: access.disable_unused_after > duration("0s") && access.disable_unused_after <= duration("2160h")
    advice: Set login.disable_unused_after in controller.yaml.
  - id: access-dual-control
    title: Exporting keys, signing CAs and retiring roots need a second person
    problem: One person alone can export a key, sign a CA or retire a root
    subject: access
    severity: medium
    require: 'sets.contains(access.approval_actions, ["export-key", "retire-root", "sign-ca"])'
    advice: 'Run `csm approval require --action export-key,retire-root,sign-ca`.'
  - id: access-change-approval
    title: Changes of templates and policies need a second person
    problem: One person alone can change templates and policies
    subject: access
    severity: medium
    require: '"change-policy" in access.approval_actions'
    advice: 'Run `csm approval require --action change-policy`.'
  - id: system-audit-log
    title: Changes are recorded in a tamper-evident log
    problem: The audit log is not tamper-evident
    subject: system
    severity: high
    require: system.audit_log
    advice: 'Run `csm system finalize-upgrade`.'
  - id: system-audit-retention
    title: Audit events are kept for at least a year
    problem: Audit events are deleted within a year
    subject: system
    severity: medium
    require: system.audit_retention == duration("0s") || system.audit_retention >= duration("8760h")
    advice: 'Raise the period with `csm audit retention update`.'
  - id: system-fips-mode
    title: The controller runs in FIPS 140 mode
    problem: The controller does not run in FIPS 140 mode
    subject: system
    severity: high
    require: system.fips_mode
    advice: Run the controllers in FIPS mode.
