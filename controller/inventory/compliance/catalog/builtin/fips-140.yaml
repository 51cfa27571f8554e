title: FIPS 140-3
note: FIPS 140 validates modules, not systems. The control names are CSM's own, after the documents that list approved algorithms.
controls:
  - id: "approved-mode"
    title: The controller's module runs in its approved mode
    rules: [system-fips-mode]
  - id: "186-5"
    title: Signature keys are of an approved kind
    rules: [certificate-fips-key]
  - id: "800-131A"
    title: Keys and hashes are strong enough
    rules: [certificate-key-strength, certificate-signature]
  - id: "800-52"
    title: TLS versions and suites are current
    rules: [endpoint-protocols, endpoint-suites]
    manual: CSM checks for weak suites. It accepts some that NIST does not approve, such as those with ChaCha20.
  - id: "800-57"
    title: Keys are replaced at the end of their period
    rules: [key-age, data-key-age, certificate-lifetime]
  - id: "key-storage"
    title: CA keys are in a validated module
    rules: [key-in-module]
    manual: CSM does not know whether your HSM or Vault has a validation certificate. The rule leaves out the system CA; see `csm key locations`.
  - id: "jvm-module"
    title: Cassandra's JVM uses a validated module
    manual: The agent does not see the JVM's security providers.
