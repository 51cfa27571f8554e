components:
  schemas:
    AbortRolloutRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - reason
      type: object
    ActivateTokenRequest:
      additionalProperties: false
      properties:
        share:
          description: share of the PIN, one line; each custodian hands in his own
          maxLength: 65536
          type: string
      type: object
    Activation:
      additionalProperties: false
      properties:
        have:
          description: shares that were handed in
          format: int64
          type: integer
        need:
          description: shares that open the token
          format: int64
          type: integer
      type: object
    AddCrossCertificateRequest:
      additionalProperties: false
      properties:
        chain:
          description: "PEM, or PKCS#7 in PEM or base64: the cross-certificate, what is above it, and the root, in any order"
          maxLength: 65536
          type: string
      required:
        - chain
      type: object
    AgentView:
      additionalProperties: false
      properties:
        arch:
          type: string
        connected:
          description: its stream is open, and the controller that holds it answers
          type: boolean
        controller:
          description: controller that holds, or last held, its stream
          type: string
        hold:
          description: reason of a local HOLD file
          type: string
        joinTime:
          format: date-time
          type: string
        mode:
          enum:
            - observe
            - stage
            - manage
          type: string
        os:
          type: string
        protocol:
          format: int32
          minimum: 0
          type: integer
        region:
          description: region whose controllers it prefers
          type: string
        regionSource:
          description: "how it knows its region: config (agent.yaml), datacenter, nearest"
          type: string
        transitionTime:
          description: when it last connected or disconnected
          format: date-time
          type: string
        version:
          type: string
        whyController:
          description: why it uses this controller
          type: string
      required:
        - connected
      type: object
    Anchor:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        creator:
          type: string
        expireTime:
          description: joining by it ends then
          format: date-time
          type: string
        kind:
          enum:
            - authority
            - external
          type: string
        name:
          type: string
        notAfter:
          description: end of the CA certificate itself
          format: date-time
          type: string
        owner:
          type: string
        pem:
          type: string
        reason:
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        rule:
          $ref: "#/components/schemas/Rule"
          description: which names a node may get without a person's approval
        sha256:
          type: string
        state:
          enum:
            - active
            - expired
          type: string
        subject:
          type: string
        trustDomain:
          type: string
      required:
        - name
        - trustDomain
        - kind
        - sha256
        - subject
        - notAfter
        - state
        - revision
        - pem
      type: object
    AnchorBody:
      additionalProperties: false
      properties:
        expireTime:
          description: joining by it ends then
          format: date-time
          type: string
        owner:
          description: team or person who runs that CA
          maxLength: 256
          minLength: 1
          type: string
        pem:
          description: the CA certificate
          maxLength: 65536
          type: string
        reason:
          maxLength: 1024
          minLength: 1
          type: string
        rule:
          $ref: "#/components/schemas/Rule"
          description: which names a node may get without a person's approval; without it each join is asked
      required:
        - pem
        - owner
        - reason
        - expireTime
      type: object
    ApproveControllerRequest:
      additionalProperties: false
      properties:
        fingerprint:
          description: SHA-256 of its public key, as the joining controller prints it
          pattern: ^[0-9a-fA-F]{64}$
          type: string
      required:
        - fingerprint
      type: object
    Aside:
      additionalProperties: false
      properties:
        actor:
          type: string
        hostId:
          type: string
        incarnation:
          format: int64
          minimum: 0
          type: integer
        node:
          type: string
        reason:
          type: string
        time:
          format: date-time
          type: string
      required:
        - hostId
        - reason
        - actor
        - time
      type: object
    Asked:
      additionalProperties: false
      properties:
        look:
          description: answers to this question carry at least this number
          format: int64
          minimum: 0
          type: integer
      required:
        - look
      type: object
    AuditChange:
      additionalProperties: false
      properties:
        name:
          type: string
        type:
          type: string
      required:
        - type
        - name
      type: object
    AuditEntry:
      additionalProperties: false
      properties:
        actor:
          type: string
        command:
          type: string
        correlationId:
          type: string
        name:
          type: string
        reason:
          type: string
        refused:
          description: why it was refused; empty when it took effect
          type: string
        refusedReason:
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        tenant:
          type: string
        time:
          format: date-time
          type: string
        touched:
          items:
            $ref: "#/components/schemas/AuditChange"
          type:
            - array
            - "null"
      required:
        - name
        - revision
        - time
        - actor
        - command
        - touched
      type: object
    Authority:
      additionalProperties: false
      properties:
        algorithm:
          type: string
        createTime:
          format: date-time
          type: string
        displayName:
          type: string
        etag:
          type: string
        issuers:
          description: the root first
          items:
            $ref: "#/components/schemas/Issuer"
          type:
            - array
            - "null"
        keyProtection:
          description: "hsm, vault: its keys never leave an HSM, or Vault"
          enum:
            - hsm
            - vault
            - any
          type: string
        labels:
          additionalProperties:
            type: string
          type: object
        name:
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        signatures:
          description: "hybrid: a post-quantum key signs beside the classical one"
          enum:
            - hybrid
            - classical
          type: string
        state:
          enum:
            - active
            - retired
          type: string
        trustDomain:
          description: of all system identities; empty for a tenant's authority
          type: string
        uid:
          type: string
        updateTime:
          format: date-time
          type: string
        warnings:
          description: only in the answer that creates it
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - name
        - uid
        - etag
        - revision
        - createTime
        - updateTime
        - state
        - algorithm
        - keyProtection
        - signatures
        - issuers
      type: object
    Backup:
      additionalProperties: false
      properties:
        controller:
          description: that wrote it
          type: string
        createTime:
          format: date-time
          type: string
        etag:
          type: string
        index:
          description: of the newest entry in it
          format: int64
          minimum: 0
          type: integer
        location:
          description: file on that controller, or on what it mounts
          type: string
        name:
          type: string
        problem:
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        scheduled:
          type: boolean
        sha256:
          type: string
        size:
          description: bytes
          format: int64
          type: integer
        state:
          enum:
            - running
            - ready
            - failed
          type: string
        uid:
          type: string
        verifyTime:
          description: when it was last decrypted, restored for a trial and read to its end
          format: date-time
          type: string
        version:
          description: of the controller that wrote it
          type: string
      required:
        - name
        - uid
        - etag
        - revision
        - createTime
        - state
        - controller
        - location
        - index
        - size
        - scheduled
      type: object
    Blocker:
      additionalProperties: false
      properties:
        message:
          type: string
        reason:
          type: string
        remedy:
          type: string
      required:
        - reason
        - message
        - remedy
      type: object
    CRL:
      additionalProperties: false
      properties:
        baseNumber:
          description: "of a delta list: it completes every complete list with this number or a higher one"
          type: string
        entries:
          description: revoked certificates
          format: int64
          type: integer
        kind:
          enum:
            - complete
            - delta
          type: string
        name:
          type: string
        nextUpdate:
          format: date-time
          type: string
        number:
          description: hexadecimal, as openssl prints it
          type: string
        shard:
          description: it holds the certificates whose serial mod the issuer's shards is this; the one list of a root holds all
          format: int64
          type: integer
        size:
          description: bytes
          format: int64
          type: integer
        thisUpdate:
          format: date-time
          type: string
        urls:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - name
        - kind
        - shard
        - number
        - entries
        - size
        - thisUpdate
        - nextUpdate
      type: object
    CRLs:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/CRL"
          type:
            - array
            - "null"
      required:
        - items
      type: object
    Certificate:
      additionalProperties: false
      properties:
        actor:
          description: who asked for it
          type: string
        algorithm:
          type: string
        chain:
          description: PEM, leaf first, without the root; in the answer to :issue
          type: string
        cluster:
          type: string
        createTime:
          format: date-time
          type: string
        dns:
          items:
            type: string
          type:
            - array
            - "null"
        etag:
          type: string
        identity:
          description: SPIFFE ID of a system identity
          type: string
        incarnation:
          format: int64
          minimum: 0
          type: integer
        ips:
          items:
            type: string
          type:
            - array
            - "null"
        issuer:
          description: name of the issuer
          type: string
        keySha256:
          type: string
        labels:
          additionalProperties:
            type: string
          type: object
        name:
          examples:
            - tenants/default/certificates/9f2c…
          type: string
        node:
          type: string
        notAfter:
          format: date-time
          type: string
        notBefore:
          format: date-time
          type: string
        pem:
          description: the certificate; in the answer to one, not in lists
          type: string
        policies:
          description: policies that applied when it was recorded, with their versions; in the answer to one, not in lists
          items:
            type: string
          type:
            - array
            - "null"
        renewTime:
          format: date-time
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        revokeReason:
          type: string
        revokeTime:
          format: date-time
          type: string
        serial:
          description: hex
          type: string
        state:
          enum:
            - active
            - revoked
            - expired
          type: string
        store:
          type: string
        subject:
          type: string
        template:
          type: string
        templateVersion:
          description: version of the template that it was issued by
          format: int32
          minimum: 0
          type: integer
        uid:
          description: SHA-256 of the DER in hex
          type: string
        updateTime:
          format: date-time
          type: string
        uris:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - name
        - uid
        - etag
        - revision
        - createTime
        - updateTime
        - state
        - serial
        - subject
        - issuer
        - template
        - algorithm
        - keySha256
        - actor
        - notBefore
        - notAfter
      type: object
    CertificateKey:
      additionalProperties: false
      properties:
        actor:
          description: who asked for it
          type: string
        algorithm:
          type: string
        certificate:
          description: name of the certificate
          type: string
        createTime:
          format: date-time
          type: string
        deleteTime:
          format: date-time
          type: string
        deletedBy:
          type: string
        expireTime:
          description: when it is deleted if it is not taken
          format: date-time
          type: string
        name:
          type: string
        state:
          enum:
            - waiting
            - taken
            - expired
            - deleted
          type: string
        takeTime:
          format: date-time
          type: string
        takenBy:
          type: string
      required:
        - name
        - state
        - algorithm
        - actor
        - createTime
        - expireTime
      type: object
    CertifiedCA:
      additionalProperties: false
      properties:
        algorithm:
          type: string
        chain:
          description: "PEM: the certificate, what is above it, and the root last, as :install takes it"
          type: string
        crl:
          description: where its revocation would be published
          items:
            type: string
          type:
            - array
            - "null"
        excluded:
          items:
            type: string
          type:
            - array
            - "null"
        issuer:
          description: the issuer that signs
          type: string
        name:
          description: of the certificate in the ledger, for certificates:revoke; empty in a dry run
          type: string
        notAfter:
          format: date-time
          type: string
        notBefore:
          format: date-time
          type: string
        pathLength:
          description: "levels of CAs that may stand below it; absent: any number"
          format: int64
          type: integer
        pem:
          type: string
        permitted:
          items:
            type: string
          type:
            - array
            - "null"
        policies:
          items:
            type: string
          type:
            - array
            - "null"
        serial:
          type: string
        sha256:
          type: string
        signatures:
          description: of what the new CA signs
          enum:
            - hybrid
            - classical
          type: string
        subject:
          type: string
        usages:
          items:
            type: string
          type:
            - array
            - "null"
        warnings:
          description: why some programs may not accept it
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - issuer
        - subject
        - algorithm
        - signatures
        - notBefore
        - notAfter
      type: object
    ChallengeKeyRequest:
      additionalProperties: false
      properties:
        publicKey:
          description: PEM
          maxLength: 8192
          minLength: 1
          type: string
      required:
        - publicKey
      type: object
    Change:
      additionalProperties: false
      properties:
        asked:
          type: string
        field:
          enum:
            - subject
            - names
            - usages
            - keyUsage
            - extension
            - validity
          type: string
        issued:
          description: empty when it was left out
          type: string
        reason:
          type: string
      required:
        - field
        - asked
        - issued
        - reason
      type: object
    Check:
      additionalProperties: false
      properties:
        detail:
          type: string
        name:
          type: string
        ok:
          type: boolean
        remedy:
          description: what to do when it is not ok
          type: string
      required:
        - name
        - ok
      type: object
    Checksum:
      additionalProperties: false
      properties:
        controller:
          type: string
        error:
          type: string
        index:
          format: int64
          minimum: 0
          type: integer
        rows:
          format: int64
          type: integer
        sha256:
          type: string
      required:
        - controller
        - index
        - rows
      type: object
    Client:
      additionalProperties: false
      properties:
        address:
          type: string
        connections:
          format: int64
          type: integer
        driver:
          type: string
        driverVersion:
          type: string
        firstSeenTime:
          format: date-time
          type: string
        lastSeenTime:
          format: date-time
          type: string
        nodes:
          items:
            type: string
          type:
            - array
            - "null"
        protocol:
          format: int64
          type: integer
        tls:
          description: version of TLS; absent in plaintext
          type: string
        user:
          description: role that it logged in as; anonymous without a login
          type: string
      required:
        - address
        - protocol
        - connections
        - nodes
        - firstSeenTime
        - lastSeenTime
      type: object
    Clients:
      additionalProperties: false
      properties:
        clients:
          items:
            $ref: "#/components/schemas/Client"
          type:
            - array
            - "null"
        looks:
          items:
            $ref: "#/components/schemas/Look"
          type:
            - array
            - "null"
        name:
          type: string
      required:
        - name
        - clients
        - looks
      type: object
    Cluster:
      additionalProperties: false
      properties:
        anchors:
          description: SHA-256 of each trust anchor
          items:
            type: string
          type:
            - array
            - "null"
        authority:
          description: authority that signs for its nodes
          type: string
        bundleVersion:
          format: int64
          minimum: 0
          type: integer
        cassandraName:
          description: cluster_name of cassandra.yaml
          type: string
        conditions:
          items:
            $ref: "#/components/schemas/Condition"
          type:
            - array
            - "null"
        connected:
          description: nodes whose agent has an open stream to some controller
          format: int64
          type: integer
        createTime:
          format: date-time
          type: string
        etag:
          type: string
        frozen:
          $ref: "#/components/schemas/Freeze"
        labels:
          additionalProperties:
            type: string
          type: object
        moving:
          description: nodes with an open claim
          items:
            type: string
          type:
            - array
            - "null"
        name:
          type: string
        nodes:
          description: number of nodes
          format: int64
          type: integer
        onboardTime:
          description: since when stores of another CA may take our anchors
          format: date-time
          type: string
        region:
          description: issuers of this region are preferred
          type: string
        released:
          $ref: "#/components/schemas/Release"
        revision:
          format: int64
          minimum: 0
          type: integer
        state:
          enum:
            - active
            - frozen
            - released
          type: string
        trustDomain:
          type: string
        uid:
          type: string
        updateTime:
          format: date-time
          type: string
      required:
        - etag
        - state
        - name
        - uid
        - authority
        - trustDomain
        - bundleVersion
        - nodes
        - connected
        - createTime
        - updateTime
        - revision
      type: object
    Concern:
      additionalProperties: false
      properties:
        code:
          description: stable word
          type: string
        evidence:
          description: what shows it
          type: string
        message:
          type: string
        remedy:
          type: string
        severity:
          enum:
            - blocker
            - error
            - warning
            - info
          type: string
        store:
          description: "store it concerns; empty: the whole node"
          type: string
      required:
        - severity
        - code
        - message
      type: object
    Condition:
      additionalProperties: false
      properties:
        message:
          type: string
        remedy:
          type: string
        resource:
          type: string
        severity:
          enum:
            - error
            - warning
            - info
          type: string
        since:
          format: date-time
          type: string
        type:
          description: agent-away, agent-suspended, held, not-managed, store-failed, store-contested, store-rolled-back, leaf-expires, leaf-revoked, expires-frozen, removal-proposed, copied-state, the code of an obstacle, or the code of a finding
          type: string
      required:
        - type
        - severity
        - resource
        - message
      type: object
    Controller:
      additionalProperties: false
      properties:
        address:
          type: string
        applied:
          format: int64
          minimum: 0
          type: integer
        clockOffsetMs:
          description: its clock minus that of the controller that answers
          format: double
          type: number
        diskFree:
          description: share of its disk that is free, 0 to 1
          format: double
          type: number
        etag:
          type: string
        featureLevel:
          format: int32
          minimum: 0
          type: integer
        keyFingerprint:
          description: SHA-256 of its public key, to compare before approving
          type: string
        labels:
          additionalProperties:
            type: string
          type: object
        lag:
          description: entries behind the leader
          format: int64
          minimum: 0
          type: integer
        lastContactMs:
          description: since it heard a leader; negative when unknown
          format: double
          type: number
        leader:
          type: boolean
        name:
          type: string
        reachable:
          type: boolean
        region:
          type: string
        revision:
          description: index that it has applied
          format: int64
          minimum: 0
          type: integer
        state:
          description: "pending, approved, unsealed; or once it takes part: leader, voter, non-voter (it stands by for a vote), reader (it never votes)"
          type: string
        uid:
          type: string
        version:
          type: string
        voter:
          type: boolean
        zone:
          type: string
      required:
        - name
        - uid
        - revision
        - etag
        - state
        - region
        - zone
        - address
        - voter
        - leader
        - reachable
        - applied
        - lag
        - featureLevel
        - clockOffsetMs
        - lastContactMs
        - diskFree
        - keyFingerprint
      type: object
    ControllerToken:
      additionalProperties: false
      properties:
        caPin:
          description: of the system CA, for the joining controller
          type: string
        controller:
          description: the only one that may use it
          type: string
        createTime:
          format: date-time
          type: string
        creator:
          type: string
        expireTime:
          format: date-time
          type: string
        name:
          type: string
        state:
          enum:
            - open
            - used
            - expired
          type: string
        token:
          description: shown once
          type: string
        used:
          format: int64
          type: integer
        uses:
          format: int64
          type: integer
      required:
        - name
        - createTime
        - expireTime
        - uses
        - used
        - creator
        - state
      type: object
    CreateAuthority:
      additionalProperties: false
      properties:
        algorithm:
          description: default P-384
          maxLength: 16
          type: string
        displayName:
          maxLength: 256
          type: string
        id:
          description: last segment of its name
          maxLength: 63
          type: string
        keyProtection:
          description: "hsm, vault: the keys of the authority never leave an HSM, or Vault, and it never accepts another key; default any"
          enum:
            - hsm
            - vault
            - any
          type: string
        levels:
          description: levels of CAs that may stand below the root; default 1, which are the issuing CAs
          format: int64
          maximum: 8
          minimum: 0
          type: integer
        parent:
          description: "who signs the issuing CAs, whose root is then the root of the authority: ca:AUTHORITY or ca:AUTHORITY/ISSUER is another authority, with its full name that of another tenant; vault:MOUNT is the PKI engine of Vault at MOUNT, vault:MOUNT/issuer/NAME one of its issuers. Default a root made here"
          maxLength: 256
          type: string
        regions:
          description: an issuing CA is made for each
          items:
            type: string
          maxItems: 16
          type:
            - array
            - "null"
        signatures:
          description: "hybrid: a post-quantum key signs beside the classical one; default hybrid, but classical in FIPS mode, under Vault or a CA that is no hybrid root, and with keys in Vault"
          enum:
            - hybrid
            - classical
          type: string
        validity:
          description: time span of the root; default 15 years
          examples:
            - 131400h
          type: string
      required:
        - id
      type: object
    CreateBackupRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          type: string
      type: object
    CreateClusterRequest:
      additionalProperties: false
      properties:
        authority:
          description: authority that signs for its nodes; name or id
          maxLength: 256
          type: string
        cassandraName:
          description: cluster_name of cassandra.yaml; joins with another are refused
          maxLength: 256
          type: string
        id:
          description: last segment of its name
          maxLength: 63
          type: string
        region:
          description: prefer issuers of this region
          maxLength: 63
          type: string
      required:
        - id
        - authority
      type: object
    CreateControllerJoinTokenRequest:
      additionalProperties: false
      properties:
        controller:
          description: the only controller that may use it
          maxLength: 63
          type: string
        ttl:
          description: time span; default 1h, at most 168h
          type: string
        uses:
          description: default 1
          format: int64
          maximum: 100
          minimum: 0
          type: integer
      type: object
    CreateIssuerRequest:
      additionalProperties: false
      properties:
        parent:
          description: "who signs it: ca:AUTHORITY is another authority, vault:MOUNT or vault:MOUNT/issuer/NAME a PKI engine of Vault; default the root of the authority, or the engine that signed its last issuing CA"
          maxLength: 256
          type: string
        region:
          maxLength: 63
          type: string
      required:
        - region
      type: object
    CrossCertificate:
      additionalProperties: false
      properties:
        chain:
          description: "PEM: the cross-certificate and the CAs above it, without the root: what a server sends after its own CAs"
          type: string
        createTime:
          format: date-time
          type: string
        issuer:
          description: the CA elsewhere
          type: string
        name:
          type: string
        notAfter:
          format: date-time
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        sha256:
          type: string
        subject:
          description: the CA of this authority
          type: string
      required:
        - name
        - revision
        - createTime
        - subject
        - issuer
        - sha256
        - notAfter
        - chain
      type: object
    CrossSignCARequest:
      additionalProperties: false
      properties:
        certificate:
          description: certificate of the other CA, in PEM or base64
          maxLength: 65536
          type: string
        excluded:
          description: names that certificates below may not have
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        issuer:
          description: issuer of the authority that signs; default its root
          maxLength: 63
          type: string
        pathLength:
          description: levels of CAs that may stand below the new one; default as many as the chain above permits
          format: int64
          maximum: 8
          minimum: 0
          type: integer
        permitted:
          description: "names that certificates below may have: DNS:corp.example, IP:10.0.0.0/8, URI:.corp.example; default all"
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        policies:
          description: OIDs of certificate policies
          items:
            type: string
          maxItems: 16
          type:
            - array
            - "null"
        usages:
          description: extended key usages of certificates below; default all
          examples:
            - - serverAuth
              - clientAuth
          items:
            type: string
          maxItems: 8
          type:
            - array
            - "null"
        validity:
          description: time span; default 3 years, and never longer than that of a CA above
          examples:
            - 8760h
          type: string
      required:
        - certificate
      type: object
    Custodians:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        name:
          type: string
        need:
          description: shares that open a controller
          format: int64
          type: integer
        of:
          description: shares that were made
          format: int64
          type: integer
        set:
          description: names their shares
          type: string
      required:
        - name
        - set
        - need
        - of
        - createTime
      type: object
    CycleLinksBody:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          type: string
      type: object
    DataKey:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        keys:
          description: signing keys that it encrypts
          format: int64
          type: integer
        name:
          type: string
        recipients:
          description: "who can open it: controllers, and the recovery share"
          format: int64
          type: integer
        scope:
          description: "what it encrypts: a tenant, or system"
          type: string
        state:
          description: "retired: it still opens older content"
          enum:
            - active
            - retired
            - shredded
          type: string
        uid:
          type: string
      required:
        - name
        - uid
        - state
        - createTime
        - scope
        - recipients
        - keys
      type: object
    Decision:
      additionalProperties: false
      properties:
        allowed:
          type: boolean
        certificate:
          type: string
        message:
          description: what the requester would be told
          type: string
        node:
          type: string
        policy:
          description: that decided
          type: string
        reason:
          type: string
        rule:
          description: that decided
          type: string
        subject:
          type: string
        template:
          description: that a request would get now
          type: string
      required:
        - certificate
        - subject
        - template
        - allowed
      type: object
    Drill:
      additionalProperties: false
      properties:
        lastRun:
          $ref: "#/components/schemas/DrillRun"
        name:
          type: string
        schedule:
          $ref: "#/components/schemas/Schedule"
        summary:
          type: string
        target:
          enum:
            - controller
            - region
            - token
          type: string
      required:
        - name
        - summary
        - target
      type: object
    DrillPlan:
      additionalProperties: false
      properties:
        blockers:
          description: why the run would be refused now
          items:
            $ref: "#/components/schemas/Blocker"
          type:
            - array
            - "null"
        duties:
          description: what each controller does
          items:
            $ref: "#/components/schemas/Duty"
          type:
            - array
            - "null"
        effects:
          items:
            type: string
          type:
            - array
            - "null"
        hash:
          type: string
        scenario:
          $ref: "#/components/schemas/Scenario"
      required:
        - scenario
        - duties
        - effects
        - blockers
        - hash
      type: object
    DrillReport:
      additionalProperties: false
      properties:
        lost:
          description: acknowledged writes that a controller did not have at the end
          format: int64
          type: integer
        problems:
          description: why the drill failed, or was not finished
          items:
            type: string
          type:
            - array
            - "null"
        regions:
          items:
            $ref: "#/components/schemas/RegionReport"
          type:
            - array
            - "null"
        timeline:
          items:
            $ref: "#/components/schemas/Moment"
          type:
            - array
            - "null"
      required:
        - regions
        - lost
        - problems
        - timeline
      type: object
    DrillRun:
      additionalProperties: false
      properties:
        actor:
          type: string
        coordinator:
          description: controller that runs the drill
          type: string
        createTime:
          format: date-time
          type: string
        duties:
          description: what each controller does
          items:
            $ref: "#/components/schemas/Duty"
          type:
            - array
            - "null"
        endTime:
          format: date-time
          type: string
        etag:
          type: string
        name:
          type: string
        reason:
          type: string
        report:
          $ref: "#/components/schemas/DrillReport"
        revision:
          format: int64
          minimum: 0
          type: integer
        scenario:
          $ref: "#/components/schemas/Scenario"
        scheduled:
          type: boolean
        state:
          enum:
            - running
            - passed
            - failed
            - aborted
            - interrupted
          type: string
        uid:
          type: string
      required:
        - etag
        - uid
        - name
        - revision
        - state
        - scenario
        - duties
        - coordinator
        - scheduled
        - actor
        - reason
        - createTime
      type: object
    Duty:
      additionalProperties: false
      properties:
        away:
          description: its region cannot write while the fault lasts
          type: boolean
        clients:
          description: nothing arrives from agents and clients either
          type: boolean
        clockMs:
          description: by which its clock is wrong
          format: int64
          type: integer
        controller:
          type: string
        deaf:
          description: controllers whose messages do not arrive here, or late by delayMs
          items:
            type: string
          type:
            - array
            - "null"
        delayMs:
          format: int64
          type: integer
        diskFull:
          description: it takes its disk for full
          type: boolean
        handOver:
          description: it hands leadership over
          type: boolean
        region:
          type: string
        token:
          description: HSM token that it cannot use
          type: string
        works:
          description: "it does the work of the drill: restore, or sign without the token"
          type: boolean
        writes:
          description: measures by small writes whether its region can write
          type: boolean
      required:
        - controller
        - region
      type: object
    ErrorDetail:
      additionalProperties: false
      properties:
        location:
          description: Where the error occurred, e.g. 'body.items[3].tags' or 'path.thing-id'
          type: string
        message:
          description: Error message text
          type: string
        value:
          description: The value at the given location
      type: object
    Expiry:
      additionalProperties: false
      properties:
        kind:
          enum:
            - leaf
            - issuer
            - anchor
          type: string
        notAfter:
          format: date-time
          type: string
        path:
          type: string
        sha256:
          type: string
        store:
          type: string
        subject:
          type: string
      required:
        - store
        - kind
        - subject
        - sha256
        - notAfter
        - path
      type: object
    Explanation:
      additionalProperties: false
      properties:
        awaits:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        awaitsSince:
          format: date-time
          type: string
        name:
          type: string
        next:
          type: string
        note:
          type: string
        state:
          type: string
      required:
        - name
        - state
        - awaits
      type: object
    ExportBody:
      additionalProperties: false
      properties:
        alias:
          description: name of the first entry in a truststore
          maxLength: 128
          type: string
        format:
          description: default pem. truststore is PKCS#12
          enum:
            - pem
            - der
            - pkcs7
            - truststore
            - truststore-jks
          type: string
        password:
          description: "of a truststore: 6 or more characters of ASCII"
          maxLength: 128
          type: string
        root:
          description: the root too, at the end of the chain
          type: boolean
      type: object
    FinalizeUpgradeRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - reason
      type: object
    Finding:
      additionalProperties: false
      properties:
        blocks:
          description: the agent does not write the store because of it
          type: boolean
        code:
          type: string
        message:
          type: string
        remedy:
          type: string
        severity:
          type: string
        store:
          description: "store that it concerns; empty: the whole node"
          type: string
      required:
        - code
        - severity
        - message
      type: object
    FoundCertificate:
      additionalProperties: false
      properties:
        algorithm:
          type: string
        entry:
          description: alias inside a store, index inside a PEM file
          type: string
        format:
          type: string
        hasPrivateKey:
          type: boolean
        issuer:
          type: string
        known:
          description: name of the certificate, when CSM issued it
          type: string
        mode:
          description: octal
          type: string
        name:
          type: string
        node:
          description: the node, or tenants/TENANT/imports/NAME for what a person imported
          type: string
        notAfter:
          format: date-time
          type: string
        owner:
          type: string
        path:
          type: string
        seenTime:
          format: date-time
          type: string
        serial:
          type: string
        sha256:
          type: string
        subject:
          type: string
      required:
        - name
        - node
        - path
        - format
        - sha256
        - subject
        - issuer
        - serial
        - algorithm
        - notAfter
        - hasPrivateKey
        - mode
        - seenTime
      type: object
    Freeze:
      additionalProperties: false
      properties:
        actor:
          type: string
        alarm:
          description: what will expire under it, in words
          type: string
        expiring:
          description: stores that expire under it; said by the status of the system
          format: int64
          type: integer
        firstExpireTime:
          format: date-time
          type: string
        reason:
          type: string
        scope:
          description: system, or the name of a tenant, cluster or node
          type: string
        since:
          format: date-time
          type: string
        until:
          description: "zero: until it is lifted"
          format: date-time
          type: string
      required:
        - scope
        - actor
        - reason
        - since
      type: object
    Given:
      additionalProperties: false
      properties:
        actor:
          type: string
        reason:
          type: string
        since:
          format: date-time
          type: string
        until:
          format: date-time
          type: string
      required:
        - actor
        - reason
        - since
        - until
      type: object
    Health:
      additionalProperties: false
      properties:
        checks:
          description: with verbose
          items:
            $ref: "#/components/schemas/Check"
          type:
            - array
            - "null"
        ok:
          type: boolean
      required:
        - ok
      type: object
    HealthReason:
      additionalProperties: false
      properties:
        code:
          type: string
        text:
          type: string
      required:
        - code
        - text
      type: object
    Held:
      additionalProperties: false
      properties:
        node:
          type: string
        reasons:
          items:
            $ref: "#/components/schemas/HealthReason"
          type:
            - array
            - "null"
      required:
        - node
        - reasons
      type: object
    HostNames:
      additionalProperties: false
      properties:
        dns:
          description: DNS names
          items:
            type: string
          type:
            - array
            - "null"
        ips:
          description: IP addresses
          items:
            type: string
          type:
            - array
            - "null"
      type: object
    Identity:
      additionalProperties: false
      properties:
        connected:
          type: boolean
        kind:
          enum:
            - controller
            - agent
            - administrator
          type: string
        leaf:
          description: which root signed the leaf that was seen last
          enum:
            - before
            - after
            - neither
            - unknown
          type: string
        name:
          type: string
        named:
          type: string
        seen:
          format: date-time
          type: string
        stray:
          description: "on the way back: a certificate of the root that goes was signed for it after the leaf that was seen"
          type: boolean
        trustsAfter:
          type: boolean
        trustsBefore:
          type: boolean
      required:
        - kind
        - name
        - leaf
        - trustsBefore
        - trustsAfter
      type: object
    ImportAuthority:
      additionalProperties: false
      properties:
        chain:
          description: "PEM: the certificate of the CA and all above it, in any order"
          maxLength: 65536
          type: string
        crl:
          contentEncoding: base64
          description: "newest complete revocation list of the CA: DER in base64. The lists of CSM keep its entries."
          maxLength: 131072
          type: string
        key:
          contentEncoding: base64
          description: "private key of the CA: PKCS#8, not encrypted, in base64. It is sealed in the keyring, and never shown again."
          maxLength: 16384
          type: string
        keyUri:
          description: "instead of key: PKCS#11 URI (RFC 7512) of the private key in an HSM of a controller. The key stays there."
          maxLength: 2048
          type: string
        reason:
          description: for the audit entry
          maxLength: 1024
          type: string
        region:
          description: region for which an issuing CA signs; under a root, an issuing CA is made for it
          maxLength: 63
          type: string
      required:
        - chain
      type: object
    ImportCertificateRequest:
      additionalProperties: false
      properties:
        record:
          contentEncoding: base64
          description: the record of the entry that csm offline issue wrote
          maxLength: 131072
          type: string
      required:
        - record
      type: object
    ImportFoundBody:
      additionalProperties: false
      properties:
        certificates:
          items:
            $ref: "#/components/schemas/ImportedCertificate"
          maxItems: 2000
          type:
            - array
            - "null"
        part:
          $ref: "#/components/schemas/ImportPart"
          description: for a set that needs several requests
        source:
          description: "name of this set: importing it again replaces it, and without certificates removes it"
          maxLength: 63
          minLength: 1
          type: string
      required:
        - source
      type: object
    ImportPart:
      additionalProperties: false
      properties:
        batch:
          description: the same in each request of this import, and in no other import
          maxLength: 64
          minLength: 1
          type: string
        before:
          description: sum of certificates in the earlier answers; the last request is refused if some are gone
          format: int64
          minimum: 0
          type: integer
        last:
          type: boolean
      required:
        - batch
      type: object
    ImportedCertificate:
      additionalProperties: false
      properties:
        der:
          contentEncoding: base64
          description: DER, base64
          maxLength: 87384
          type: string
        entry:
          description: alias inside a store, index inside a file
          maxLength: 256
          type: string
        format:
          maxLength: 16
          type: string
        hasPrivateKey:
          description: its key was beside it; the key is not sent
          type: boolean
        path:
          description: file that it was in
          maxLength: 1024
          type: string
      required:
        - der
      type: object
    ImportedFound:
      additionalProperties: false
      properties:
        certificates:
          format: int64
          type: integer
        leftOut:
          description: could not be read
          format: int64
          type: integer
        name:
          description: "of the set: tenants/TENANT/imports/SOURCE"
          type: string
      required:
        - name
        - certificates
      type: object
    InstallIssuerRequest:
      additionalProperties: false
      properties:
        chain:
          description: "PEM, or PKCS#7 in PEM or base64: the issuing CA's certificate, what is above it, and the root, in any order"
          maxLength: 65536
          type: string
      required:
        - chain
      type: object
    Instance:
      additionalProperties: false
      properties:
        broadcastAddress:
          type: string
        clusterName:
          type: string
        configPath:
          type: string
        datacenter:
          type: string
        findings:
          items:
            $ref: "#/components/schemas/Finding"
          type:
            - array
            - "null"
        hostId:
          type: string
        listenAddress:
          type: string
        nativePort:
          format: int32
          minimum: 0
          type: integer
        rack:
          type: string
        reload:
          $ref: "#/components/schemas/Reload"
          description: how Cassandra is made to read its stores again
        rpcAddress:
          type: string
        running:
          type: boolean
        storagePort:
          format: int32
          minimum: 0
          type: integer
        version:
          type: string
      required:
        - running
      type: object
    IssueBody:
      additionalProperties: false
      properties:
        answer:
          contentEncoding: base64
          description: HMAC-SHA256 of the challenge, under the secret that its ciphertext carries
          maxLength: 64
          type: string
        authority:
          description: name or id
          maxLength: 256
          minLength: 1
          type: string
        challenge:
          contentEncoding: base64
          description: from :challengeKey
          maxLength: 1024
          type: string
        csr:
          description: "one PKCS#10 request: PEM, or base64 of PEM or DER. Its key and signature count; its names are asked for, unless names are given here. Needed without serverKey and publicKey"
          maxLength: 65536
          minLength: 1
          type: string
        dns:
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        ips:
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        profile:
          description: "application: clientAuth; server: serverAuth and clientAuth. Default server when the request asks for serverAuth, else application"
          enum:
            - application
            - server
          type: string
        publicKey:
          description: "instead of csr: a key of ML-KEM, PEM, which cannot sign a request. challenge and answer prove that you have the private key"
          maxLength: 8192
          minLength: 1
          type: string
        region:
          description: prefer the issuer of this region; default the region of the controller
          maxLength: 63
          type: string
        renews:
          description: "name or id of the certificate that this one replaces: before a busy signer, what ends sooner goes first. What replaces nothing goes before all that can wait"
          maxLength: 256
          type: string
        serverKey:
          description: "instead of csr: the controller makes the private key, and keeps it until :takeKey"
          enum:
            - P-384
            - P-521
            - RSA-4096
          type: string
        storeAs:
          description: also store the certificate in Vault under this name, for an application that reads it there
          maxLength: 63
          type: string
        subject:
          description: common name
          maxLength: 64
          type: string
        template:
          description: a template of the tenant, or a built-in one; in place of profile
          maxLength: 63
          type: string
        uris:
          items:
            type: string
          maxItems: 8
          type:
            - array
            - "null"
        validity:
          description: time span; the profile's default when empty, never beyond its most
          examples:
            - 720h
          type: string
      required:
        - authority
      type: object
    IssuedCertificate:
      additionalProperties: false
      properties:
        actor:
          description: who asked for it
          type: string
        algorithm:
          type: string
        chain:
          description: PEM, leaf first, without the root; in the answer to :issue
          type: string
        changes:
          description: each difference between what the request asks for and what the certificate says
          items:
            $ref: "#/components/schemas/Change"
          type:
            - array
            - "null"
        cluster:
          type: string
        createTime:
          format: date-time
          type: string
        dns:
          items:
            type: string
          type:
            - array
            - "null"
        etag:
          type: string
        identity:
          description: SPIFFE ID of a system identity
          type: string
        incarnation:
          format: int64
          minimum: 0
          type: integer
        ips:
          items:
            type: string
          type:
            - array
            - "null"
        issuer:
          description: name of the issuer
          type: string
        key:
          $ref: "#/components/schemas/CertificateKey"
          description: the private key that the controller made; :takeKey gives it out
        keySha256:
          type: string
        labels:
          additionalProperties:
            type: string
          type: object
        name:
          examples:
            - tenants/default/certificates/9f2c…
          type: string
        node:
          type: string
        notAfter:
          format: date-time
          type: string
        notBefore:
          format: date-time
          type: string
        pem:
          description: the certificate; in the answer to one, not in lists
          type: string
        policies:
          description: policies that applied when it was recorded, with their versions; in the answer to one, not in lists
          items:
            type: string
          type:
            - array
            - "null"
        problem:
          description: why it was not stored in Vault; the certificate is issued all the same
          type: string
        renewTime:
          format: date-time
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        revokeReason:
          type: string
        revokeTime:
          format: date-time
          type: string
        serial:
          description: hex
          type: string
        state:
          enum:
            - active
            - revoked
            - expired
          type: string
        store:
          type: string
        stored:
          description: where it is in Vault
          type: string
        subject:
          type: string
        template:
          type: string
        templateVersion:
          description: version of the template that it was issued by
          format: int32
          minimum: 0
          type: integer
        uid:
          description: SHA-256 of the DER in hex
          type: string
        updateTime:
          format: date-time
          type: string
        uris:
          items:
            type: string
          type:
            - array
            - "null"
        warnings:
          description: peers that refuse this certificate
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - name
        - uid
        - etag
        - revision
        - createTime
        - updateTime
        - state
        - serial
        - subject
        - issuer
        - template
        - algorithm
        - keySha256
        - actor
        - notBefore
        - notAfter
      type: object
    Issuer:
      additionalProperties: false
      properties:
        algorithm:
          type: string
        baseUrls:
          items:
            type: string
          type:
            - array
            - "null"
        createTime:
          format: date-time
          type: string
        etag:
          type: string
        keys:
          description: those with which it signs, the classical one first; none where another system has them
          items:
            $ref: "#/components/schemas/Key"
          type:
            - array
            - "null"
        kind:
          enum:
            - root
            - intermediate
            - issuing
          type: string
        name:
          type: string
        notAfter:
          format: date-time
          type: string
        notBefore:
          format: date-time
          type: string
        ocsp:
          description: its certificates name the OCSP responder
          type: boolean
        parent:
          description: the issuer that signed it; itself for a root
          type: string
        pem:
          type: string
        publicId:
          description: names it in the URLs of its certificate and revocation lists
          type: string
        region:
          description: "with software keys a policy, not a fact: the sealed key is on every controller"
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        serial:
          type: string
        sha256:
          type: string
        shards:
          description: of its revocation list
          format: int64
          type: integer
        signatures:
          description: "hybrid: a post-quantum key signs beside the classical one"
          enum:
            - hybrid
            - classical
          type: string
        state:
          enum:
            - active
            - retired
          type: string
        subject:
          type: string
        vaultParent:
          description: the PKI engine of Vault that signed it and renews it
          type: string
        warnings:
          description: only in the answer that creates it
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - name
        - etag
        - revision
        - createTime
        - state
        - kind
        - publicId
        - parent
        - shards
        - ocsp
        - subject
        - serial
        - sha256
        - algorithm
        - keys
        - signatures
        - notBefore
        - notAfter
        - pem
      type: object
    JoinRequest:
      additionalProperties: false
      properties:
        anchor:
          description: external anchor that its certificate chains to; none for a token
          type: string
        attested:
          $ref: "#/components/schemas/Names"
          description: names that the certificate in use carries
        cassandraKeySha256:
          description: key that Cassandra uses today (SubjectPublicKeyInfo), where its possession is the evidence
          type: string
        cluster:
          type: string
        createTime:
          format: date-time
          type: string
        decideTime:
          format: date-time
          type: string
        decider:
          type: string
        doubts:
          description: why the rule does not cover it
          items:
            type: string
          type:
            - array
            - "null"
        etag:
          type: string
        hostId:
          type: string
        keySha256:
          description: new key of the agent (SubjectPublicKeyInfo); csm-agent status shows it
          type: string
        listenAddress:
          type: string
        method:
          type: string
        name:
          type: string
        names:
          $ref: "#/components/schemas/Names"
          description: names it asks for
        node:
          description: full name that the node would get
          type: string
        peer:
          description: address that asked
          type: string
        reason:
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        ring:
          description: cluster_name of its cassandra.yaml
          type: string
        seenTime:
          description: last attempt that was recorded
          format: date-time
          type: string
        state:
          enum:
            - pending
            - approved
            - denied
            - joined
            - expired
          type: string
        token:
          description: join token that it came with
          type: string
      required:
        - etag
        - name
        - cluster
        - node
        - method
        - state
        - doubts
        - names
        - attested
        - keySha256
        - peer
        - ring
        - createTime
        - seenTime
        - revision
      type: object
    JoinToken:
      additionalProperties: false
      properties:
        confirmed:
          description: "how the addresses of who joined by it were confirmed: by the gossip of peers, by a person, or by the token alone, and why"
          type: string
        createTime:
          format: date-time
          type: string
        creator:
          type: string
        expireTime:
          format: date-time
          type: string
        method:
          type: string
        name:
          type: string
        names:
          $ref: "#/components/schemas/Names"
        node:
          type: string
        rejoin:
          type: boolean
        state:
          enum:
            - open
            - used
            - expired
            - revoked
          type: string
        token:
          description: shown once
          type: string
        used:
          format: int64
          type: integer
        uses:
          format: int64
          type: integer
      required:
        - name
        - node
        - method
        - names
        - uses
        - used
        - state
        - creator
        - createTime
        - expireTime
      type: object
    JoinTokenBody:
      additionalProperties: false
      properties:
        dns:
          description: DNS names its certificates may carry
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        ips:
          description: addresses its certificates may carry
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        node:
          description: short name of the node that it is for; made if it is new
          maxLength: 63
          type: string
        rejoin:
          description: "replace a node that has joined before: its incarnation counts up, the old identity is revoked"
          type: boolean
        ttl:
          description: time span like 1h; default 1h, at most 720h
          examples:
            - 1h
          type: string
        uses:
          description: default 1
          format: int64
          maximum: 100
          minimum: 0
          type: integer
      required:
        - node
      type: object
    KEK:
      additionalProperties: false
      properties:
        custodians:
          description: "set of the shares that open it; none: it has that seal, and no shares were made yet"
          type: string
        have:
          description: shares that custodians have given since it is sealed
          format: int64
          type: integer
        name:
          description: system/keks/ and the name of the controller, or recovery
          type: string
        need:
          description: shares that open it
          format: int64
          type: integer
        problem:
          type: string
        rotateTime:
          description: when it was last replaced
          format: date-time
          type: string
        rotating:
          description: it is being replaced
          type: boolean
        seals:
          description: what opens it; any one of them does
          items:
            type: string
          type:
            - array
            - "null"
        sha256:
          description: fingerprint of its public key
          type: string
        state:
          description: "sealed: the controller runs and cannot use its keys; offline: the recovery share, which no controller holds"
          enum:
            - open
            - sealed
            - offline
          type: string
        stateTime:
          description: sealed since
          format: date-time
          type: string
      required:
        - name
        - state
        - sha256
        - seals
        - have
        - need
        - rotating
      type: object
    Key:
      additionalProperties: false
      properties:
        algorithm:
          type: string
        place:
          description: "hsm, vault: the key never leaves them; sealed-by-…: it stands in the state, encrypted by a key that never leaves them; state: encrypted by the keys of the controllers"
          enum:
            - hsm
            - vault
            - sealed-by-hsm
            - sealed-by-vault
            - state
          type: string
        shredded:
          description: the key was destroyed when its tenant was shredded
          type: boolean
      required:
        - algorithm
        - place
      type: object
    KeyChallenge:
      additionalProperties: false
      properties:
        challenge:
          contentEncoding: base64
          description: the answer is the HMAC-SHA256 of these bytes, under the secret. Send both to :issue
          type: string
        ciphertext:
          contentEncoding: base64
          description: "carries a secret to the holder of the private key (FIPS 203): openssl pkeyutl -decap"
          type: string
        expireTime:
          format: date-time
          type: string
      required:
        - ciphertext
        - challenge
        - expireTime
      type: object
    KeyListBody:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/TokenKey"
          type:
            - array
            - "null"
        more:
          description: the token holds more keys than are listed
          type: boolean
      required:
        - items
        - more
      type: object
    Left:
      additionalProperties: false
      properties:
        node:
          type: string
        remedy:
          description: what an operator must do so that it can take part
          type: string
        why:
          type: string
      required:
        - node
        - why
      type: object
    LinkWish:
      additionalProperties: false
      properties:
        actor:
          type: string
        generation:
          format: int64
          minimum: 0
          type: integer
        reason:
          type: string
        time:
          format: date-time
          type: string
        untilTime:
          format: date-time
          type: string
      required:
        - generation
        - actor
        - time
        - untilTime
      type: object
    Look:
      additionalProperties: false
      properties:
        freshUnseen:
          description: why connections from before the node's newest leaf cannot be told from those made since
          type: string
        node:
          type: string
        reason:
          type: string
        time:
          format: date-time
          type: string
        truncated:
          type: boolean
        unseen:
          type: string
      required:
        - node
      type: object
    Member:
      additionalProperties: false
      properties:
        datacenter:
          type: string
        incarnation:
          format: int64
          minimum: 0
          type: integer
        node:
          type: string
        rack:
          type: string
        stores:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - node
        - incarnation
        - stores
      type: object
    MemberHealth:
      additionalProperties: false
      properties:
        address:
          type: string
        hostId:
          type: string
        look:
          format: int64
          minimum: 0
          type: integer
        node:
          type: string
        seenTime:
          format: date-time
          type: string
        unseen:
          type: string
        witnesses:
          items:
            $ref: "#/components/schemas/Witness"
          type:
            - array
            - "null"
        works:
          items:
            $ref: "#/components/schemas/Work"
          type:
            - array
            - "null"
      required:
        - witnesses
        - look
      type: object
    MemberState:
      additionalProperties: false
      properties:
        datacenter:
          type: string
        hostId:
          type: string
        incarnation:
          format: int64
          minimum: 0
          type: integer
        links:
          description: why nobody can tell, or what is in the way of cycling them
          type: string
        name:
          type: string
        node:
          type: string
        oldLinks:
          description: "connections to other nodes from before the swap; -1: nobody can tell"
          format: int64
          type: integer
        rack:
          type: string
        setAside:
          type: string
        state:
          type: string
        stores:
          items:
            $ref: "#/components/schemas/StoreState"
          type:
            - array
            - "null"
        up:
          type: boolean
      required:
        - name
        - up
        - state
        - oldLinks
      type: object
    Moment:
      additionalProperties: false
      properties:
        time:
          format: date-time
          type: string
        what:
          type: string
      required:
        - time
        - what
      type: object
    Move:
      additionalProperties: false
      properties:
        afterSha256:
          type: string
        beforeSha256:
          type: string
        certificate:
          type: string
        claim:
          type: string
        closeTime:
          format: date-time
          type: string
        detail:
          type: string
        expireTime:
          format: date-time
          type: string
        generation:
          format: int64
          minimum: 0
          type: integer
        incarnation:
          format: int64
          minimum: 0
          type: integer
        kind:
          enum:
            - first
            - renew
            - trust
            - shrink
            - take-over
            - give-back
          type: string
        node:
          type: string
        openTime:
          format: date-time
          type: string
        outcome:
          description: proven, unproven, rolled-back, refused, failed; empty while open or when it was never reported
          type: string
        proofs:
          items:
            $ref: "#/components/schemas/Proof"
          type:
            - array
            - "null"
        seconds:
          description: as the agent measured it
          format: double
          type: number
        state:
          enum:
            - open
            - closed
            - lapsed
          type: string
        store:
          type: string
      required:
        - claim
        - node
        - incarnation
        - store
        - kind
        - generation
        - state
        - openTime
        - expireTime
      type: object
    Named:
      additionalProperties: false
      properties:
        name:
          type: string
      required:
        - name
      type: object
    Names:
      additionalProperties: false
      properties:
        dns:
          description: DNS names
          items:
            type: string
          type:
            - array
            - "null"
        ips:
          description: IP addresses
          items:
            type: string
          type:
            - array
            - "null"
      type: object
    NamesBody:
      additionalProperties: false
      properties:
        dns:
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        ips:
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
      type: object
    Node:
      additionalProperties: false
      properties:
        agent:
          $ref: "#/components/schemas/AgentView"
        claim:
          $ref: "#/components/schemas/Move"
          description: the open claim, if there is one
        cluster:
          type: string
        conditions:
          items:
            $ref: "#/components/schemas/Condition"
          type:
            - array
            - "null"
        createTime:
          format: date-time
          type: string
        etag:
          type: string
        frozen:
          $ref: "#/components/schemas/Freeze"
        generation:
          format: int64
          minimum: 0
          type: integer
        incarnation:
          description: counts up each time the node is replaced; 0 before the first join
          format: int64
          minimum: 0
          type: integer
        instance:
          $ref: "#/components/schemas/Instance"
        labels:
          additionalProperties:
            type: string
          type: object
        links:
          $ref: "#/components/schemas/NodeLinks"
          description: internode connections that live on certificates of before the last reload
        name:
          type: string
        names:
          $ref: "#/components/schemas/Names"
          description: what its certificates carry
        obstacle:
          $ref: "#/components/schemas/Obstacle"
          description: the first thing that an operator must do before its certificates can change
        revision:
          format: int64
          minimum: 0
          type: integer
        rollout:
          $ref: "#/components/schemas/Part"
        rotation:
          $ref: "#/components/schemas/RotationPart"
        state:
          description: state of the agent's identity
          enum:
            - pending
            - active
            - suspended
            - revoked
          type: string
        stateReason:
          type: string
        stores:
          items:
            $ref: "#/components/schemas/Store"
          type:
            - array
            - "null"
        uid:
          type: string
        updateTime:
          format: date-time
          type: string
        why:
          type: string
      required:
        - etag
        - name
        - uid
        - cluster
        - incarnation
        - state
        - names
        - generation
        - agent
        - instance
        - why
        - createTime
        - updateTime
        - revision
      type: object
    NodeLinks:
      additionalProperties: false
      properties:
        cycled:
          description: generation of the newest wish that came to its end
          format: int64
          minimum: 0
          type: integer
        detail:
          type: string
        old:
          description: how many there are, in both directions
          format: int32
          minimum: 0
          type: integer
        peers:
          description: addresses at the other end
          items:
            type: string
          type:
            - array
            - "null"
        recordTime:
          description: end of the newest reload at which they were noted, by the node's clock
          format: date-time
          type: string
        result:
          description: "how it ended; done: none was left"
          type: string
        sinceTime:
          description: end of the reload that the oldest has outlived, by the node's clock
          format: date-time
          type: string
        uncuttable:
          description: why the host cannot end a connection
          type: string
        unseen:
          description: why they are not known
          type: string
        waits:
          description: what a wish under way waits for
          type: string
        waitsFor:
          type: string
        wish:
          $ref: "#/components/schemas/LinkWish"
          description: the newest wish to cycle them
      required:
        - old
      type: object
    NodeReport:
      additionalProperties: false
      properties:
        expires:
          description: the nearest first
          items:
            $ref: "#/components/schemas/Expiry"
          type:
            - array
            - "null"
        findings:
          items:
            $ref: "#/components/schemas/Concern"
          type:
            - array
            - "null"
        hotReload:
          enum:
            - "yes"
            - limited
            - "no"
            - unknown
          type: string
        missingNames:
          $ref: "#/components/schemas/HostNames"
          description: names that the node has or needs today and that its next certificate would lack
        mode:
          type: string
        node:
          type: string
        ready:
          description: no blocker
          type: boolean
        unseen:
          items:
            $ref: "#/components/schemas/Unseen"
          type:
            - array
            - "null"
        version:
          description: of Cassandra
          type: string
      required:
        - node
        - ready
        - hotReload
        - findings
      type: object
    NodeView:
      additionalProperties: false
      properties:
        datacenter:
          type: string
        detail:
          type: string
        node:
          type: string
        phase:
          enum:
            - pending
            - told
            - moving
            - unproved
            - proved
            - failed
            - gone
          type: string
        rack:
          type: string
        since:
          format: date-time
          type: string
      required:
        - node
        - phase
        - since
      type: object
    Obstacle:
      additionalProperties: false
      properties:
        code:
          description: stable word, such as not-onboarded, not-taken-over, store-blocked, gave-up, mode, held or frozen
          type: string
        message:
          type: string
        remedy:
          description: what the operator must do
          type: string
        store:
          description: "store that it concerns; empty: the whole node"
          type: string
      required:
        - code
        - message
        - remedy
      type: object
    OperationListBody:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/TokenOperation"
          type:
            - array
            - "null"
      required:
        - items
      type: object
    PageAnchor:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Anchor"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageAuditEntry:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/AuditEntry"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageAuthority:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Authority"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageBackup:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Backup"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageCertificate:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Certificate"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageCertificateKey:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/CertificateKey"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageCluster:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Cluster"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageController:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Controller"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageControllerToken:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/ControllerToken"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageCrossCertificate:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/CrossCertificate"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageDataKey:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/DataKey"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageDrill:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Drill"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageDrillRun:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/DrillRun"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageFoundCertificate:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/FoundCertificate"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageIssuer:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Issuer"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageJoinRequest:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/JoinRequest"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageJoinToken:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/JoinToken"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageKEK:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/KEK"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageMove:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Move"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageNamed:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Named"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageNode:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Node"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageProof:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Proof"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageRegion:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Region"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageRollout:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Rollout"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageRotation:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Rotation"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageRuleVersion:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/RuleVersion"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageSystemRotation:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/SystemRotation"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageToken:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Token"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageTrustDomain:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/TrustDomain"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    PageVault:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/Vault"
          type:
            - array
            - "null"
        nextPageToken:
          description: empty on the last page
          type: string
        revision:
          description: begin a watch after it to miss nothing
          format: int64
          minimum: 0
          type: integer
      required:
        - items
        - revision
      type: object
    Part:
      additionalProperties: false
      properties:
        awaits:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        phase:
          type: string
        rollout:
          type: string
        state:
          type: string
        wave:
          type: string
      required:
        - rollout
        - state
        - wave
        - phase
      type: object
    PauseRolloutRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - reason
      type: object
    Plan:
      additionalProperties: false
      properties:
        authority:
          type: string
        bakeSeconds:
          format: double
          type: number
        blackouts:
          items:
            type: string
          type:
            - array
            - "null"
        canary:
          format: int64
          type: integer
        cluster:
          type: string
        endTime:
          format: date-time
          type: string
        failureBudget:
          format: int64
          type: integer
        gradual:
          type: boolean
        kind:
          enum:
            - renew
            - trust
            - leaf
            - shrink
            - back
          type: string
        left:
          items:
            $ref: "#/components/schemas/Left"
          type:
            - array
            - "null"
        maxUnavailable:
          format: int64
          type: integer
        nodes:
          items:
            type: string
          type:
            - array
            - "null"
        now:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        owner:
          type: string
        planHash:
          type: string
        risks:
          description: what the new certificates would break; the rollout fails on a node with a blocker
          items:
            $ref: "#/components/schemas/Risk"
          type:
            - array
            - "null"
        seconds:
          format: double
          type: number
        setAside:
          items:
            type: string
          type:
            - array
            - "null"
        startTime:
          format: date-time
          type: string
        undo:
          type: boolean
        waves:
          items:
            $ref: "#/components/schemas/Wave"
          type:
            - array
            - "null"
        width:
          format: int64
          type: integer
        windows:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - bakeSeconds
        - waves
        - seconds
        - endTime
        - planHash
        - cluster
        - kind
        - width
        - maxUnavailable
        - canary
        - failureBudget
      type: object
    PlanClient:
      additionalProperties: false
      properties:
        detail:
          type: string
        name:
          description: as --except takes it
          type: string
        named:
          description: a person accepted that it may break
          type: boolean
        seen:
          description: "nobody registered it: it was seen, or cannot be seen"
          type: boolean
      required:
        - name
        - detail
      type: object
    PlanMember:
      additionalProperties: false
      properties:
        hostId:
          type: string
        incarnation:
          format: int64
          minimum: 0
          type: integer
        name:
          type: string
        node:
          type: string
        state:
          type: string
        unprovable:
          items:
            type: string
          type:
            - array
            - "null"
        up:
          type: boolean
      required:
        - name
        - hostId
        - up
        - state
      type: object
    Port:
      additionalProperties: false
      properties:
        address:
          type: string
        kind:
          enum:
            - internode
            - cql
          type: string
        port:
          format: int32
          minimum: 0
          type: integer
      required:
        - kind
        - address
        - port
      type: object
    ProbeAnswer:
      additionalProperties: false
      properties:
        consistency:
          type: string
        error:
          type: string
        ok:
          type: boolean
      required:
        - consistency
        - ok
      type: object
    Problem:
      additionalProperties: false
      properties:
        code:
          description: class of the fault; the exit code of csm follows from it
          type: string
        detail:
          description: what happened
          type: string
        errors:
          description: the first ten wrong parameters or fields; detail counts the others
          items:
            $ref: "#/components/schemas/ErrorDetail"
          type:
            - array
            - "null"
        instance:
          description: path of the request
          type: string
        reason:
          description: stable word for machines, kebab-case
          type: string
        remedy:
          description: what to do next
          type: string
        requestId:
          type: string
        status:
          format: int64
          type: integer
        title:
          type: string
        type:
          description: "urn:csm:problem: and the reason"
          type: string
      required:
        - type
        - title
        - status
        - detail
        - code
        - reason
      type: object
    Proof:
      additionalProperties: false
      properties:
        anchorSha256:
          description: anchor that the served chain led to
          type: string
        askTime:
          format: date-time
          type: string
        authority:
          description: "authority whose certificate was offered; empty: the prober's own"
          type: string
        certificateAsked:
          description: the port asked for a client certificate
          type: boolean
        deadline:
          format: date-time
          type: string
        detail:
          type: string
        expectedSha256:
          type: string
        millis:
          format: int64
          type: integer
        port:
          $ref: "#/components/schemas/Port"
        prober:
          description: node whose agent probed; the node itself for its own proofs
          type: string
        servedSha256:
          type: string
        task:
          type: string
        time:
          format: date-time
          type: string
        verdict:
          description: accepted, refused, unknown, wrong-leaf, down; pending while not answered
          type: string
      required:
        - task
        - prober
        - port
        - verdict
      type: object
    RangeProbe:
      additionalProperties: false
      properties:
        answers:
          items:
            $ref: "#/components/schemas/ProbeAnswer"
          type:
            - array
            - "null"
        table:
          type: string
        token:
          format: int64
          type: integer
      required:
        - table
        - token
        - answers
      type: object
    Readiness:
      additionalProperties: false
      properties:
        blockers:
          format: int64
          type: integer
        errors:
          format: int64
          type: integer
        firstExpiry:
          description: when the first leaf in use expires
          format: date-time
          type: string
        name:
          type: string
        nodes:
          items:
            $ref: "#/components/schemas/NodeReport"
          type:
            - array
            - "null"
        ready:
          description: nodes without a blocker
          format: int64
          type: integer
        time:
          format: date-time
          type: string
        total:
          description: nodes
          format: int64
          type: integer
        warnings:
          format: int64
          type: integer
      required:
        - name
        - time
        - total
        - ready
        - blockers
        - errors
        - warnings
        - nodes
      type: object
    Reason:
      additionalProperties: false
      properties:
        code:
          type: string
        message:
          type: string
        node:
          type: string
        obstacle:
          description: "set when only an operator can end it: the code of the node's obstacle"
          type: string
        remedy:
          type: string
        since:
          format: date-time
          type: string
        until:
          format: date-time
          type: string
      required:
        - code
        - message
      type: object
    ReasonBody:
      additionalProperties: false
      properties:
        reason:
          description: for the audit entry
          maxLength: 1024
          type: string
      type: object
    Region:
      additionalProperties: false
      properties:
        agents:
          description: agents that are connected to its controllers
          format: int64
          type: integer
        answering:
          description: controllers that answer
          format: int64
          type: integer
        conditions:
          description: what it has lost, while others have it
          items:
            $ref: "#/components/schemas/Condition"
          type:
            - array
            - "null"
        controllers:
          format: int64
          type: integer
        leader:
          description: the leader, if it is one of its controllers
          type: string
        leaderRttMs:
          description: shortest round trip of its controllers to the leader; negative when unknown
          format: double
          type: number
        name:
          type: string
        state:
          description: "issuing: it signs certificates; writing: it takes writes, and reaches no key of an issuing CA; read-only: it reaches no leader; unreachable: none of its controllers answers the one that answers here"
          enum:
            - issuing
            - writing
            - read-only
            - unreachable
          type: string
        stateTime:
          description: since when
          format: date-time
          type: string
        voters:
          format: int64
          type: integer
      required:
        - name
        - state
        - stateTime
        - controllers
        - answering
        - voters
        - agents
        - leaderRttMs
        - conditions
      type: object
    RegionReport:
      additionalProperties: false
      properties:
        acknowledged:
          format: int64
          type: integer
        away:
          description: it was not to write while the fault lasted
          type: boolean
        controller:
          description: through which it wrote
          type: string
        recoveryMs:
          description: "longest time without an acknowledged write; for a region that was away: from the end of the fault"
          format: int64
          type: integer
        region:
          type: string
        sent:
          format: int64
          type: integer
      required:
        - region
        - controller
        - sent
        - acknowledged
        - recoveryMs
      type: object
    RejoinBody:
      additionalProperties: false
      properties:
        ttl:
          description: how long the token lives; default 1h
          examples:
            - 1h
          type: string
      type: object
    Relaxation:
      additionalProperties: false
      properties:
        code:
          description: as --keep takes it
          type: string
        givesUp:
          type: string
        risk:
          type: string
        who:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - code
        - givesUp
        - risk
      type: object
    Release:
      additionalProperties: false
      properties:
        actor:
          type: string
        reason:
          type: string
        time:
          format: date-time
          type: string
      required:
        - actor
        - reason
        - time
      type: object
    Reload:
      additionalProperties: false
      properties:
        untilTime:
          description: until when at most
          format: date-time
          type: string
        waits:
          description: store of a move whose files are written and wait for Cassandra's own look at them
          type: string
        way:
          description: "auto, nodetool, jmx, command, or poll: Cassandra is left to look at its files by itself"
          type: string
        withinSeconds:
          description: how long after a write the files may take to be in force, where no command loads them
          format: double
          type: number
      type: object
    RemoveControllerRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - reason
      type: object
    RenewBody:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          type: string
        store:
          description: all stores of the node when empty
          maxLength: 63
          type: string
      type: object
    RenewIdentityRequest:
      additionalProperties: false
      properties:
        csr:
          description: "PKCS#10 request of the present key: PEM, or base64 of its DER"
          maxLength: 16384
          minLength: 1
          type: string
      required:
        - csr
      type: object
    RenewIssuer:
      additionalProperties: false
      properties:
        parent:
          description: vault:MOUNT or vault:MOUNT/issuer/NAME signs it; default the one that signed it last
          maxLength: 256
          type: string
        reason:
          description: for the audit entry
          maxLength: 1024
          type: string
      type: object
    Renewal:
      additionalProperties: false
      properties:
        generation:
          description: the renewal is done when each store has it installed and proven
          format: int64
          minimum: 0
          type: integer
        node:
          $ref: "#/components/schemas/Node"
      required:
        - node
        - generation
      type: object
    RenewedIdentity:
      additionalProperties: false
      properties:
        caCertificates:
          description: the roots of the system CA that are trusted now, PEM
          type: string
        certificate:
          description: the client certificate and what is between it and the system CA, PEM
          type: string
        certificateNotAfter:
          format: date-time
          type: string
      required:
        - certificate
        - caCertificates
        - certificateNotAfter
      type: object
    ReplaceBody:
      additionalProperties: false
      properties:
        dns:
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        ips:
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        reason:
          maxLength: 1024
          minLength: 1
          type: string
        ttl:
          description: how long the token for the new host lives; default 1h
          examples:
            - 1h
          type: string
      required:
        - reason
      type: object
    ReplaceCustodiansRequest:
      additionalProperties: false
      properties:
        need:
          format: int64
          maximum: 32
          minimum: 2
          type: integer
        of:
          format: int64
          maximum: 32
          minimum: 2
          type: integer
        public:
          contentEncoding: base64
          description: public half of the key that the shares give
          maxLength: 2048
          type: string
        reason:
          maxLength: 1024
          type: string
        set:
          description: of their shares
          pattern: ^[0-9a-f]{32}$
          type: string
      required:
        - set
        - need
        - of
        - public
      type: object
    ReplaceRecoveryKeyRequest:
      additionalProperties: false
      properties:
        public:
          contentEncoding: base64
          description: public half of the new recovery share
          maxLength: 2048
          type: string
        reason:
          maxLength: 1024
          type: string
      required:
        - public
      type: object
    RequestIssuerRequest:
      additionalProperties: false
      properties:
        algorithm:
          description: default P-384
          maxLength: 16
          type: string
        keyProtection:
          description: "hsm, vault: the key never leaves an HSM, or Vault, and the authority accepts no other key; default any. An authority that exists keeps its own."
          enum:
            - hsm
            - vault
            - any
          type: string
        region:
          maxLength: 63
          type: string
        signatures:
          description: "hybrid: the request names a post-quantum key in the extension 2.5.29.72, which the external CA must copy; default that of the root, or classical"
          enum:
            - hybrid
            - classical
          type: string
      required:
        - region
      type: object
    ResumeBody:
      additionalProperties: false
      properties:
        keep:
          description: "when two machines came with one identity: the one that stays, by the beginning of its hash"
          maxLength: 64
          pattern: ^[0-9a-fA-F]*$
          type: string
        reason:
          description: for the audit entry
          maxLength: 1024
          type: string
      type: object
    ResumeRolloutRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - reason
      type: object
    RetirePlan:
      additionalProperties: false
      properties:
        clients:
          items:
            $ref: "#/components/schemas/PlanClient"
          type:
            - array
            - "null"
        hash:
          type: string
        members:
          items:
            $ref: "#/components/schemas/PlanMember"
          type:
            - array
            - "null"
        reasons:
          description: what is in the way now
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        rotation:
          type: string
        withdrawSha256:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - rotation
        - members
        - hash
      type: object
    Revocation:
      additionalProperties: false
      properties:
        already:
          description: "it was revoked before: the time stays, and the graver reason counts"
          type: boolean
        certificate:
          $ref: "#/components/schemas/Certificate"
        notice:
          description: what a revocation does not do
          type: string
      required:
        - certificate
        - notice
      type: object
    RevokeBody:
      additionalProperties: false
      properties:
        reason:
          description: "a reason of RFC 5280, 5.3.1: unspecified, keyCompromise, affiliationChanged, superseded, cessationOfOperation, privilegeWithdrawn"
          type: string
      type: object
    RevokeManyBody:
      additionalProperties: false
      properties:
        issuer:
          description: "every certificate that this issuer signed and that has not expired, but those of CAs: full name"
          maxLength: 512
          type: string
        keySha256:
          description: "every certificate of this public key: the SHA-256 of its SubjectPublicKeyInfo in hex"
          maxLength: 64
          type: string
        reason:
          description: as in revokeCertificate
          maxLength: 64
          type: string
      type: object
    RevokedMany:
      additionalProperties: false
      properties:
        matching:
          description: "with validateOnly: how many certificates would be revoked or get a graver reason"
          format: int64
          type: integer
        more:
          description: "send the same request again: more certificates are left"
          type: boolean
        notice:
          description: what a revocation does not do
          type: string
        regraded:
          description: revoked before for a milder reason, which was replaced
          format: int64
          type: integer
        revoked:
          format: int64
          type: integer
        selection:
          description: "with validateOnly: changes when another certificate is chosen"
          type: string
      required:
        - revoked
        - regraded
        - more
        - notice
      type: object
    RewrapVaultsRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          type: string
      type: object
    Rewrapped:
      additionalProperties: false
      properties:
        name:
          description: a signing key, or the key-encryption key of a controller
          type: string
        previousVersion:
          format: int64
          type: integer
        problem:
          type: string
        remedy:
          type: string
        transitKey:
          type: string
        version:
          description: of the transit key that encrypts it now
          format: int64
          type: integer
      required:
        - name
      type: object
    RingHealth:
      additionalProperties: false
      properties:
        askTime:
          format: date-time
          type: string
        cluster:
          type: string
        held:
          items:
            $ref: "#/components/schemas/Held"
          type:
            - array
            - "null"
        look:
          format: int64
          minimum: 0
          type: integer
        members:
          items:
            $ref: "#/components/schemas/MemberHealth"
          type:
            - array
            - "null"
        name:
          type: string
        singleReplica:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - name
        - held
        - cluster
        - look
        - members
      type: object
    Risk:
      additionalProperties: false
      properties:
        code:
          description: stable word
          type: string
        evidence:
          description: what shows it
          type: string
        message:
          type: string
        nodes:
          description: full names
          items:
            type: string
          type:
            - array
            - "null"
        remedy:
          type: string
        severity:
          enum:
            - blocker
            - error
            - warning
            - info
          type: string
        store:
          description: "store it concerns; empty: the whole node"
          type: string
      required:
        - severity
        - code
        - message
      type: object
    RollbackRolloutRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - reason
      type: object
    Rollout:
      additionalProperties: false
      properties:
        awaits:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        awaitsSince:
          format: date-time
          type: string
        back:
          type: boolean
        bakeSeconds:
          format: double
          type: number
        createTime:
          format: date-time
          type: string
        creator:
          type: string
        endTime:
          format: date-time
          type: string
        etag:
          type: string
        expectedEndTime:
          format: date-time
          type: string
        failures:
          format: int64
          type: integer
        labels:
          additionalProperties:
            type: string
          type: object
        name:
          type: string
        next:
          type: string
        note:
          type: string
        planHash:
          type: string
        reason:
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        spec:
          $ref: "#/components/schemas/Spec"
        state:
          enum:
            - running
            - paused
            - halted
            - aborting
            - aborted
            - rolling-back
            - rolled-back
            - done
          type: string
        stateTime:
          format: date-time
          type: string
        waves:
          items:
            $ref: "#/components/schemas/WaveView"
          type:
            - array
            - "null"
      required:
        - etag
        - name
        - spec
        - bakeSeconds
        - state
        - planHash
        - reason
        - creator
        - failures
        - waves
        - createTime
        - stateTime
        - revision
      type: object
    RolloutBody:
      additionalProperties: false
      properties:
        bake:
          description: rest between waves; default 1m
          examples:
            - 10m
          type: string
        blackouts:
          description: "no node begins then: two RFC 3339 times with a slash between"
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        canary:
          description: nodes of the first wave; default 1
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        failureBudget:
          description: failed nodes that do not halt it; default 0
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        kind:
          description: default renew; the others are steps of a rotation
          enum:
            - renew
            - trust
            - leaf
            - shrink
            - back
          type: string
        maxUnavailable:
          description: members that may be down or unproved while further nodes begin; default 0
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        nodes:
          description: short names; each node that can when empty
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        startTime:
          description: no node begins before
          format: date-time
          type: string
        width:
          description: nodes of a wave that may be on the move at once; default 1
          format: int64
          maximum: 64
          minimum: 0
          type: integer
        windows:
          description: nodes begin only then, UTC
          examples:
            - - Mon-Fri 01:00-05:00
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
      type: object
    RolloutStart:
      additionalProperties: false
      properties:
        bake:
          description: rest between waves; default 1m
          examples:
            - 10m
          type: string
        blackouts:
          description: "no node begins then: two RFC 3339 times with a slash between"
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        canary:
          description: nodes of the first wave; default 1
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        failureBudget:
          description: failed nodes that do not halt it; default 0
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        kind:
          description: default renew; the others are steps of a rotation
          enum:
            - renew
            - trust
            - leaf
            - shrink
            - back
          type: string
        maxUnavailable:
          description: members that may be down or unproved while further nodes begin; default 0
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        nodes:
          description: short names; each node that can when empty
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        planHash:
          description: of rollouts:plan for the same body
          maxLength: 64
          minLength: 64
          type: string
        reason:
          maxLength: 1024
          minLength: 1
          type: string
        startTime:
          description: no node begins before
          format: date-time
          type: string
        width:
          description: nodes of a wave that may be on the move at once; default 1
          format: int64
          maximum: 64
          minimum: 0
          type: integer
        windows:
          description: nodes begin only then, UTC
          examples:
            - - Mon-Fri 01:00-05:00
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
      required:
        - planHash
        - reason
      type: object
    RotateDataKeysRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          type: string
        tenant:
          description: "default: the system and all tenants"
          maxLength: 63
          type: string
      type: object
    RotateKeksRequest:
      additionalProperties: false
      properties:
        controllers:
          description: "default: all"
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        reason:
          maxLength: 1024
          type: string
      type: object
    Rotated:
      additionalProperties: false
      properties:
        resealed:
          description: signing keys that are encrypted by the new keys now
          format: int64
          type: integer
        rewrapped:
          description: signing keys that moved to a newer version of Vault's transit key
          format: int64
          type: integer
        vaultProblem:
          description: why a key that Vault encrypts was not encrypted again
          type: string
      required:
        - resealed
      type: object
    Rotation:
      additionalProperties: false
      properties:
        authorityAfter:
          type: string
        authorityBefore:
          type: string
        cluster:
          type: string
        createTime:
          format: date-time
          type: string
        creator:
          type: string
        emergency:
          type: boolean
        endTime:
          format: date-time
          type: string
        etag:
          type: string
        kind:
          enum:
            - root
            - rekey
            - takeover
            - algorithm
          type: string
        labels:
          additionalProperties:
            type: string
          type: object
        members:
          items:
            $ref: "#/components/schemas/MemberState"
          type:
            - array
            - "null"
        name:
          type: string
        next:
          type: string
        phase:
          enum:
            - distribute
            - reissue
            - reissued
            - retire
            - done
            - undo-reissue
            - undo-distribute
            - rolled-back
          type: string
        phaseTime:
          description: since when it is in this phase
          format: date-time
          type: string
        reason:
          type: string
        reasons:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        relaxed:
          description: what this emergency gives up, as the plan named it
          items:
            type: string
          type:
            - array
            - "null"
        revision:
          format: int64
          minimum: 0
          type: integer
        rollout:
          description: the waves of this phase
          type: string
        setAside:
          items:
            $ref: "#/components/schemas/Aside"
          type:
            - array
            - "null"
        state:
          enum:
            - running
            - waiting
            - paused
            - halted
            - done
            - rolled-back
          type: string
        timeline:
          items:
            $ref: "#/components/schemas/TimelineEntry"
          type:
            - array
            - "null"
        trustDomain:
          type: string
        wayBack:
          description: what is in the way of a rollback now
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
      required:
        - etag
        - name
        - cluster
        - trustDomain
        - kind
        - phase
        - state
        - authorityBefore
        - authorityAfter
        - reason
        - creator
        - createTime
        - phaseTime
        - revision
      type: object
    RotationAside:
      additionalProperties: false
      properties:
        incarnation:
          description: of that node, as the rotation shows it
          format: int64
          minimum: 0
          type: integer
        member:
          description: full name of its node, or the host id of a member that has none
          maxLength: 512
          minLength: 1
          type: string
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - member
        - reason
      type: object
    RotationBody:
      additionalProperties: false
      properties:
        authority:
          description: "authority that signs from then on; name or id. The present one: its newest issuer, or, where leaves are another CA's, the take-over"
          maxLength: 256
          minLength: 1
          type: string
        emergency:
          description: what the plan lists under relaxed is given up, and the old CA is withdrawn by itself
          type: boolean
        keep:
          description: "with emergency: what is not given up all the same"
          items:
            enum:
              - width
              - canary
              - seen
              - by-hand
            type: string
          maxItems: 16
          type:
            - array
            - "null"
      required:
        - authority
      type: object
    RotationControl:
      additionalProperties: false
      properties:
        except:
          description: "with resume: clients that are not waited for any more, as the reasons name them; on the way back of a take-over leaf-NODE lets a node keep our certificate"
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        reason:
          description: for the audit entry and for whoever asks why nothing moves
          maxLength: 1024
          minLength: 1
          type: string
        until:
          description: lifted by itself then
          format: date-time
          type: string
      required:
        - reason
      type: object
    RotationPart:
      additionalProperties: false
      properties:
        phase:
          type: string
        reasons:
          description: of this node, or of none in particular
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        rotation:
          type: string
        state:
          type: string
      required:
        - rotation
        - phase
        - state
      type: object
    RotationPlan:
      additionalProperties: false
      properties:
        addSha256:
          items:
            type: string
          type:
            - array
            - "null"
        authorityAfter:
          type: string
        authorityBefore:
          type: string
        blockers:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        clients:
          description: who would break at the retire if nothing changes
          items:
            $ref: "#/components/schemas/PlanClient"
          type:
            - array
            - "null"
        cluster:
          type: string
        emergency:
          type: boolean
        hash:
          type: string
        holds:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        kind:
          enum:
            - root
            - rekey
            - takeover
            - algorithm
          type: string
        members:
          items:
            $ref: "#/components/schemas/PlanMember"
          type:
            - array
            - "null"
        notes:
          items:
            type: string
          type:
            - array
            - "null"
        phases:
          description: what happens in each phase, in order
          items:
            type: string
          type:
            - array
            - "null"
        relaxed:
          description: what an emergency gives up, and what may break by it
          items:
            $ref: "#/components/schemas/Relaxation"
          type:
            - array
            - "null"
        risks:
          description: what the new certificates would break; the rotation fails on a node with a blocker
          items:
            $ref: "#/components/schemas/Risk"
          type:
            - array
            - "null"
        trustDomain:
          type: string
        withdrawSha256:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - cluster
        - trustDomain
        - kind
        - authorityBefore
        - authorityAfter
        - phases
        - members
        - hash
      type: object
    RotationRetire:
      additionalProperties: false
      properties:
        except:
          description: clients that may break, as the plan names them
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        planHash:
          description: of the rotation's :planRetire
          maxLength: 64
          minLength: 64
          type: string
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - planHash
        - reason
      type: object
    RotationStart:
      additionalProperties: false
      properties:
        authority:
          description: "authority that signs from then on; name or id. The present one: its newest issuer, or, where leaves are another CA's, the take-over"
          maxLength: 256
          minLength: 1
          type: string
        bake:
          description: rest between two waves; default 1m, in an emergency none
          examples:
            - 10m
          type: string
        emergency:
          description: what the plan lists under relaxed is given up, and the old CA is withdrawn by itself
          type: boolean
        except:
          description: clients that may break, as the plan names them
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        keep:
          description: "with emergency: what is not given up all the same"
          items:
            enum:
              - width
              - canary
              - seen
              - by-hand
            type: string
          maxItems: 16
          type:
            - array
            - "null"
        planHash:
          description: of rotations:plan for the same body
          maxLength: 64
          minLength: 64
          type: string
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - planHash
        - reason
        - authority
      type: object
    Rule:
      additionalProperties: false
      properties:
        anySource:
          description: the join may come from an address that is not one of the node's
          type: boolean
        dns:
          description: patterns of DNS names, label by label; * stands for any part of one label
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        firstNodes:
          description: so many nodes may join by this rule alone while fewer than two peers of the ring can be asked
          format: int64
          maximum: 2
          minimum: 0
          type: integer
        networks:
          description: networks of addresses, like 10.1.0.0/16
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
      type: object
    RuleVersion:
      additionalProperties: false
      properties:
        actor:
          description: who set it
          type: string
        createTime:
          format: date-time
          type: string
        etag:
          type: string
        name:
          description: of the template or policy
          type: string
        reason:
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        text:
          description: YAML, as in docs/templates.md
          type: string
        uid:
          type: string
        version:
          description: the newest applies; 0 for built-in templates
          format: int32
          minimum: 0
          type: integer
        warning:
          description: why this version, which applies, could not be set today
          type: string
      required:
        - name
        - uid
        - etag
        - revision
        - createTime
        - version
        - text
      type: object
    Scenario:
      additionalProperties: false
      properties:
        controller:
          type: string
        delayMs:
          description: "slow-link: how late each message comes"
          format: int64
          type: integer
        drill:
          type: string
        faultMs:
          description: "how long it fails; restore: how long it may take"
          format: int64
          type: integer
        handOver:
          description: the leader hands over, and nothing fails
          type: boolean
        region:
          type: string
        token:
          description: HSM token of the controller
          type: string
      required:
        - drill
        - faultMs
      type: object
    Schedule:
      additionalProperties: false
      properties:
        actor:
          type: string
        every:
          description: time between two runs
          type: string
        reason:
          type: string
        scenario:
          $ref: "#/components/schemas/Scenario"
        since:
          format: date-time
          type: string
      required:
        - scenario
        - every
        - actor
        - reason
        - since
      type: object
    ScheduleDrillRequest:
      additionalProperties: false
      properties:
        controller:
          description: "that fails; default: the leader"
          maxLength: 63
          type: string
        delay:
          description: "slow-link: how late each message comes, up to 500ms"
          maxLength: 16
          type: string
        every:
          description: time between two runs, 1h to 366d; without it the drill runs no more
          maxLength: 16
          type: string
        for:
          description: how long it fails, 1s to 1m
          maxLength: 16
          type: string
        handOver:
          description: "leader-lost: the leader only hands over"
          type: boolean
        reason:
          maxLength: 1024
          minLength: 1
          type: string
        region:
          description: that fails
          maxLength: 128
          type: string
        token:
          description: HSM token that is lost, CONTROLLER.TOKEN
          maxLength: 127
          type: string
      required:
        - reason
      type: object
    SetBody:
      additionalProperties: false
      properties:
        after:
          description: "the newest version that the author knows; refused when there is another. 0: there is none"
          format: int32
          minimum: 0
          type: integer
        force:
          description: set it although nodes could not renew, or it names what does not exist
          type: boolean
        text:
          description: YAML, as in docs/templates.md
          maxLength: 32768
          type: string
      required:
        - text
      type: object
    ShredTenantRequest:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - reason
      type: object
    SignCARequest:
      additionalProperties: false
      properties:
        csr:
          description: PKCS#10 request in PEM or base64
          maxLength: 32768
          type: string
        excluded:
          description: names that certificates below may not have
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        issuer:
          description: issuer of the authority that signs; default its root
          maxLength: 63
          type: string
        pathLength:
          description: levels of CAs that may stand below the new one; default as many as the chain above permits
          format: int64
          maximum: 8
          minimum: 0
          type: integer
        permitted:
          description: "names that certificates below may have: DNS:corp.example, IP:10.0.0.0/8, URI:.corp.example; default all"
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        policies:
          description: OIDs of certificate policies
          items:
            type: string
          maxItems: 16
          type:
            - array
            - "null"
        usages:
          description: extended key usages of certificates below; default all
          examples:
            - - serverAuth
              - clientAuth
          items:
            type: string
          maxItems: 8
          type:
            - array
            - "null"
        validity:
          description: time span; default 3 years, and never longer than that of a CA above
          examples:
            - 8760h
          type: string
      required:
        - csr
      type: object
    Spec:
      additionalProperties: false
      properties:
        authority:
          type: string
        blackouts:
          items:
            type: string
          type:
            - array
            - "null"
        canary:
          format: int64
          type: integer
        cluster:
          type: string
        failureBudget:
          format: int64
          type: integer
        gradual:
          type: boolean
        kind:
          enum:
            - renew
            - trust
            - leaf
            - shrink
            - back
          type: string
        maxUnavailable:
          format: int64
          type: integer
        nodes:
          items:
            type: string
          type:
            - array
            - "null"
        owner:
          type: string
        setAside:
          items:
            type: string
          type:
            - array
            - "null"
        startTime:
          format: date-time
          type: string
        undo:
          type: boolean
        width:
          format: int64
          type: integer
        windows:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - cluster
        - kind
        - width
        - maxUnavailable
        - canary
        - failureBudget
      type: object
    StartDrillRunRequest:
      additionalProperties: false
      properties:
        controller:
          description: "that fails; default: the leader"
          maxLength: 63
          type: string
        delay:
          description: "slow-link: how late each message comes, up to 500ms"
          maxLength: 16
          type: string
        for:
          description: how long it fails, 1s to 1m
          maxLength: 16
          type: string
        handOver:
          description: "leader-lost: the leader only hands over"
          type: boolean
        planHash:
          description: of runs:plan
          maxLength: 64
          minLength: 64
          type: string
        reason:
          maxLength: 1024
          minLength: 1
          type: string
        region:
          description: that fails
          maxLength: 128
          type: string
        token:
          description: HSM token that is lost, CONTROLLER.TOKEN
          maxLength: 127
          type: string
      required:
        - planHash
        - reason
      type: object
    Status:
      additionalProperties: false
      properties:
        ageMs:
          description: age of the state of the controller that answers; negative when unknown
          format: double
          type: number
        applied:
          format: int64
          minimum: 0
          type: integer
        caPin:
          description: "of the system CA: for agents, joining controllers and contexts of csm"
          type: string
        clusterId:
          type: string
        conditions:
          description: what is wrong with the system apart from its controllers
          items:
            $ref: "#/components/schemas/Condition"
          type:
            - array
            - "null"
        controller:
          description: that answers
          type: string
        controllers:
          items:
            $ref: "#/components/schemas/Controller"
          type:
            - array
            - "null"
        fips140:
          description: the controller that answers runs in FIPS 140-3 mode
          type: boolean
        fips140Module:
          description: version of the Go Cryptographic Module in that mode
          type: string
        freezes:
          items:
            $ref: "#/components/schemas/Freeze"
          type:
            - array
            - "null"
        grace:
          $ref: "#/components/schemas/Given"
          description: while it is in force, agents may renew an identity that expired however long ago
        leader:
          type: string
        name:
          type: string
        nodes:
          description: what is wrong with nodes, counted by cluster; at most a minute old
          items:
            $ref: "#/components/schemas/Trouble"
          type:
            - array
            - "null"
        problems:
          description: each with what to do
          items:
            type: string
          type:
            - array
            - "null"
        quorum:
          type: boolean
        regions:
          description: what the controllers of each region can do
          items:
            $ref: "#/components/schemas/Region"
          type:
            - array
            - "null"
        state:
          enum:
            - healthy
            - degraded
            - no-quorum
            - frozen
          type: string
        term:
          format: int64
          minimum: 0
          type: integer
        trustDomain:
          type: string
      required:
        - name
        - clusterId
        - trustDomain
        - controller
        - term
        - applied
        - ageMs
        - quorum
        - state
        - problems
        - conditions
        - nodes
        - regions
        - controllers
        - freezes
        - fips140
      type: object
    Store:
      additionalProperties: false
      properties:
        detail:
          type: string
        format:
          enum:
            - pkcs12
            - jks
            - pem
          type: string
        generation:
          format: int64
          minimum: 0
          type: integer
        installed:
          format: int64
          minimum: 0
          type: integer
        keystorePath:
          type: string
        keystoreSha256:
          type: string
        leafSha256:
          type: string
        name:
          type: string
        notAfter:
          format: date-time
          type: string
        ports:
          items:
            $ref: "#/components/schemas/Port"
          type:
            - array
            - "null"
        provenSha256:
          type: string
        reason:
          description: why the newest generation was made
          type: string
        renewAt:
          format: date-time
          type: string
        revoked:
          description: the certificate in place was revoked
          type: boolean
        state:
          description: absent, foreign, installed-unproven, proven, rolled-back, contested, moving, failed
          type: string
        truststorePath:
          type: string
        truststoreSha256:
          type: string
        unproved:
          type: boolean
        wantedSha256:
          type: string
      required:
        - name
        - state
        - generation
        - installed
      type: object
    StoreState:
      additionalProperties: false
      properties:
        behind:
          description: its files are older than what this phase asks for
          type: boolean
        leaf:
          enum:
            - before
            - after
            - neither
            - unknown
          type: string
        moving:
          type: boolean
        name:
          type: string
        trusts:
          description: ports where a neighbour's certificate of the new CA was accepted
          items:
            type: string
          type:
            - array
            - "null"
        unproved:
          description: ports where it was not yet
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - name
        - leaf
      type: object
    SystemAgents:
      additionalProperties: false
      properties:
        behind:
          items:
            $ref: "#/components/schemas/Identity"
          type:
            - array
            - "null"
        connected:
          format: int64
          type: integer
        moved:
          description: were seen with an identity of the root that stays
          format: int64
          type: integer
        named:
          description: are not waited for
          format: int64
          type: integer
        total:
          format: int64
          type: integer
        trusting:
          description: hold the root that stays in their verifier
          format: int64
          type: integer
      required:
        - total
        - connected
        - trusting
        - moved
        - named
      type: object
    SystemPlan:
      additionalProperties: false
      properties:
        administrators:
          items:
            type: string
          type:
            - array
            - "null"
        agents:
          format: int64
          type: integer
        authorityAfter:
          type: string
        authorityBefore:
          type: string
        away:
          items:
            type: string
          type:
            - array
            - "null"
        awayTotal:
          format: int64
          type: integer
        blockers:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        caPin:
          type: string
        controllers:
          items:
            type: string
          type:
            - array
            - "null"
        hash:
          description: what start takes; another one when controllers or administrators are others
          type: string
        kind:
          enum:
            - system
          type: string
        notes:
          items:
            type: string
          type:
            - array
            - "null"
        phases:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - kind
        - authorityBefore
        - authorityAfter
        - caPin
        - phases
        - controllers
        - administrators
        - agents
        - away
        - awayTotal
        - notes
        - blockers
        - hash
      type: object
    SystemRetirePlan:
      additionalProperties: false
      properties:
        hash:
          type: string
        reasons:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        rotation:
          type: string
        withdrawSha256:
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - rotation
        - withdrawSha256
        - reasons
        - hash
      type: object
    SystemRotation:
      additionalProperties: false
      properties:
        administrators:
          items:
            $ref: "#/components/schemas/Identity"
          type:
            - array
            - "null"
        agents:
          $ref: "#/components/schemas/SystemAgents"
        authorityAfter:
          type: string
        authorityBefore:
          description: issuer that signed identities before
          type: string
        controllers:
          items:
            $ref: "#/components/schemas/Identity"
          type:
            - array
            - "null"
        createTime:
          format: date-time
          type: string
        creator:
          type: string
        endTime:
          format: date-time
          type: string
        etag:
          type: string
        kind:
          enum:
            - system
          type: string
        labels:
          additionalProperties:
            type: string
          type: object
        name:
          type: string
        next:
          type: string
        phase:
          enum:
            - distribute
            - reissue
            - reissued
            - retire
            - done
            - undo-reissue
            - undo-distribute
            - rolled-back
          type: string
        phaseTime:
          description: since when it is in this phase
          format: date-time
          type: string
        reason:
          type: string
        reasons:
          items:
            $ref: "#/components/schemas/Reason"
          type:
            - array
            - "null"
        revision:
          format: int64
          minimum: 0
          type: integer
        state:
          enum:
            - running
            - waiting
            - paused
            - done
            - rolled-back
          type: string
        timeline:
          items:
            $ref: "#/components/schemas/SystemTimelineEntry"
          type:
            - array
            - "null"
        turn:
          description: "who takes its identity now: a controller, or agents"
          type: string
      required:
        - etag
        - name
        - kind
        - phase
        - state
        - authorityBefore
        - authorityAfter
        - reason
        - creator
        - createTime
        - phaseTime
        - revision
        - agents
      type: object
    SystemRotationControl:
      additionalProperties: false
      properties:
        except:
          description: "with resume: nodes and administrators that are not waited for any more, by full name"
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        reason:
          description: for the audit entry and for whoever asks why nothing moves
          maxLength: 1024
          minLength: 1
          type: string
        until:
          description: lifted by itself then
          format: date-time
          type: string
      required:
        - reason
      type: object
    SystemRotationRetire:
      additionalProperties: false
      properties:
        except:
          description: nodes and administrators that are not waited for, by full name
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        planHash:
          description: of the rotation's :planRetire
          maxLength: 64
          minLength: 64
          type: string
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - planHash
        - reason
      type: object
    SystemRotationStart:
      additionalProperties: false
      properties:
        planHash:
          description: of rotations:plan
          maxLength: 64
          minLength: 64
          type: string
        reason:
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - planHash
        - reason
      type: object
    SystemTimelineEntry:
      additionalProperties: false
      properties:
        actor:
          type: string
        message:
          type: string
        phase:
          type: string
        time:
          format: date-time
          type: string
      required:
        - time
        - phase
        - message
      type: object
    TakeKeyBody:
      additionalProperties: false
      properties:
        recipient:
          description: "certificate or public key, PEM: the answer holds the private key encrypted for its holder, and only that holder can read it"
          maxLength: 65536
          type: string
      type: object
    TakenKey:
      additionalProperties: false
      properties:
        certificate:
          description: name of the certificate
          type: string
        encryptedKey:
          description: "with a recipient: the PEM text of the private key as CMS EnvelopedData, PEM. openssl cms -decrypt -inform PEM opens it"
          type: string
        privateKey:
          description: PKCS#8, PEM; empty with a recipient
          type: string
        repeatUntil:
          description: until then the same person may ask again, in case this answer is lost; :discardKey ends it
          format: date-time
          type: string
      required:
        - certificate
        - repeatUntil
      type: object
    Tenant:
      additionalProperties: false
      properties:
        clusters:
          format: int64
          type: integer
        etag:
          type: string
        frozen:
          $ref: "#/components/schemas/Freeze"
        name:
          type: string
        state:
          enum:
            - active
            - frozen
          type: string
      required:
        - etag
        - state
        - name
        - clusters
      type: object
    TestBody:
      additionalProperties: false
      properties:
        limit:
          description: newest valid certificates to look at; default 100
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
        text:
          description: YAML, as in docs/templates.md
          maxLength: 32768
          type: string
      required:
        - text
      type: object
    TestPolicyVersionRequest:
      additionalProperties: false
      properties:
        limit:
          description: newest valid certificates to look at; default 100
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
      type: object
    TestTemplateVersionRequest:
      additionalProperties: false
      properties:
        limit:
          description: newest valid certificates to look at; default 100
          format: int64
          maximum: 1000
          minimum: 0
          type: integer
      type: object
    TestTokenRequest:
      additionalProperties: false
      properties:
        for:
          description: time span, at most 30s; default one signature
          examples:
            - 5s
          maxLength: 16
          type: string
        workers:
          description: signatures at once; default 1
          format: int64
          maximum: 256
          minimum: 0
          type: integer
      type: object
    TestVaultRequest:
      additionalProperties: false
      properties:
        retryLogin:
          description: send a refused secret ID once more; Vault locks the role after five failures
          type: boolean
      type: object
    Tested:
      additionalProperties: false
      properties:
        allowed:
          format: int64
          type: integer
        items:
          items:
            $ref: "#/components/schemas/Decision"
          type:
            - array
            - "null"
        refused:
          format: int64
          type: integer
      required:
        - allowed
        - refused
        - items
      type: object
    TimelineEntry:
      additionalProperties: false
      properties:
        actor:
          type: string
        message:
          type: string
        phase:
          type: string
        time:
          format: date-time
          type: string
      required:
        - time
        - phase
        - message
      type: object
    Token:
      additionalProperties: false
      properties:
        controller:
          description: that uses it
          type: string
        failed:
          description: operations that failed; another token may have done them
          format: int64
          minimum: 0
          type: integer
        firmware:
          type: string
        label:
          type: string
        load:
          description: calls that run or wait now
          format: int64
          type: integer
        manufacturer:
          type: string
        mechanisms:
          description: those that matter to CSM
          items:
            type: string
          type:
            - array
            - "null"
        model:
          type: string
        name:
          type: string
        opened:
          description: how often the token was opened; more than once means that it had failed
          format: int64
          minimum: 0
          type: integer
        operations:
          description: since the start of the controller
          format: int64
          minimum: 0
          type: integer
        problem:
          type: string
        profile:
          type: string
        serial:
          type: string
        sessions:
          description: calls that it gets at once
          format: int64
          type: integer
        state:
          description: "locked: it refused its PIN; unreachable: the controller does not answer"
          enum:
            - opening
            - ready
            - failing
            - locked
            - unreachable
          type: string
        stateTime:
          description: since when
          format: date-time
          type: string
      required:
        - name
        - controller
        - state
        - sessions
        - load
        - operations
        - failed
        - opened
      type: object
    TokenKey:
      additionalProperties: false
      properties:
        algorithm:
          description: "AES-256: CSM encrypts with it what the token does not hold itself"
          type: string
        extractable:
          description: "true: it can leave the token; CSM makes no such key"
          type: boolean
        id:
          description: CKA_ID in hex
          type: string
        label:
          type: string
        sha256:
          description: of the public key; the same key in another token has the same
          type: string
      required:
        - id
        - label
        - extractable
      type: object
    TokenOperation:
      additionalProperties: false
      properties:
        actor:
          description: "the person or agent that asked; system: CSM by itself"
          type: string
        authority:
          description: name of the authority that the key belongs to
          type: string
        issuer:
          description: name of the CA that the key belongs to
          type: string
        key:
          description: SHA-256 of the public key
          type: string
        mechanism:
          description: "software: the token holds only the key by which this one is encrypted"
          type: string
        object:
          description: "what was signed: certificate, crl, ocsp-signer, request or test-text"
          type: string
        operation:
          description: "sign, generate, find, test, rewrap, or share N: a custodian handed in a share of the PIN"
          type: string
        problem:
          description: empty when it succeeded
          type: string
        serial:
          description: serial number of the certificate, in hex
          type: string
        time:
          format: date-time
          type: string
        tookMs:
          format: double
          type: number
      required:
        - time
        - operation
        - tookMs
      type: object
    TokenTest:
      additionalProperties: false
      properties:
        algorithm:
          type: string
        failed:
          format: int64
          minimum: 0
          type: integer
        p50Ms:
          format: double
          type: number
        p99Ms:
          format: double
          type: number
        rate:
          description: signatures a second
          format: double
          type: number
        signatures:
          format: int64
          minimum: 0
          type: integer
      required:
        - algorithm
        - signatures
        - failed
        - rate
        - p50Ms
        - p99Ms
      type: object
    Trouble:
      additionalProperties: false
      properties:
        cluster:
          type: string
        first:
          $ref: "#/components/schemas/Condition"
          description: the condition of the first node by name
        nodes:
          description: how many nodes have it
          format: int64
          type: integer
        severity:
          enum:
            - error
            - warning
            - info
          type: string
        type:
          description: type of the nodes' condition
          type: string
      required:
        - cluster
        - type
        - severity
        - nodes
        - first
      type: object
    TrustDomain:
      additionalProperties: false
      properties:
        anchors:
          items:
            $ref: "#/components/schemas/Anchor"
          type:
            - array
            - "null"
        bundleVersion:
          format: int64
          minimum: 0
          type: integer
        cluster:
          type: string
        etag:
          type: string
        name:
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
      required:
        - etag
        - name
        - cluster
        - bundleVersion
        - anchors
        - revision
      type: object
    UnsealControllerRequest:
      additionalProperties: false
      properties:
        share:
          description: one line; each custodian gives his own
          maxLength: 65536
          minLength: 1
          type: string
      required:
        - share
      type: object
    Unsealing:
      additionalProperties: false
      properties:
        controller:
          type: string
        have:
          description: shares that were given
          format: int64
          type: integer
        need:
          description: shares that open it
          format: int64
          type: integer
        open:
          type: boolean
      required:
        - controller
        - have
        - need
        - open
      type: object
    Unseen:
      additionalProperties: false
      properties:
        remedy:
          type: string
        what:
          type: string
        why:
          type: string
      required:
        - what
        - why
      type: object
    UpgradeCopy:
      additionalProperties: false
      properties:
        bytes:
          description: disk space that the copy takes on each controller, about
          format: int64
          type: integer
        rows:
          format: int64
          type: integer
        table:
          type: string
      required:
        - table
        - rows
        - bytes
      type: object
    UpgradeFinding:
      additionalProperties: false
      properties:
        message:
          type: string
        remedy:
          type: string
      required:
        - message
        - remedy
      type: object
    UpgradePlan:
      additionalProperties: false
      properties:
        copies:
          description: tables that are copied when the upgrade is finalized
          items:
            $ref: "#/components/schemas/UpgradeCopy"
          type:
            - array
            - "null"
        findings:
          description: what to mend first
          items:
            $ref: "#/components/schemas/UpgradeFinding"
          type:
            - array
            - "null"
        name:
          type: string
        opens:
          description: what works once the upgrade is finalized
          items:
            type: string
          type:
            - array
            - "null"
        sinceTime:
          format: date-time
          type: string
        state:
          description: "ready: none is under way; rolling: some controllers run the old release; waiting: for csm system finalize-upgrade; finalizing: the schema changes"
          enum:
            - ready
            - rolling
            - waiting
            - finalizing
          type: string
        steps:
          items:
            $ref: "#/components/schemas/UpgradeStep"
          type:
            - array
            - "null"
        version:
          description: the new release, as far as it is known
          type: string
      required:
        - name
        - state
        - opens
        - copies
        - findings
        - steps
      type: object
    UpgradeStep:
      additionalProperties: false
      properties:
        commands:
          items:
            type: string
          type:
            - array
            - "null"
        controller:
          description: "host of the commands; empty: where csm is"
          type: string
        state:
          enum:
            - done
            - now
            - later
          type: string
        title:
          type: string
        wait:
          description: what to wait for before the next step
          type: string
      required:
        - title
        - state
        - commands
      type: object
    Vault:
      additionalProperties: false
      properties:
        address:
          type: string
        loginMethod:
          type: string
        name:
          description: system/vaults/ and the name of the controller
          type: string
        problem:
          type: string
        remedy:
          type: string
        state:
          description: "failing: a key or the next login fails; refused: the controller gets no token; unknown: the controller does not answer"
          enum:
            - connecting
            - ready
            - failing
            - refused
            - sealed
            - unreachable
            - unknown
          type: string
        stateTime:
          description: since when
          format: date-time
          type: string
        tokenExpireTime:
          format: date-time
          type: string
      required:
        - name
        - state
      type: object
    VaultCheck:
      additionalProperties: false
      properties:
        check:
          enum:
            - login
            - seal
            - sign
            - decrypt
          type: string
        problem:
          description: empty if the check passed
          type: string
        remedy:
          type: string
        subject:
          description: the login method, the transit key, or the issuer
          type: string
      required:
        - check
        - subject
      type: object
    VaultRewrap:
      additionalProperties: false
      properties:
        complete:
          description: "true: no item has a problem, so versions below those of the items can be retired"
          type: boolean
        items:
          items:
            $ref: "#/components/schemas/Rewrapped"
          type:
            - array
            - "null"
      required:
        - complete
        - items
      type: object
    VaultTest:
      additionalProperties: false
      properties:
        checks:
          items:
            $ref: "#/components/schemas/VaultCheck"
          type:
            - array
            - "null"
        passed:
          type: boolean
      required:
        - passed
        - checks
      type: object
    Verification:
      additionalProperties: false
      properties:
        consistent:
          description: every controller answered with the same checksum
          type: boolean
        controllers:
          items:
            $ref: "#/components/schemas/Checksum"
          type:
            - array
            - "null"
        index:
          format: int64
          minimum: 0
          type: integer
      required:
        - consistent
        - index
        - controllers
      type: object
    Version:
      additionalProperties: false
      properties:
        api:
          description: version of this API
          type: string
        arch:
          type: string
        commit:
          type: string
        controller:
          type: string
        fips140:
          type: boolean
        fips140Module:
          type: string
        go:
          type: string
        os:
          type: string
        region:
          type: string
        trustDomain:
          type: string
        version:
          type: string
      required:
        - api
        - controller
        - region
        - trustDomain
        - version
        - go
        - os
        - arch
        - fips140
      type: object
    VersionsBody:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: "#/components/schemas/RuleVersion"
          type:
            - array
            - "null"
      required:
        - items
      type: object
    Wave:
      additionalProperties: false
      properties:
        nodes:
          items:
            $ref: "#/components/schemas/Member"
          type:
            - array
            - "null"
        title:
          type: string
        why:
          type: string
      required:
        - title
        - why
        - nodes
      type: object
    WaveView:
      additionalProperties: false
      properties:
        nodes:
          items:
            $ref: "#/components/schemas/NodeView"
          type:
            - array
            - "null"
        state:
          enum:
            - pending
            - open
            - done
          type: string
        title:
          type: string
        why:
          type: string
      required:
        - title
        - why
        - state
        - nodes
      type: object
    WhoAmI:
      additionalProperties: false
      properties:
        actor:
          description: SPIFFE ID, as audit entries name it
          type: string
        certificateNotAfter:
          format: date-time
          type: string
        kind:
          description: the same as role
          type: string
        name:
          description: system/admins/…
          type: string
        permissions:
          description: what may be done, on which names
          items:
            type: string
          type:
            - array
            - "null"
        role:
          enum:
            - admin
            - viewer
          type: string
      required:
        - name
        - actor
        - kind
        - role
        - certificateNotAfter
        - permissions
      type: object
    Why:
      additionalProperties: false
      properties:
        reason:
          description: for the audit entry and for whoever asks why nothing moves
          maxLength: 1024
          minLength: 1
          type: string
        until:
          description: lifted by itself then
          format: date-time
          type: string
      required:
        - reason
      type: object
    Wish:
      additionalProperties: false
      properties:
        controller:
          description: "that fails; default: the leader"
          maxLength: 63
          type: string
        delay:
          description: "slow-link: how late each message comes, up to 500ms"
          maxLength: 16
          type: string
        for:
          description: how long it fails, 1s to 1m
          maxLength: 16
          type: string
        handOver:
          description: "leader-lost: the leader only hands over"
          type: boolean
        region:
          description: that fails
          maxLength: 128
          type: string
        token:
          description: HSM token that is lost, CONTROLLER.TOKEN
          maxLength: 127
          type: string
      type: object
    Witness:
      additionalProperties: false
      properties:
        lacks:
          type: boolean
        look:
          format: int64
          minimum: 0
          type: integer
        node:
          type: string
        probe:
          $ref: "#/components/schemas/RangeProbe"
        seenTime:
          format: date-time
          type: string
        state:
          enum:
            - normal
            - joining
            - leaving
            - moving
            - unknown
          type: string
        unprobed:
          type: string
        up:
          type: boolean
      required:
        - node
        - up
        - look
      type: object
    Word:
      additionalProperties: false
      properties:
        reason:
          description: for the audit entry, and for the agent that is denied
          maxLength: 1024
          type: string
      type: object
    Work:
      additionalProperties: false
      properties:
        detail:
          type: string
        kind:
          type: string
      required:
        - kind
      type: object
  securitySchemes:
    administrator:
      description: client certificate made by `csm-controller admin add NAME`
      type: mutualTLS
info:
  description: "Resources are named after Google's AIP-122: the name of a resource is its path under /v1/. Errors are problem documents (RFC 9457) with a stable reason and a remedy. Reads answer from the controller asked (header CSM-Age says how old that is) or, with consistency=linearizable, as of now. A client certificate is needed but where it says otherwise; x-csm-permission is what its holder's role must allow."
  title: Cassandra Security Manager
  version: v1
openapi: 3.1.0
paths:
  /livez:
    get:
      operationId: livez
      parameters:
        - description: list each check
          explode: false
          in: query
          name: verbose
          schema:
            description: list each check
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      summary: Liveness of this controller
      tags:
        - health
  /readyz:
    get:
      description: 200 when it can, 503 when it cannot. With verbose both list every check; without it the 503 is a problem document that names the first one that failed.
      operationId: readyz
      parameters:
        - description: list each check
          explode: false
          in: query
          name: verbose
          schema:
            description: list each check
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      summary: "Readiness of this controller: leader, lag, keys, disk, clock"
      tags:
        - health
  /v1/events:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: watchEvents
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageNamed"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: "Watch all changes (watch=true); without watch: get the current revision"
      tags:
        - system
      x-csm-permission: event:watch
  /v1/system:
    get:
      operationId: getSystem
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Status"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the state of the system
      tags:
        - system
      x-csm-permission: system:get
  /v1/system/auditEntries:
    get:
      description: "Filter fields: actor, tenant, command, resource, refused=true, time< and time>."
      operationId: listAuditEntries
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageAuditEntry"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List audit entries, newest first
      tags:
        - system
      x-csm-permission: auditEntry:list
  /v1/system/authorities:
    get:
      operationId: listSystemAuthorities
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageAuthority"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the CA for identities of controllers, agents and administrators
      tags:
        - authorities
      x-csm-permission: authority:list
  /v1/system/authorities/system/rotations:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listSystemRotations
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageSystemRotation"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the rotations of the system CA, without identities and timelines
      tags:
        - rotations
      x-csm-permission: systemRotation:list
    post:
      operationId: startSystemRotation
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SystemRotationStart"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SystemRotation"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Start a planned rotation of the system CA; refused as stale when the plan is outdated
      tags:
        - rotations
      x-csm-permission: systemRotation:start
  /v1/system/authorities/system/rotations/{rotation}:
    get:
      operationId: getSystemRotation
      parameters:
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SystemRotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: "Get a rotation of the system CA: phase, open checks, controllers, number of agents, and timeline"
      tags:
        - rotations
      x-csm-permission: systemRotation:get
  /v1/system/authorities/system/rotations/{rotation}:pause:
    post:
      operationId: pauseSystemRotation
      parameters:
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SystemRotationControl"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SystemRotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Pause a rotation: no further identity is replaced"
      tags:
        - rotations
      x-csm-permission: systemRotation:pause
  /v1/system/authorities/system/rotations/{rotation}:planRetire:
    post:
      operationId: planRetireSystemRotation
      parameters:
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SystemRetirePlan"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Show what withdrawing the old root would do, and what blocks it; nothing is changed or stored
      tags:
        - rotations
      x-csm-permission: systemRotation:get
  /v1/system/authorities/system/rotations/{rotation}:resume:
    post:
      operationId: resumeSystemRotation
      parameters:
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SystemRotationControl"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SystemRotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Resume a paused rotation
      tags:
        - rotations
      x-csm-permission: systemRotation:resume
  /v1/system/authorities/system/rotations/{rotation}:retire:
    post:
      operationId: retireSystemRotation
      parameters:
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SystemRotationRetire"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SystemRotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Withdraw the old root; this cannot be undone
      tags:
        - rotations
      x-csm-permission: systemRotation:retire
  /v1/system/authorities/system/rotations/{rotation}:rollback:
    post:
      operationId: rollbackSystemRotation
      parameters:
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SystemRotationControl"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SystemRotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Roll a rotation back to the old root; possible until the retire
      tags:
        - rotations
      x-csm-permission: systemRotation:rollback
  /v1/system/authorities/system/rotations:plan:
    post:
      operationId: planSystemRotation
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SystemPlan"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Show what a rotation of the system CA would do; nothing is changed or stored
      tags:
        - rotations
      x-csm-permission: systemRotation:plan
  /v1/system/authorities/{authority}:
    get:
      operationId: getSystemAuthority
      parameters:
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Authority"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the system authority
      tags:
        - authorities
      x-csm-permission: authority:get
  /v1/system/backups:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listBackups
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageBackup"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List recorded backups, and other backups in the folder of the controller that answers
      tags:
        - backups
      x-csm-permission: backup:list
    post:
      operationId: createBackup
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CreateBackupRequest"
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Backup"
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Create a backup on the controller that answers, and verify it
      tags:
        - backups
      x-csm-permission: backup:create
  /v1/system/backups/{backup}:
    get:
      operationId: getBackup
      parameters:
        - in: path
          name: backup
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Backup"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a backup
      tags:
        - backups
      x-csm-permission: backup:get
  /v1/system/backups/{backup}:verify:
    post:
      operationId: verifyBackup
      parameters:
        - in: path
          name: backup
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Backup"
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Verify a backup on the controller that answers; verifyTime is set when it has finished
      tags:
        - backups
      x-csm-permission: backup:verify
  /v1/system/certificates:
    get:
      operationId: listSystemCertificates
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageCertificate"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List certificates of controllers, agents and administrators
      tags:
        - certificates
      x-csm-permission: certificate:list
  /v1/system/certificates/{certificate}:
    get:
      operationId: getSystemCertificate
      parameters:
        - in: path
          name: certificate
          required: true
          schema:
            pattern: ^[0-9a-f]{64}$
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Certificate"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a certificate of a controller, agent or administrator
      tags:
        - certificates
      x-csm-permission: certificate:get
  /v1/system/controllerJoinTokens:
    get:
      operationId: listControllerJoinTokens
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageControllerToken"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List join tokens of controllers
      tags:
        - controllers
      x-csm-permission: controllerJoinToken:list
    post:
      operationId: createControllerJoinToken
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CreateControllerJoinTokenRequest"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ControllerToken"
          description: Created
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Create a join token for a controller, which an administrator must then approve
      tags:
        - controllers
      x-csm-permission: controllerJoinToken:create
  /v1/system/controllerJoinTokens/{token}:revoke:
    post:
      operationId: revokeControllerJoinToken
      parameters:
        - in: path
          name: token
          required: true
          schema:
            maxLength: 63
            type: string
      responses:
        "204":
          description: No Content
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Revoke a controller's join token
      tags:
        - controllers
      x-csm-permission: controllerJoinToken:revoke
  /v1/system/controllers:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listControllers
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageController"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List controllers
      tags:
        - controllers
      x-csm-permission: controller:list
  /v1/system/controllers/{controller}:
    get:
      operationId: getController
      parameters:
        - in: path
          name: controller
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Controller"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a controller
      tags:
        - controllers
      x-csm-permission: controller:get
  /v1/system/controllers/{controller}:approve:
    post:
      operationId: approveController
      parameters:
        - in: path
          name: controller
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ApproveControllerRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Controller"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Approve a controller that asks to join, with the fingerprint from its console
      tags:
        - controllers
      x-csm-permission: controller:approve
  /v1/system/controllers/{controller}:remove:
    post:
      operationId: removeController
      parameters:
        - in: path
          name: controller
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RemoveControllerRequest"
        required: true
      responses:
        "204":
          description: No Content
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Remove a controller for good; it can only join again with a new id
      tags:
        - controllers
      x-csm-permission: controller:remove
  /v1/system/controllers/{controller}:unseal:
    post:
      description: Any controller passes the share on. With validateOnly it is only checked, also by a controller that is open. A client certificate is taken up to 180 days after its end.
      operationId: unsealController
      parameters:
        - in: path
          name: controller
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/UnsealControllerRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Unsealing"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Give the share of a custodian to a sealed controller. With the last one that it needs, it opens
      tags:
        - keys
      x-csm-permission: controller:unseal
  /v1/system/custodians:
    get:
      operationId: getCustodians
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Custodians"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the custodians who together open controllers
      tags:
        - keys
      x-csm-permission: custodians:get
  /v1/system/custodians:replace:
    post:
      operationId: replaceCustodians
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ReplaceCustodiansRequest"
        required: true
      responses:
        "204":
          description: No Content
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Name the custodians who together open controllers. Only the public half of their key is sent, never a share
      tags:
        - keys
      x-csm-permission: custodians:replace
  /v1/system/deks:
    get:
      operationId: listDataKeys
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageDataKey"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the data encryption keys
      tags:
        - keys
      x-csm-permission: dek:list
  /v1/system/deks:rotate:
    post:
      operationId: rotateDataKeys
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotateDataKeysRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rotated"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Replace the data encryption keys of the system and of all tenants, or of one tenant, and encrypt every signing key anew
      tags:
        - keys
      x-csm-permission: dek:rotate
  /v1/system/drills:
    get:
      operationId: listDrills
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageDrill"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the drills, each with its last run
      tags:
        - drills
      x-csm-permission: drill:list
  /v1/system/drills/{drill}/runs:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listDrillRuns
      parameters:
        - in: path
          name: drill
          required: true
          schema:
            maxLength: 32
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageDrillRun"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the runs of a drill, or with - of all drills
      tags:
        - drills
      x-csm-permission: drillRun:list
    post:
      operationId: startDrillRun
      parameters:
        - in: path
          name: drill
          required: true
          schema:
            maxLength: 32
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/StartDrillRunRequest"
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DrillRun"
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Run a planned drill, whose fault the controllers simulate; refused as stale when the plan is outdated
      tags:
        - drills
      x-csm-permission: drillRun:start
  /v1/system/drills/{drill}/runs/{run}:
    get:
      operationId: getDrillRun
      parameters:
        - in: path
          name: drill
          required: true
          schema:
            maxLength: 32
            type: string
        - in: path
          name: run
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DrillRun"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a run of a drill with its report
      tags:
        - drills
      x-csm-permission: drillRun:get
  /v1/system/drills/{drill}/runs/{run}:abort:
    post:
      operationId: abortDrillRun
      parameters:
        - in: path
          name: drill
          required: true
          schema:
            maxLength: 32
            type: string
        - in: path
          name: run
          required: true
          schema:
            maxLength: 63
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DrillRun"
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Abort a drill: what fails is put back at once"
      tags:
        - drills
      x-csm-permission: drillRun:abort
  /v1/system/drills/{drill}/runs:plan:
    post:
      operationId: planDrillRun
      parameters:
        - in: path
          name: drill
          required: true
          schema:
            maxLength: 32
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Wish"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DrillPlan"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Show what a drill would do, and what blocks it; nothing is changed or stored
      tags:
        - drills
      x-csm-permission: drillRun:plan
  /v1/system/drills/{drill}:schedule:
    post:
      operationId: scheduleDrill
      parameters:
        - in: path
          name: drill
          required: true
          schema:
            maxLength: 32
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ScheduleDrillRequest"
        required: true
      responses:
        "204":
          description: No Content
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Run a harmless drill again and again, or never again
      tags:
        - drills
      x-csm-permission: drill:schedule
  /v1/system/keks:
    get:
      operationId: listKeks
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageKEK"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the key encryption keys of the controllers and of the recovery share, what opens them, and which are sealed
      tags:
        - keys
      x-csm-permission: kek:list
  /v1/system/keks/recovery:replace:
    post:
      operationId: replaceRecoveryKey
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ReplaceRecoveryKeyRequest"
        required: true
      responses:
        "204":
          description: No Content
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Replace the recovery share. Only the public half of the new one is sent
      tags:
        - keys
      x-csm-permission: kek:replace
  /v1/system/keks:rotate:
    post:
      operationId: rotateKeks
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotateKeksRequest"
        required: true
      responses:
        "202":
          description: Accepted
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Have controllers replace their key encryption keys. Each does it by itself, as soon as it is open
      tags:
        - keys
      x-csm-permission: kek:rotate
  /v1/system/regions:
    get:
      operationId: listRegions
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageRegion"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: "List regions of controllers: what each can do now, and since when"
      tags:
        - controllers
      x-csm-permission: region:list
  /v1/system/regions/{region}:
    get:
      operationId: getRegion
      parameters:
        - in: path
          name: region
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Region"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a region of controllers
      tags:
        - controllers
      x-csm-permission: region:get
  /v1/system/tokens:
    get:
      operationId: listTokens
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageToken"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the HSM tokens of all controllers, as they are now
      tags:
        - hsm
      x-csm-permission: token:list
  /v1/system/tokens/{token}:
    get:
      operationId: getToken
      parameters:
        - description: controller and token, with a dot between them
          in: path
          name: token
          required: true
          schema:
            description: controller and token, with a dot between them
            maxLength: 127
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get an HSM token
      tags:
        - hsm
      x-csm-permission: token:get
  /v1/system/tokens/{token}/keys:
    get:
      operationId: listTokenKeys
      parameters:
        - description: controller and token, with a dot between them
          in: path
          name: token
          required: true
          schema:
            description: controller and token, with a dot between them
            maxLength: 127
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeyListBody"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the private keys of a token, those of other programs too, and the AES keys of CSM
      tags:
        - hsm
      x-csm-permission: token:get
  /v1/system/tokens/{token}/operations:
    get:
      operationId: listTokenOperations
      parameters:
        - description: controller and token, with a dot between them
          in: path
          name: token
          required: true
          schema:
            description: controller and token, with a dot between them
            maxLength: 127
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - explode: false
          in: query
          name: limit
          schema:
            default: 100
            format: int64
            maximum: 10000
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/OperationListBody"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: "List the operations of the last 90 days, the newest first: of a token, or of Vault under the name vault"
      tags:
        - hsm
      x-csm-permission: token:get
  /v1/system/tokens/{token}:activate:
    post:
      operationId: activateToken
      parameters:
        - description: controller and token, with a dot between them
          in: path
          name: token
          required: true
          schema:
            description: controller and token, with a dot between them
            maxLength: 127
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ActivateTokenRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Activation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Open a locked token: by the share of a custodian, or by its PIN as it is configured now"
      tags:
        - hsm
      x-csm-permission: token:activate
  /v1/system/tokens/{token}:test:
    post:
      operationId: testToken
      parameters:
        - description: controller and token, with a dot between them
          in: path
          name: token
          required: true
          schema:
            description: controller and token, with a dot between them
            maxLength: 127
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TestTokenRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TokenTest"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Have a token sign a test text with a key of CSM, once or for some time, and verify it
      tags:
        - hsm
      x-csm-permission: token:test
  /v1/system/upgrade:
    get:
      operationId: getUpgrade
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: "release to be installed, as in v1.2.3; default: the newest one that a controller runs"
          explode: false
          in: query
          name: version
          schema:
            description: "release to be installed, as in v1.2.3; default: the newest one that a controller runs"
            maxLength: 64
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/UpgradePlan"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the plan of an upgrade, and how far it is
      tags:
        - system
      x-csm-permission: upgrade:get
  /v1/system/vaults:
    get:
      operationId: listVaults
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageVault"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the state of Vault as each controller sees it
      tags:
        - vault
      x-csm-permission: vault:list
  /v1/system/vaults/{controller}:
    get:
      operationId: getVault
      parameters:
        - in: path
          name: controller
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Vault"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the state of Vault as one controller sees it
      tags:
        - vault
      x-csm-permission: vault:get
  /v1/system/vaults/{controller}:test:
    post:
      operationId: testVault
      parameters:
        - in: path
          name: controller
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TestVaultRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/VaultTest"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Have a controller try its login, its seal and the keys of the active issuers
      tags:
        - vault
      x-csm-permission: vault:test
  /v1/system/vaults:rewrap:
    post:
      operationId: rewrapVaults
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RewrapVaultsRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/VaultRewrap"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Re-encrypt all that Vault encrypts with the newest versions of its transit keys
      tags:
        - vault
      x-csm-permission: vault:rewrap
  /v1/system:endGrace:
    post:
      operationId: endGrace
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Status"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: End a grace period now
      tags:
        - system
      x-csm-permission: system:endGrace
  /v1/system:finalizeUpgrade:
    post:
      description: Refused while a controller runs the old release or does not answer. Once more it changes nothing. With validateOnly=true it answers what would open.
      operationId: finalizeUpgrade
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/FinalizeUpgradeRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/UpgradePlan"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Open what the new release brings; the old one cannot be installed afterwards
      tags:
        - system
      x-csm-permission: system:finalizeUpgrade
  /v1/system:freeze:
    post:
      operationId: freezeSystem
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Status"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Stop all changes on all nodes
      tags:
        - system
      x-csm-permission: system:freeze
  /v1/system:grace:
    post:
      operationId: giveGrace
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Status"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Let agents renew identities that expired too long ago, until a time; revoked identities stay revoked
      tags:
        - system
      x-csm-permission: system:grace
  /v1/system:unfreeze:
    post:
      operationId: unfreezeSystem
      parameters:
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Status"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Lift the freeze of the system; freezes below it stay
      tags:
        - system
      x-csm-permission: system:unfreeze
  /v1/system:verify:
    post:
      operationId: verifySystem
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Verification"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Compare the states of all controllers
      tags:
        - system
      x-csm-permission: system:verify
  /v1/tenants/{tenant}:
    get:
      operationId: getTenant
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Tenant"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a tenant
      tags:
        - tenants
      x-csm-permission: tenant:get
  /v1/tenants/{tenant}/authorities:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listAuthorities
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageAuthority"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List a tenant's authorities
      tags:
        - authorities
      x-csm-permission: authority:list
    post:
      operationId: createAuthority
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CreateAuthority"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Authority"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Create an authority: its root, and an issuing CA for each region"
      tags:
        - authorities
      x-csm-permission: authority:create
  /v1/tenants/{tenant}/authorities/{authority}:
    get:
      operationId: getAuthority
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Authority"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get an authority with its issuers
      tags:
        - authorities
      x-csm-permission: authority:get
  /v1/tenants/{tenant}/authorities/{authority}/crossCertificates:
    get:
      operationId: listCrossCertificates
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageCrossCertificate"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the cross-certificates that external CAs signed for an authority
      tags:
        - authorities
      x-csm-permission: authority:get
    post:
      operationId: addCrossCertificate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/AddCrossCertificateRequest"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CrossCertificate"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Keep a cross-certificate that an external CA signed for a CA of the authority
      tags:
        - authorities
      x-csm-permission: issuer:create
  /v1/tenants/{tenant}/authorities/{authority}/crossCertificates/{sha256}:remove:
    post:
      operationId: removeCrossCertificate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: sha256
          required: true
          schema:
            maxLength: 64
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "204":
          description: No Content
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Remove a cross-certificate that an external CA signed
      tags:
        - authorities
      x-csm-permission: issuer:create
  /v1/tenants/{tenant}/authorities/{authority}/issuers:
    get:
      operationId: listIssuers
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageIssuer"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the issuers of an authority, the root first
      tags:
        - authorities
      x-csm-permission: issuer:list
    post:
      operationId: createIssuer
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CreateIssuerRequest"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Issuer"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Create an issuing CA for a region
      tags:
        - authorities
      x-csm-permission: issuer:create
  /v1/tenants/{tenant}/authorities/{authority}/issuers/{issuer}/crls:
    get:
      description: Every controller builds them from the state. Lists that are due are built first.
      operationId: listCRLs
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: issuer
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: omit the delta lists, which expire first while a key is unreachable
          explode: false
          in: query
          name: completeOnly
          schema:
            description: omit the delta lists, which expire first while a key is unreachable
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CRLs"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the revocation lists of an issuer
      tags:
        - authorities
      x-csm-permission: crl:list
  /v1/tenants/{tenant}/authorities/{authority}/issuers/{issuer}/crls/{crl}:download:
    get:
      operationId: downloadCRL
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: issuer
          required: true
          schema:
            maxLength: 63
            type: string
        - description: the number of its shard, with -delta for the delta list
          in: path
          name: crl
          required: true
          schema:
            description: the number of its shard, with -delta for the delta list
            maxLength: 16
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/pkix-crl:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
          description: DER
          headers:
            Content-Type:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Download a revocation list as DER
      tags:
        - authorities
      x-csm-permission: crl:get
  /v1/tenants/{tenant}/authorities/{authority}/issuers/{issuer}/crls:build:
    post:
      description: Lists are built by themselves when something was revoked and when half of their validity is over. This builds those of the controller that answers now, whatever there is.
      operationId: buildCRLs
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: issuer
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CRLs"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Build the revocation lists of an issuer anew
      tags:
        - authorities
      x-csm-permission: crl:build
  /v1/tenants/{tenant}/authorities/{authority}/issuers/{issuer}:rekey:
    post:
      operationId: rekeyIssuer
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: issuer
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RenewIssuer"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Issuer"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Replace an issuing CA by one with a new key; the issuer before is retired
      tags:
        - authorities
      x-csm-permission: issuer:create
  /v1/tenants/{tenant}/authorities/{authority}/issuers/{issuer}:renew:
    post:
      operationId: renewIssuer
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: issuer
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RenewIssuer"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Issuer"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Renew the certificate of an issuing CA for the same key; the issuer before is retired
      tags:
        - authorities
      x-csm-permission: issuer:create
  /v1/tenants/{tenant}/authorities/{authority}/issuers/{issuer}:retire:
    post:
      operationId: retireIssuer
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: issuer
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ReasonBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Issuer"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Retire an issuer: it signs revocation lists only"
      tags:
        - authorities
      x-csm-permission: issuer:retire
  /v1/tenants/{tenant}/authorities/{authority}:anchors:
    get:
      operationId: getAnchors
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/x-pem-file:
              schema:
                type: string
          description: PEM
          headers:
            Content-Type:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the trust anchors of an authority as PEM
      tags:
        - authorities
      x-csm-permission: authority:get
  /v1/tenants/{tenant}/authorities/{authority}:chain:
    get:
      operationId: getChain
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: only the issuer that signs for this region
          explode: false
          in: query
          name: region
          schema:
            description: only the issuer that signs for this region
            maxLength: 63
            type: string
      responses:
        "200":
          content:
            application/x-pem-file:
              schema:
                type: string
          description: PEM
          headers:
            Content-Type:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the issuing CAs and the root of an authority as PEM
      tags:
        - authorities
      x-csm-permission: authority:get
  /v1/tenants/{tenant}/authorities/{authority}:crossSign:
    post:
      operationId: crossSignCA
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CrossSignCARequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CertifiedCA"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Sign a cross-certificate: name, key and key id of an existing CA certificate"
      tags:
        - authorities
      x-csm-permission: issuer:sign
  /v1/tenants/{tenant}/authorities/{authority}:csr:
    post:
      operationId: requestIssuer
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RequestIssuerRequest"
        required: true
      responses:
        "200":
          content:
            application/x-pem-file:
              schema:
                type: string
          description: PEM
          headers:
            Content-Type:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Create a key for an issuing CA, and a CSR for an external CA to sign; the authority need not exist yet
      tags:
        - authorities
      x-csm-permission: issuer:create
  /v1/tenants/{tenant}/authorities/{authority}:export:
    post:
      operationId: exportAuthority
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ExportBody"
        required: true
      responses:
        "200":
          content:
            application/pkix-cert:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-java-keystore:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-pem-file:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-pkcs12:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-pkcs7-certificates:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
          description: the file
          headers:
            Content-Disposition:
              schema:
                type: string
            Content-Type:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Get the trust anchors of an authority as a file
      tags:
        - authorities
      x-csm-permission: authority:get
  /v1/tenants/{tenant}/authorities/{authority}:import:
    post:
      operationId: importAuthority
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ImportAuthority"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Issuer"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Import a CA with its private key, and sign with it from now on
      tags:
        - authorities
      x-csm-permission: authority:create
  /v1/tenants/{tenant}/authorities/{authority}:install:
    post:
      operationId: installIssuer
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/InstallIssuerRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Issuer"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Install the certificate that an external CA signed, with its chain; creates the authority if necessary
      tags:
        - authorities
      x-csm-permission: issuer:create
  /v1/tenants/{tenant}/authorities/{authority}:sign:
    post:
      operationId: signCA
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: authority
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SignCARequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CertifiedCA"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Sign the certificate of another CA for its request (CSR)
      tags:
        - authorities
      x-csm-permission: issuer:sign
  /v1/tenants/{tenant}/certificateKeys:
    get:
      operationId: listCertificateKeys
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageCertificateKey"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the private keys that controllers made and still have
      tags:
        - certificates
      x-csm-permission: certificateKey:list
  /v1/tenants/{tenant}/certificateKeys/{key}:
    get:
      operationId: getCertificateKey
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: "SHA-256 of the public key in hex: keySha256 of the certificate"
          in: path
          name: key
          required: true
          schema:
            description: "SHA-256 of the public key in hex: keySha256 of the certificate"
            pattern: ^[0-9a-f]{64}$
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CertificateKey"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Tell what became of a private key that a controller made
      tags:
        - certificates
      x-csm-permission: certificateKey:get
  /v1/tenants/{tenant}/certificates:
    get:
      description: |-
        Filter fields: state, cluster, node, store, issuer, authority, template, identity, serial, sha256, keySha256, notAfter, dns (or a bare word). Order: createTime, createTime desc (default), notAfter, notAfter desc.

        With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again.
      operationId: listCertificates
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageCertificate"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List issued certificates
      tags:
        - certificates
      x-csm-permission: certificate:list
  /v1/tenants/{tenant}/certificates/{certificate}:
    get:
      operationId: getCertificate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: SHA-256 of the DER in hex
          in: path
          name: certificate
          required: true
          schema:
            description: SHA-256 of the DER in hex
            pattern: ^[0-9a-f]{64}$
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Certificate"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a certificate
      tags:
        - certificates
      x-csm-permission: certificate:get
  /v1/tenants/{tenant}/certificates/{certificate}:discardKey:
    post:
      description: Call it when the key is stored where it is used, or not needed. A key that another person took is deleted by itself.
      operationId: discardCertificateKey
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: SHA-256 of the DER in hex
          in: path
          name: certificate
          required: true
          schema:
            description: SHA-256 of the DER in hex
            pattern: ^[0-9a-f]{64}$
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CertificateKey"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Delete the private key that a controller made for a certificate
      tags:
        - certificates
      x-csm-permission: certificateKey:take
  /v1/tenants/{tenant}/certificates/{certificate}:export:
    post:
      description: A truststore holds what a program must trust to accept the certificate. `csm certificate export` also makes keystores, from a private key on the user's machine.
      operationId: exportCertificate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: SHA-256 of the DER in hex
          in: path
          name: certificate
          required: true
          schema:
            description: SHA-256 of the DER in hex
            pattern: ^[0-9a-f]{64}$
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ExportBody"
        required: true
      responses:
        "200":
          content:
            application/pkix-cert:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-java-keystore:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-pem-file:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-pkcs12:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-pkcs7-certificates:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
          description: the file
          headers:
            Content-Disposition:
              schema:
                type: string
            Content-Type:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Get a certificate with its chain, or a truststore with its anchors, as a file
      tags:
        - certificates
      x-csm-permission: certificate:get
  /v1/tenants/{tenant}/certificates/{certificate}:revoke:
    post:
      description: "The certificate is in the next revocation list, but a default Cassandra checks no revocation list: its nodes go on accepting this certificate until it expires. To lock its holder out now, close its database role or identity, or rotate trust away from its issuer. The identity of an agent or administrator is closed by revoking that agent or administrator."
      operationId: revokeCertificate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: SHA-256 of the DER in hex
          in: path
          name: certificate
          required: true
          schema:
            description: SHA-256 of the DER in hex
            pattern: ^[0-9a-f]{64}$
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RevokeBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Revocation"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Revoke a certificate
      tags:
        - certificates
      x-csm-permission: certificate:revoke
  /v1/tenants/{tenant}/certificates/{certificate}:takeKey:
    post:
      description: The first person with the permission gets it. Until repeatUntil, or until :discardKey, the same person may ask again, in case the answer was lost. Then the key is deleted, and whoever asks is told who took it and when.
      operationId: takeCertificateKey
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: SHA-256 of the DER in hex
          in: path
          name: certificate
          required: true
          schema:
            description: SHA-256 of the DER in hex
            pattern: ^[0-9a-f]{64}$
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TakeKeyBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TakenKey"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Take the private key that a controller made for a certificate, once
      tags:
        - certificates
      x-csm-permission: certificateKey:take
  /v1/tenants/{tenant}/certificates:challengeKey:
    post:
      description: Changes nothing. Any controller takes the answer, with :issue.
      operationId: challengeKey
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ChallengeKeyRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeyChallenge"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Ask for a proof that you have a private key of ML-KEM, which cannot sign a CSR
      tags:
        - certificates
      x-csm-permission: certificate:issue
  /v1/tenants/{tenant}/certificates:import:
    post:
      operationId: importCertificate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ImportCertificateRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Certificate"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Record a certificate that was signed offline with the recovery share
      tags:
        - certificates
      x-csm-permission: certificate:import
  /v1/tenants/{tenant}/certificates:issue:
    post:
      description: Agents request the certificates of nodes themselves.
      operationId: issueCertificate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/IssueBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/IssuedCertificate"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Issue a certificate for an application from a CSR
      tags:
        - certificates
      x-csm-permission: certificate:issue
  /v1/tenants/{tenant}/certificates:revoke:
    post:
      description: "The certificate is in the next revocation list, but a default Cassandra checks no revocation list: its nodes go on accepting this certificate until it expires. To lock its holder out now, close its database role or identity, or rotate trust away from its issuer. The identity of an agent or administrator is closed by revoking that agent or administrator."
      operationId: revokeCertificates
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RevokeManyBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RevokedMany"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Revoke all certificates of a key or an issuer, one batch per request
      tags:
        - certificates
      x-csm-permission: certificate:revoke
  /v1/tenants/{tenant}/certificates:search:
    get:
      operationId: searchCertificates
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
        - description: what to look for
          explode: false
          in: query
          name: query
          required: true
          schema:
            description: what to look for
            maxLength: 256
            minLength: 1
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageCertificate"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Search certificates by name, serial number or fingerprint
      tags:
        - certificates
      x-csm-permission: certificate:list
  /v1/tenants/{tenant}/clusters:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listClusters
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageCluster"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List clusters
      tags:
        - clusters
      x-csm-permission: cluster:list
    post:
      operationId: createCluster
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CreateClusterRequest"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Create a cluster
      tags:
        - clusters
      x-csm-permission: cluster:create
  /v1/tenants/{tenant}/clusters/{cluster}:
    get:
      operationId: getCluster
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a cluster
      tags:
        - clusters
      x-csm-permission: cluster:get
  /v1/tenants/{tenant}/clusters/{cluster}/clients:
    get:
      description: The agents read system_views.clients; `looks` shows for each node when it did so last, or why it failed.
      operationId: listClusterClients
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Clients"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the CQL clients of the cluster in the last 30 days
      tags:
        - clusters
      x-csm-permission: cluster:listClients
  /v1/tenants/{tenant}/clusters/{cluster}/joinTokens:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listJoinTokens
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageJoinToken"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the join tokens of a cluster, without their secrets
      tags:
        - clusters
      x-csm-permission: joinToken:list
    post:
      operationId: createJoinToken
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/JoinTokenBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JoinToken"
          description: Created
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Create a one-time token for the agent of one node
      tags:
        - clusters
      x-csm-permission: joinToken:create
  /v1/tenants/{tenant}/clusters/{cluster}/joinTokens/{token}:revoke:
    post:
      operationId: revokeJoinToken
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: token
          required: true
          schema:
            maxLength: 63
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JoinToken"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Revoke a join token; nodes that joined with it stay
      tags:
        - clusters
      x-csm-permission: joinToken:revoke
  /v1/tenants/{tenant}/clusters/{cluster}/nodes:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listNodes
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageNode"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List nodes; use - as the cluster for all clusters
      tags:
        - nodes
      x-csm-permission: node:list
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:
    get:
      operationId: getNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: "Get a node: its agent, Cassandra, keystores, current change, and what it waits for"
      tags:
        - nodes
      x-csm-permission: node:get
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}/moves:
    get:
      operationId: listMoves
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageMove"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the certificate changes of a node, newest first, with their verifications
      tags:
        - nodes
      x-csm-permission: node:get
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}/proofs:
    get:
      operationId: listProofs
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageProof"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List how neighbours verified the node's ports, newest change first; pageSize counts changes
      tags:
        - nodes
      x-csm-permission: node:get
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:approve:
    post:
      operationId: approveNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Word"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JoinRequest"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Approve the pending request to join as this node
      tags:
        - requests
      x-csm-permission: node:approve
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:cycleLinks:
    post:
      description: The node closes connections to one peer at a time, never while Cassandra streams, and waits until the peer has reconnected. Only one node of a cluster does this at a time. It has finished when links.cycled of the node has reached the generation.
      operationId: cycleNodeLinks
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CycleLinksBody"
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Renewal"
          description: Accepted
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Close internode connections of a node that still use pre-reload certificates
      tags:
        - nodes
      x-csm-permission: node:cycleLinks
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:forget:
    post:
      operationId: forgetNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ReasonBody"
        required: true
      responses:
        "204":
          description: No Content
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Remove a node from all lists after it was removed from the cluster
      tags:
        - nodes
      x-csm-permission: node:forget
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:freeze:
    post:
      operationId: freezeNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Stop all changes on a node
      tags:
        - nodes
      x-csm-permission: node:freeze
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:rejoin:
    post:
      operationId: rejoinNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RejoinBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JoinToken"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Create a token with which the same host joins again; its old identity ends when it has joined
      tags:
        - nodes
      x-csm-permission: node:rejoin
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:remove:
    post:
      operationId: removeNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ReasonBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Remove a node: revoke its agent's identity; files on the node stay, and it can only join again with a rejoin token"
      tags:
        - nodes
      x-csm-permission: node:remove
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:renew:
    post:
      operationId: renewNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RenewBody"
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Renewal"
          description: Accepted
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Request new certificates for a node; it renews them when its turn comes
      tags:
        - nodes
      x-csm-permission: node:renew
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:replace:
    post:
      description: Names, where given, become those of the new host. The certificates of the old host stay valid until they expire or are revoked.
      operationId: replaceNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
        - description: etag that the node must still have
          in: header
          name: If-Match
          schema:
            description: etag that the node must still have
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ReplaceBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JoinToken"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Replace a lost host: revoke its identity now, and create a join token for the new host"
      tags:
        - nodes
      x-csm-permission: node:replace
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:resume:
    post:
      operationId: resumeNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ResumeBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Resume a suspended agent
      tags:
        - nodes
      x-csm-permission: node:resume
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:setNames:
    post:
      description: The names apply to the next certificate; use :renew to get it now.
      operationId: setNodeNames
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
        - description: etag that the node must still have
          in: header
          name: If-Match
          schema:
            description: etag that the node must still have
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NamesBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Set the names in a node's certificates
      tags:
        - nodes
      x-csm-permission: node:setNames
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:suspend:
    post:
      operationId: suspendNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ReasonBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Suspend a node's agent until it is resumed; files on the node stay
      tags:
        - nodes
      x-csm-permission: node:suspend
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:unfreeze:
    post:
      operationId: unfreezeNode
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: node
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Lift the freeze of a node; freezes above it stay
      tags:
        - nodes
      x-csm-permission: node:unfreeze
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listRollouts
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageRollout"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the newest 1000 rollouts of a cluster; use - as the cluster for all clusters
      tags:
        - rollouts
      x-csm-permission: rollout:list
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts/{rollout}:
    get:
      operationId: getRollout
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rollout
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rollout"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: "Get a rollout: its waves, each node's phase, what it waits for and what comes next"
      tags:
        - rollouts
      x-csm-permission: rollout:get
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts/{rollout}:abort:
    post:
      operationId: abortRollout
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rollout
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
        - description: etag that the rollout must still have
          in: header
          name: If-Match
          schema:
            description: etag that the rollout must still have
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/AbortRolloutRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rollout"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "End a rollout: what has not begun is taken back, what moved stays"
      tags:
        - rollouts
      x-csm-permission: rollout:abort
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts/{rollout}:explain:
    get:
      operationId: explainRollout
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rollout
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Explanation"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Explain what a rollout waits for, since when, and what to do
      tags:
        - rollouts
      x-csm-permission: rollout:get
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts/{rollout}:pause:
    post:
      operationId: pauseRollout
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rollout
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
        - description: etag that the rollout must still have
          in: header
          name: If-Match
          schema:
            description: etag that the rollout must still have
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/PauseRolloutRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rollout"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Let no further node begin; what is on the move ends
      tags:
        - rollouts
      x-csm-permission: rollout:pause
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts/{rollout}:resume:
    post:
      operationId: resumeRollout
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rollout
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
        - description: etag that the rollout must still have
          in: header
          name: If-Match
          schema:
            description: etag that the rollout must still have
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ResumeRolloutRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rollout"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Let a paused or halted rollout go on; what failed is tried again
      tags:
        - rollouts
      x-csm-permission: rollout:resume
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts/{rollout}:rollback:
    post:
      operationId: rollbackRollout
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rollout
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
        - description: etag that the rollout must still have
          in: header
          name: If-Match
          schema:
            description: etag that the rollout must still have
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RollbackRolloutRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rollout"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Take a rollout back: the nodes that moved move again, in reverse order, to a leaf of the authority that signed for them before"
      tags:
        - rollouts
      x-csm-permission: rollout:rollback
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts:plan:
    post:
      operationId: planRollout
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RolloutBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Plan"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Show the waves of a rollout, and how long it takes; nothing is changed or stored
      tags:
        - rollouts
      x-csm-permission: rollout:plan
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts:start:
    post:
      operationId: startRollout
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RolloutStart"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rollout"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Start a planned rollout; refused as stale when the plan is outdated
      tags:
        - rollouts
      x-csm-permission: rollout:start
  /v1/tenants/{tenant}/clusters/{cluster}:askHealth:
    post:
      operationId: askClusterHealth
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Asked"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Let every agent of the cluster check its ring and clients now
      tags:
        - clusters
      x-csm-permission: cluster:askHealth
  /v1/tenants/{tenant}/clusters/{cluster}:checkHealth:
    get:
      description: "Shows for each member what the others report: its gossip state, and whether its ranges can be read at each quorum. It uses the last reports of the agents."
      operationId: checkClusterHealth
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RingHealth"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Show ring health as its members report it
      tags:
        - clusters
      x-csm-permission: cluster:checkHealth
  /v1/tenants/{tenant}/clusters/{cluster}:checkReadiness:
    get:
      description: Uses what the agents found. A blocker is something that would break or that CSM cannot manage. Nothing is changed.
      operationId: checkClusterReadiness
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Readiness"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Report what prevents CSM from managing each node, and existing problems
      tags:
        - clusters
      x-csm-permission: cluster:checkReadiness
  /v1/tenants/{tenant}/clusters/{cluster}:forget:
    post:
      operationId: forgetCluster
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ReasonBody"
        required: true
      responses:
        "204":
          description: No Content
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Remove a cluster without nodes from all lists
      tags:
        - clusters
      x-csm-permission: cluster:forget
  /v1/tenants/{tenant}/clusters/{cluster}:freeze:
    post:
      operationId: freezeCluster
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Stop all changes on the nodes of a cluster
      tags:
        - clusters
      x-csm-permission: cluster:freeze
  /v1/tenants/{tenant}/clusters/{cluster}:growTrust:
    post:
      operationId: growClusterTrust
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Add new trust anchors of the cluster's CA to its truststores, one node at a time
      tags:
        - clusters
      x-csm-permission: cluster:growTrust
  /v1/tenants/{tenant}/clusters/{cluster}:onboard:
    post:
      operationId: onboardCluster
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Add the cluster's CA to truststores that use another CA, one node at a time; certificates stay
      tags:
        - clusters
      x-csm-permission: cluster:onboard
  /v1/tenants/{tenant}/clusters/{cluster}:release:
    post:
      operationId: releaseCluster
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Release a cluster for good; files on its nodes stay
      tags:
        - clusters
      x-csm-permission: cluster:release
  /v1/tenants/{tenant}/clusters/{cluster}:unfreeze:
    post:
      operationId: unfreezeCluster
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: cluster
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Lift the freeze of a cluster; other freezes above and below it stay
      tags:
        - clusters
      x-csm-permission: cluster:unfreeze
  /v1/tenants/{tenant}/foundCertificates:
    get:
      description: "Filter fields: cluster, node, import, known=true, known=false, notAfter<, or a bare word (part of path or subject, beginning of the fingerprint)."
      operationId: listFoundCertificates
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageFoundCertificate"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List certificates that agents found on their nodes or people imported, whoever issued them
      tags:
        - certificates
      x-csm-permission: certificate:list
  /v1/tenants/{tenant}/foundCertificates:import:
    post:
      operationId: importFoundCertificates
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ImportFoundBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ImportedFound"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Add certificates of other CAs to the inventory
      tags:
        - certificates
      x-csm-permission: certificate:import
  /v1/tenants/{tenant}/policies:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listPolicies
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageRuleVersion"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the newest version of each policy
      tags:
        - rules
      x-csm-permission: policy:list
  /v1/tenants/{tenant}/policies/{rule}:
    get:
      operationId: getPolicy
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RuleVersion"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the newest version of a policy
      tags:
        - rules
      x-csm-permission: policy:get
  /v1/tenants/{tenant}/policies/{rule}/versions:
    get:
      operationId: listPolicyVersions
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/VersionsBody"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the versions of a policy, the newest first
      tags:
        - rules
      x-csm-permission: policy:list
    post:
      operationId: setPolicy
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SetBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RuleVersion"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Set the next version of a policy, which applies from then on
      tags:
        - rules
      x-csm-permission: policy:set
  /v1/tenants/{tenant}/policies/{rule}/versions/{version}:
    get:
      operationId: getPolicyVersion
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: "0: the newest"
          in: path
          name: version
          required: true
          schema:
            description: "0: the newest"
            format: int32
            minimum: 0
            type: integer
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RuleVersion"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get one version of a policy
      tags:
        - rules
      x-csm-permission: policy:get
  /v1/tenants/{tenant}/policies/{rule}/versions/{version}:test:
    post:
      description: Each certificate in the ledger stands for the request that it was issued for. Nothing is changed.
      operationId: testPolicyVersion
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: "0: the newest"
          in: path
          name: version
          required: true
          schema:
            description: "0: the newest"
            format: int32
            minimum: 0
            type: integer
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TestPolicyVersionRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Tested"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Test one version of a policy on recorded certificates
      tags:
        - rules
      x-csm-permission: policy:test
  /v1/tenants/{tenant}/policies/{rule}:test:
    post:
      description: Each certificate in the ledger stands for the request that it was issued for. Nothing is changed.
      operationId: testPolicy
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TestBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Tested"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Test the text of a policy on recorded certificates, without setting it
      tags:
        - rules
      x-csm-permission: policy:test
  /v1/tenants/{tenant}/requests:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listRequests
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageJoinRequest"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List requests to join that needed approval
      tags:
        - requests
      x-csm-permission: request:list
  /v1/tenants/{tenant}/requests/{request}:
    get:
      operationId: getRequest
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: request
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JoinRequest"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a request to join, and why it needs approval
      tags:
        - requests
      x-csm-permission: request:get
  /v1/tenants/{tenant}/requests/{request}:approve:
    post:
      operationId: approveRequest
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: request
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Word"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JoinRequest"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Approve a join; the agent gets its identity when it asks again
      tags:
        - requests
      x-csm-permission: request:approve
  /v1/tenants/{tenant}/requests/{request}:deny:
    post:
      operationId: denyRequest
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: request
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Word"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JoinRequest"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Deny a join; the agent is told why
      tags:
        - requests
      x-csm-permission: request:deny
  /v1/tenants/{tenant}/templates:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listTemplates
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageRuleVersion"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the newest version of each certificate template
      tags:
        - rules
      x-csm-permission: template:list
  /v1/tenants/{tenant}/templates/{rule}:
    get:
      operationId: getTemplate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RuleVersion"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the newest version of a certificate template
      tags:
        - rules
      x-csm-permission: template:get
  /v1/tenants/{tenant}/templates/{rule}/versions:
    get:
      operationId: listTemplateVersions
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/VersionsBody"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the versions of a certificate template, the newest first
      tags:
        - rules
      x-csm-permission: template:list
    post:
      operationId: setTemplate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SetBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RuleVersion"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Set the next version of a certificate template, which applies from then on
      tags:
        - rules
      x-csm-permission: template:set
  /v1/tenants/{tenant}/templates/{rule}/versions/{version}:
    get:
      operationId: getTemplateVersion
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: "0: the newest"
          in: path
          name: version
          required: true
          schema:
            description: "0: the newest"
            format: int32
            minimum: 0
            type: integer
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RuleVersion"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get one version of a certificate template
      tags:
        - rules
      x-csm-permission: template:get
  /v1/tenants/{tenant}/templates/{rule}/versions/{version}:test:
    post:
      description: Each certificate in the ledger stands for the request that it was issued for. Nothing is changed.
      operationId: testTemplateVersion
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
        - description: "0: the newest"
          in: path
          name: version
          required: true
          schema:
            description: "0: the newest"
            format: int32
            minimum: 0
            type: integer
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TestTemplateVersionRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Tested"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Test one version of a certificate template on recorded certificates
      tags:
        - rules
      x-csm-permission: template:test
  /v1/tenants/{tenant}/templates/{rule}:test:
    post:
      description: Each certificate in the ledger stands for the request that it was issued for. Nothing is changed.
      operationId: testTemplate
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: rule
          required: true
          schema:
            maxLength: 63
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/TestBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Tested"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Test the text of a certificate template on recorded certificates, without setting it
      tags:
        - rules
      x-csm-permission: template:test
  /v1/tenants/{tenant}/trustDomains:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listTrustDomains
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageTrustDomain"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List trust domains with their anchors
      tags:
        - trust
      x-csm-permission: trustDomain:list
  /v1/tenants/{tenant}/trustDomains/{trustDomain}:
    get:
      operationId: getTrustDomain
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TrustDomain"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get a trust domain with its anchors
      tags:
        - trust
      x-csm-permission: trustDomain:get
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/anchors:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listAnchors
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageAnchor"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the anchors of a trust domain
      tags:
        - trust
      x-csm-permission: anchor:list
    post:
      description: Nodes with a certificate of this CA can join by proving that they hold its key. Registering the CA again updates owner, reason, end and rule. No truststore changes.
      operationId: addAnchor
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/AnchorBody"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Anchor"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Register an external CA
      tags:
        - trust
      x-csm-permission: anchor:add
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/anchors/{anchor}:
    get:
      operationId: getAnchor
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: anchor
          required: true
          schema:
            maxLength: 64
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Anchor"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get an anchor
      tags:
        - trust
      x-csm-permission: anchor:get
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/anchors/{anchor}:remove:
    post:
      operationId: removeAnchor
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: anchor
          required: true
          schema:
            maxLength: 64
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Anchor"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Remove the registration of an external CA; nodes that joined with it stay, and no truststore changes
      tags:
        - trust
      x-csm-permission: anchor:remove
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations:
    get:
      description: "With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all up to a revision was told, 410 that `since` is too old and the list must be read again."
      operationId: listRotations
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
        - description: at most so many; 100 when 0
          explode: false
          in: query
          name: pageSize
          schema:
            description: at most so many; 100 when 0
            format: int64
            maximum: 1000
            minimum: 0
            type: integer
        - description: nextPageToken of the page before; all other parameters must be the same
          explode: false
          in: query
          name: pageToken
          schema:
            description: nextPageToken of the page before; all other parameters must be the same
            maxLength: 1024
            type: string
        - description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
          explode: false
          in: query
          name: filter
          schema:
            description: "conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"
            maxLength: 2048
            type: string
        - description: a field, or a field and desc
          explode: false
          in: query
          name: orderBy
          schema:
            description: a field, or a field and desc
            maxLength: 64
            type: string
        - description: "answer with server-sent events instead: {type, revision, object}"
          explode: false
          in: query
          name: watch
          schema:
            description: "answer with server-sent events instead: {type, revision, object}"
            type: boolean
        - description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
          explode: false
          in: query
          name: since
          schema:
            description: "with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PageRotation"
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "410":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gone
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: List the rotations of a trust domain, without members and timelines
      tags:
        - rotations
      x-csm-permission: rotation:list
    post:
      operationId: startRotation
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotationStart"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rotation"
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Start a planned rotation; refused as stale when the plan is outdated
      tags:
        - rotations
      x-csm-permission: rotation:start
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:
    get:
      operationId: getRotation
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: "Get a rotation: phase, open checks, nodes and timeline"
      tags:
        - rotations
      x-csm-permission: rotation:get
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:pause:
    post:
      operationId: pauseRotation
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotationControl"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Let no further node begin; what is on the move ends
      tags:
        - rotations
      x-csm-permission: rotation:pause
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:planRetire:
    post:
      operationId: planRetireRotation
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RetirePlan"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Show what withdrawing the old CA would do, which clients would lose access, and what blocks it; nothing is changed or stored
      tags:
        - rotations
      x-csm-permission: rotation:get
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:resume:
    post:
      operationId: resumeRotation
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotationControl"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Let a paused or halted rotation go on
      tags:
        - rotations
      x-csm-permission: rotation:resume
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:retire:
    post:
      operationId: retireRotation
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotationRetire"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Withdraw the old CA; this cannot be undone
      tags:
        - rotations
      x-csm-permission: rotation:retire
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:rollback:
    post:
      operationId: rollbackRotation
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotationControl"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Turn round: leaves of the CA before again, then the new anchors go. Until the retire begins"
      tags:
        - rotations
      x-csm-permission: rotation:rollback
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:setAside:
    post:
      operationId: setAsideRotation
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
        - in: path
          name: rotation
          required: true
          schema:
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotationAside"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rotation"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Skip a node that is down, until it is up again
      tags:
        - rotations
      x-csm-permission: rotation:setAside
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations:plan:
    post:
      operationId: planRotation
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - in: path
          name: trustDomain
          required: true
          schema:
            maxLength: 63
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RotationBody"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RotationPlan"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Show what a rotation would do, and which clients would lose access; nothing is changed or stored
      tags:
        - rotations
      x-csm-permission: rotation:plan
  /v1/tenants/{tenant}:freeze:
    post:
      operationId: freezeTenant
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Tenant"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Stop all changes on the nodes of a tenant
      tags:
        - tenants
      x-csm-permission: tenant:freeze
  /v1/tenants/{tenant}:shred:
    post:
      operationId: shredTenant
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ShredTenantRequest"
        required: true
      responses:
        "204":
          description: No Content
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: "Destroy the data encryption keys of a tenant: its keys in the state cannot be used any more. Keys in an HSM or in Vault stay. This cannot be undone"
      tags:
        - keys
      x-csm-permission: tenant:shred
  /v1/tenants/{tenant}:unfreeze:
    post:
      operationId: unfreezeTenant
      parameters:
        - description: a tenant; - reads across all
          in: path
          name: tenant
          required: true
          schema:
            description: a tenant; - reads across all
            maxLength: 63
            type: string
        - description: a repeat with the same key gets the first answer, for 24 hours after a success
          in: header
          name: Idempotency-Key
          schema:
            description: a repeat with the same key gets the first answer, for 24 hours after a success
            maxLength: 128
            type: string
        - description: check, change nothing
          explode: false
          in: query
          name: validateOnly
          schema:
            description: check, change nothing
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Why"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Tenant"
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Lift the freeze of a tenant; other freezes above and below it stay
      tags:
        - tenants
      x-csm-permission: tenant:unfreeze
  /v1/version:
    get:
      operationId: version
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Version"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      summary: Get the version of the controller that answers
      tags:
        - health
  /v1/whoami:
    get:
      operationId: whoami
      parameters:
        - description: stale answers from this controller, linearizable as of now
          explode: false
          in: query
          name: consistency
          schema:
            default: stale
            description: stale answers from this controller, linearizable as of now
            enum:
              - stale
              - linearizable
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/WhoAmI"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
      security:
        - administrator: []
      summary: Get the caller's identity
      tags:
        - health
      x-csm-permission: self:get
  /v1/whoami:renew:
    post:
      description: For viewers. A certificate can be renewed up to 180 days after its end. Answers carry the header CSM-Renew while it is time to renew. Repeats within a day get the same certificate.
      operationId: renewIdentity
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RenewIdentityRequest"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RenewedIdentity"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Bad Request
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unauthorized
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Forbidden
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Not Found
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Conflict
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Precondition Failed
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Request Entity Too Large
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Unprocessable Entity
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too Many Requests
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Internal Server Error
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Service Unavailable
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Gateway Timeout
      security:
        - administrator: []
      summary: Renew the caller's client certificate for the same key
      tags:
        - health
      x-csm-permission: self:renew
