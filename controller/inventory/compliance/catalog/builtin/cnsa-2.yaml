title: CNSA 2.0
note: The suite has no control numbers, so the names are CSM's own. No ring meets it while the JVM checks only classical signatures.
controls:
  - id: "ca-signatures"
    title: CAs sign with ML-DSA-87
    rules: [authority-cnsa-key]
  - id: "leaf-keys"
    title: Servers and clients prove ML-DSA-87 keys
    rules: [certificate-cnsa-key]
  - id: "verification"
    title: Nodes verify post-quantum signatures
    rules: [node-verifies-post-quantum]
  - id: "key-exchange"
    title: Connections agree keys with ML-KEM-1024
    rules: [node-internode-encrypted, node-client-encrypted]
    manual: CSM does not see which groups a ring's connections use.
  - id: "symmetric"
    title: Connections use AES-256 with SHA-384 or SHA-512
    rules: [endpoint-suites]
    manual: CSM does not see which suites a ring's connections use.
  - id: "software"
    title: Software is signed with LMS, XMSS or ML-DSA-87
    manual: CSM does not see how your software is signed.
