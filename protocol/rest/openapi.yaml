components:
  parameters:
    CSM-Approval:
      description: name of the approval to use
      in: header
      name: CSM-Approval
      schema:
        type: string
    CSM-Plan:
      description: hash of the confirmed plan; 412 if the plan has changed
      in: header
      name: CSM-Plan
      schema:
        type: string
    Idempotency-Key:
      description: a repeat with the same key gets the first answer, for 24 hours after a success
      in: header
      name: Idempotency-Key
      schema:
        maxLength: 128
        type: string
    If-Match:
      description: etag that the rollout must still have
      in: header
      name: If-Match
      schema:
        type: string
    anchor:
      example: old-ca
      in: path
      name: anchor
      required: true
      schema:
        maxLength: 64
        type: string
    apiKey:
      example: 7hq2mc4xk5tdw3yz
      in: path
      name: apiKey
      required: true
      schema:
        examples:
          - 7hq2mc4xk5tdw3yz
        maxLength: 63
        type: string
    application:
      example: orders
      in: path
      name: application
      required: true
      schema:
        examples:
          - orders
        maxLength: 63
        type: string
    approval:
      example: k3m7q2xw4d
      in: path
      name: approval
      required: true
      schema:
        examples:
          - k3m7q2xw4d
        maxLength: 63
        type: string
    authority:
      example: root
      in: path
      name: authority
      required: true
      schema:
        maxLength: 63
        type: string
    backup:
      example: 20300131-120000
      in: path
      name: backup
      required: true
      schema:
        maxLength: 63
        type: string
    certificate:
      description: SHA-256 of the DER in hex
      example: 0194b2f3a6c17e5d9b3c4a8f60d2e1c7
      in: path
      name: certificate
      required: true
      schema:
        pattern: ^[0-9a-f]{64}$
        type: string
    channel:
      example: siem
      in: path
      name: channel
      required: true
      schema:
        examples:
          - siem
        maxLength: 63
        type: string
    cluster:
      example: prod-eu
      in: path
      name: cluster
      required: true
      schema:
        maxLength: 63
        type: string
    consistency:
      description: stale answers from this controller, linearizable as of now
      explode: false
      in: query
      name: consistency
      schema:
        default: stale
        enum:
          - stale
          - linearizable
        type: string
    controller:
      example: csm1
      in: path
      name: controller
      required: true
      schema:
        maxLength: 63
        type: string
    drill:
      example: leader-lost
      in: path
      name: drill
      required: true
      schema:
        maxLength: 32
        type: string
    file:
      example: report-1842
      in: path
      name: file
      required: true
      schema:
        examples:
          - report-1842
        maxLength: 63
        type: string
    filter:
      description: 'conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted'
      explode: false
      in: query
      name: filter
      schema:
        maxLength: 2048
        type: string
    finding:
      example: 5f0c9a7e41d2b386
      in: path
      name: finding
      required: true
      schema:
        examples:
          - 5f0c9a7e41d2b386
        maxLength: 63
        type: string
    hold:
      example: case-2027-14
      in: path
      name: hold
      required: true
      schema:
        examples:
          - case-2027-14
        maxLength: 63
        type: string
    issuer:
      example: eu-west-1
      in: path
      name: issuer
      required: true
      schema:
        maxLength: 63
        type: string
    job:
      example: backup-1842
      in: path
      name: job
      required: true
      schema:
        examples:
          - backup-1842
        maxLength: 63
        type: string
    node:
      example: n1
      in: path
      name: node
      required: true
      schema:
        maxLength: 63
        type: string
    orderBy:
      description: a field, or a field and desc
      explode: false
      in: query
      name: orderBy
      schema:
        maxLength: 64
        type: string
    pageSize:
      description: at most so many; 100 when 0
      explode: false
      in: query
      name: pageSize
      schema:
        format: int64
        maximum: 1000
        minimum: 0
        type: integer
    pageToken:
      description: nextPageToken of the page before; all other parameters must be the same
      explode: false
      in: query
      name: pageToken
      schema:
        maxLength: 1024
        type: string
    planOnly:
      description: check the request and return its plan; change nothing
      in: query
      name: planOnly
      schema:
        type: boolean
    profile:
      example: internal
      in: path
      name: profile
      required: true
      schema:
        examples:
          - internal
        maxLength: 63
        type: string
    provider:
      example: corp
      in: path
      name: provider
      required: true
      schema:
        examples:
          - corp
        maxLength: 63
        type: string
    report:
      example: expiry
      in: path
      name: report
      required: true
      schema:
        examples:
          - expiry
        maxLength: 63
        type: string
    request:
      example: "1"
      in: path
      name: request
      required: true
      schema:
        maxLength: 63
        type: string
    role:
      example: night-shift
      in: path
      name: role
      required: true
      schema:
        examples:
          - night-shift
        maxLength: 63
        type: string
    rollout:
      example: "1"
      in: path
      name: rollout
      required: true
      schema:
        maxLength: 63
        type: string
    rotation:
      example: "1"
      in: path
      name: rotation
      required: true
      schema:
        maxLength: 63
        type: string
    rule:
      example: application
      in: path
      name: rule
      required: true
      schema:
        maxLength: 63
        type: string
    run:
      example: "1"
      in: path
      name: run
      required: true
      schema:
        maxLength: 63
        type: string
    scan:
      example: office
      in: path
      name: scan
      required: true
      schema:
        examples:
          - office
        maxLength: 63
        type: string
    schedule:
      example: weekly-expiry
      in: path
      name: schedule
      required: true
      schema:
        examples:
          - weekly-expiry
        maxLength: 63
        type: string
    session:
      example: 4xq7tm2kd5hvw3yzr6bnc4fj7a
      in: path
      name: session
      required: true
      schema:
        examples:
          - 4xq7tm2kd5hvw3yzr6bnc4fj7a
        maxLength: 63
        type: string
    since:
      description: 'with watch: begin after this revision (of a list, or of the last event); 410 when it is too old'
      explode: false
      in: query
      name: since
      schema:
        format: int64
        minimum: 0
        type: integer
    tenant:
      description: a tenant; - reads across all
      example: default
      in: path
      name: tenant
      required: true
      schema:
        maxLength: 63
        type: string
    token:
      description: controller and token, with a dot between them
      example: a1b2c3
      in: path
      name: token
      required: true
      schema:
        maxLength: 127
        type: string
    trustDomain:
      example: internode
      in: path
      name: trustDomain
      required: true
      schema:
        maxLength: 63
        type: string
    user:
      description: the last segment of the user's name
      example: ada
      in: path
      name: user
      required: true
      schema:
        examples:
          - ada
        maxLength: 63
        type: string
    validateOnly:
      description: check, change nothing
      explode: false
      in: query
      name: validateOnly
      schema:
        type: boolean
    verbose:
      description: list each check
      explode: false
      in: query
      name: verbose
      schema:
        type: string
    version:
      description: '0: the newest'
      example: "1"
      in: path
      name: version
      required: true
      schema:
        format: int32
        minimum: 0
        type: integer
    watch:
      description: 'answer with server-sent events instead: {type, revision, object}'
      explode: false
      in: query
      name: watch
      schema:
        type: boolean
  responses:
    Conflict:
      content:
        application/problem+json:
          example:
            code: conflict
            detail: the cluster tenants/default/clusters/prod-eu exists already
            reason: cluster-exists
            status: 409
            title: Conflict
            type: urn:csm:problem:cluster-exists
          schema:
            $ref: '#/components/schemas/Problem'
      description: The resource exists already, or other work holds it.
    Exhausted:
      content:
        application/problem+json:
          example:
            code: exhausted
            detail: too many requests
            reason: rate-limit
            remedy: ask again in 1 s
            status: 429
            title: Too Many Requests
            type: urn:csm:problem:rate-limit
          schema:
            $ref: '#/components/schemas/Problem'
      description: A rate limit or quota is reached. Wait for the seconds in `Retry-After`.
      headers:
        Retry-After:
          description: seconds to wait
          schema:
            type: integer
    Gone:
      content:
        application/problem+json:
          example:
            code: stale
            detail: changes since revision 7 are no longer kept
            reason: gone
            status: 410
            title: Gone
            type: urn:csm:problem:gone
          schema:
            $ref: '#/components/schemas/Problem'
      description: The revision in `since` is too old. List again, and watch from the revision of the list.
    Internal:
      content:
        application/problem+json:
          example:
            code: internal
            detail: the controller failed to answer
            reason: internal
            status: 500
            title: Internal Server Error
            type: urn:csm:problem:internal
          schema:
            $ref: '#/components/schemas/Problem'
      description: The controller failed. Its log has the cause under `requestId`.
    Invalid:
      content:
        application/problem+json:
          example:
            code: invalid
            detail: there is no consistency "strong"
            reason: bad-consistency
            remedy: use stale or linearizable
            status: 400
            title: Bad Request
            type: urn:csm:problem:bad-consistency
          schema:
            $ref: '#/components/schemas/Problem'
      description: The request cannot succeed as it is. `errors` names wrong parameters and fields.
    NotFound:
      content:
        application/problem+json:
          example:
            code: not-found
            detail: there is no controller "csm9"
            reason: no-such-controller
            status: 404
            title: Not Found
            type: urn:csm:problem:no-such-controller
          schema:
            $ref: '#/components/schemas/Problem'
      description: The resource, or one that the request names, does not exist.
    Outdated:
      content:
        application/problem+json:
          example:
            code: stale
            detail: nodes or their names have changed since the plan
            reason: plan-hash
            status: 412
            title: Precondition Failed
            type: urn:csm:problem:plan-hash
          schema:
            $ref: '#/components/schemas/Problem'
      description: The ETag or the hash of the plan is outdated. Read or plan again.
    Refused:
      content:
        application/problem+json:
          example:
            code: refused
            detail: there is no verified backup
            reason: no-backup
            remedy: run `csm backup create --wait`
            status: 403
            title: Forbidden
            type: urn:csm:problem:no-backup
          schema:
            $ref: '#/components/schemas/Problem'
      description: A permission, policy, freeze or gate refused the request. Nothing changed.
    TooLarge:
      content:
        application/problem+json:
          example:
            code: invalid
            detail: the request is too large
            reason: too-large
            remedy: send less
            status: 413
            title: Request Entity Too Large
            type: urn:csm:problem:too-large
          schema:
            $ref: '#/components/schemas/Problem'
      description: The body or the address is too large.
    Unauthenticated:
      content:
        application/problem+json:
          example:
            code: unauthenticated
            detail: the client certificate expired on 2030-01-31
            reason: untrusted-peer
            status: 401
            title: Unauthorized
            type: urn:csm:problem:untrusted-peer
          schema:
            $ref: '#/components/schemas/Problem'
      description: The credentials are missing, wrong, expired or revoked.
    Unavailable:
      content:
        application/problem+json:
          example:
            code: unavailable
            detail: 'there is no quorum: 1 of 3 controllers answers'
            reason: no-quorum
            remedy: start csm2 or csm3
            status: 503
            title: Service Unavailable
            type: urn:csm:problem:no-quorum
          schema:
            $ref: '#/components/schemas/Problem'
      description: Nothing was done. Retry after `Retry-After`, or at another controller.
      headers:
        Retry-After:
          description: seconds to wait
          schema:
            type: integer
    UnknownOutcome:
      content:
        application/problem+json:
          example:
            code: unknown-outcome
            detail: the entry had been applied before
            reason: replayed
            remedy: ask again with the same id
            status: 504
            title: Gateway Timeout
            type: urn:csm:problem:replayed
          schema:
            $ref: '#/components/schemas/Problem'
      description: The change may or may not have been made. Retry with the same `Idempotency-Key`.
  schemas:
    APIKey:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        expireTime:
          format: date-time
          type: string
        key:
          description: 'the secret, for the header Authorization: Bearer; shown only at creation'
          type: string
        label:
          examples:
            - deploy pipeline
          type: string
        lastUseTime:
          description: accurate to an hour
          format: date-time
          type: string
        name:
          examples:
            - system/apiKeys/7hq2mc4xk5tdw3yz
          type: string
        permissions:
          items:
            type: string
          type:
            - array
            - "null"
        revision:
          format: int64
          minimum: 0
          type: integer
        scope:
          examples:
            - tenants/default
          type: string
        state:
          enum:
            - active
            - expired
          type: string
        subject:
          description: the key has the roles of this subject, within its limits
          examples:
            - user:ci
          type: string
        user:
          examples:
            - system/users/ci
          type: string
      required:
        - name
        - revision
        - label
        - user
        - subject
        - state
        - createTime
        - expireTime
      type: object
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
    AccessCheck:
      additionalProperties: false
      properties:
        name:
          description: full name of a resource, a collection or a scope
          examples:
            - tenants/default/clusters/prod-eu
          maxLength: 512
          minLength: 1
          type: string
        permission:
          examples:
            - node:renew
          maxLength: 128
          type: string
      required:
        - permission
        - name
      type: object
    AccessChecks:
      additionalProperties: false
      properties:
        checks:
          examples:
            - - name: tenants/default/clusters/prod-eu
                permission: node:renew
          items:
            $ref: '#/components/schemas/AccessCheck'
          maxItems: 100
          minItems: 1
          type:
            - array
            - "null"
      required:
        - checks
      type: object
    AccessExplanation:
      additionalProperties: false
      properties:
        allowed:
          type: boolean
        bindings:
          description: what each binding of the subject and its groups contributes
          items:
            $ref: '#/components/schemas/BindingVerdict'
          type:
            - array
            - "null"
        roles:
          description: the built-in roles that have the permission
          items:
            type: string
          type:
            - array
            - "null"
        subject:
          type: string
        within:
          description: 'if not allowed: the scopes of the same tenant or cluster in which the permission holds'
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - subject
        - bindings
        - roles
        - allowed
      type: object
    AccessResult:
      additionalProperties: false
      properties:
        allowed:
          type: boolean
        within:
          description: 'if not allowed: the scopes of the same tenant or cluster in which the permission holds'
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - allowed
      type: object
    AccessResults:
      additionalProperties: false
      properties:
        results:
          items:
            $ref: '#/components/schemas/AccessResult'
          type:
            - array
            - "null"
      required:
        - results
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
          description: 'PEM, or PKCS#7 in PEM or base64: the cross-certificate, what is above it, and the root, in any order'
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
          description: 'how it knows its region: config (agent.yaml), datacenter, nearest'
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
    Alert:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        items:
          description: the certificates that expire first
          items:
            type: string
          type:
            - array
            - "null"
        name:
          examples:
            - tenants/default/alerts/3f1c9a0d5b7e2468
          type: string
        remedy:
          type: string
        resource:
          examples:
            - tenants/default/applications/orders
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        severity:
          enum:
            - info
            - low
            - medium
            - high
            - critical
          type: string
        summary:
          examples:
            - 'application default/orders: a certificate expires within 14d'
          type: string
        type:
          description: the type of a health condition, or of an expiry warning
          examples:
            - certificate-expires
          type: string
      required:
        - name
        - type
        - severity
        - resource
        - summary
        - createTime
        - revision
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
          $ref: '#/components/schemas/Rule'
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
          $ref: '#/components/schemas/Rule'
          description: which names a node may get without a person's approval; without it each join is asked
      required:
        - pem
        - owner
        - reason
        - expireTime
      type: object
    Anomaly:
      additionalProperties: false
      properties:
        count:
          description: events in the five minutes from startTime
          format: double
          type: number
        resource:
          examples:
            - tenants/default
          type: string
        score:
          description: from 0.5 to 1
          format: double
          type: number
        series:
          examples:
            - revocations
          type: string
        startTime:
          format: date-time
          type: string
        usual:
          description: mean of the series' earlier samples
          format: double
          type: number
      required:
        - resource
        - series
        - startTime
        - count
        - usual
        - score
      type: object
    Application:
      additionalProperties: false
      properties:
        authority:
          description: the only authority that the owners may use; any of the tenant if empty
          examples:
            - main
          maxLength: 256
          type: string
        createTime:
          format: date-time
          type: string
        description:
          examples:
            - Order service
          maxLength: 256
          type: string
        dns:
          description: host names; *.DOMAIN stands for every name below DOMAIN
          examples:
            - - orders.example.com
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        etag:
          type: string
        ips:
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        name:
          examples:
            - tenants/default/applications/orders
          type: string
        owners:
          description: subjects; each also needs the role developer
          examples:
            - - user:alice
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        revision:
          format: int64
          minimum: 0
          type: integer
        templates:
          description: the only templates that the owners may use; any if empty
          items:
            type: string
          maxItems: 16
          type:
            - array
            - "null"
        updateTime:
          format: date-time
          type: string
        uris:
          description: a new application without any gets its SPIFFE ID
          items:
            type: string
          maxItems: 8
          type:
            - array
            - "null"
        warnings:
          description: 'in the answer to a change: owners who cannot get certificates yet'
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
        - updateTime
      type: object
    ApplicationBody:
      additionalProperties: false
      properties:
        authority:
          description: the only authority that the owners may use; any of the tenant if empty
          examples:
            - main
          maxLength: 256
          type: string
        description:
          examples:
            - Order service
          maxLength: 256
          type: string
        dns:
          description: host names; *.DOMAIN stands for every name below DOMAIN
          examples:
            - - orders.example.com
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
        owners:
          description: subjects; each also needs the role developer
          examples:
            - - user:alice
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        templates:
          description: the only templates that the owners may use; any if empty
          items:
            type: string
          maxItems: 16
          type:
            - array
            - "null"
        uris:
          description: a new application without any gets its SPIFFE ID
          items:
            type: string
          maxItems: 8
          type:
            - array
            - "null"
      type: object
    Approval:
      additionalProperties: false
      properties:
        action:
          examples:
            - issue
          type: string
        createTime:
          format: date-time
          type: string
        decideTime:
          format: date-time
          type: string
        decider:
          examples:
            - user:sam
          type: string
        decisionReason:
          type: string
        etag:
          type: string
        expireTime:
          description: a pending request must be decided by then, and an approved one run
          format: date-time
          type: string
        name:
          examples:
            - tenants/acme/approvals/k3m7q2xw4d
          type: string
        plan:
          $ref: '#/components/schemas/ChangePlan'
        reason:
          description: the requester's reason
          type: string
        request:
          $ref: '#/components/schemas/HeldRequest'
          description: the requester sends it again, with the headers CSM-Approval and CSM-Plan
        requester:
          examples:
            - user:dana
          type: string
        result:
          description: name of the resource in the response, such as the certificate
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        state:
          enum:
            - pending
            - approved
            - denied
            - cancelled
            - expired
            - used
          type: string
        useTime:
          format: date-time
          type: string
      required:
        - name
        - etag
        - revision
        - state
        - action
        - requester
        - createTime
        - expireTime
        - plan
        - request
      type: object
    ApprovalDecision:
      additionalProperties: false
      properties:
        reason:
          description: the requester sees it; a denial needs one
          examples:
            - change 4711
          maxLength: 1024
          type: string
      type: object
    ApprovalRules:
      additionalProperties: false
      properties:
        actions:
          description: change-policy, export-key, remediate, retire-root, shred, sign-ca
          examples:
            - - shred
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        etag:
          type: string
        expireAfter:
          description: time to decide, and then to run the request; 5m to 30d, default 24h
          examples:
            - 24h
          maxLength: 32
          type: string
        name:
          examples:
            - tenants/acme/approvalRules
          type: string
        templates:
          description: templates whose certificates need approval; * for all
          examples:
            - - server
          items:
            type: string
          maxItems: 128
          type:
            - array
            - "null"
      required:
        - name
        - etag
      type: object
    ApprovalRulesBody:
      additionalProperties: false
      properties:
        actions:
          description: change-policy, export-key, remediate, retire-root, shred, sign-ca
          examples:
            - - shred
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        expireAfter:
          description: time to decide, and then to run the request; 5m to 30d, default 24h
          examples:
            - 24h
          maxLength: 32
          type: string
        templates:
          description: templates whose certificates need approval; * for all
          examples:
            - - server
          items:
            type: string
          maxItems: 128
          type:
            - array
            - "null"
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
    ArchiveSegment:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        kind:
          enum:
            - certificates
            - audit
            - audit-hashes
          examples:
            - certificates
          type: string
        name:
          examples:
            - system/archiveSegments/5f1c0e5a99d0b3c78c1f0e5a99d0b3c7
          type: string
        newestTime:
          description: latest one; the retention period of the segment counts from it
          format: date-time
          type: string
        oldestTime:
          description: earliest expiry of a certificate, or time of an event
          format: date-time
          type: string
        records:
          description: a record of audit-hashes covers 256 events
          examples:
            - 500
          format: int64
          type: integer
        size:
          description: bytes
          examples:
            - 2031616
          format: int64
          type: integer
        state:
          description: 'shredded: its key was destroyed'
          enum:
            - stored
            - shredded
          examples:
            - stored
          type: string
        tenant:
          description: empty for records of the system
          examples:
            - acme
          type: string
      required:
        - name
        - state
        - kind
        - records
        - size
        - oldestTime
        - newestTime
        - createTime
      type: object
    ArchiveUsage:
      additionalProperties: false
      properties:
        bytes:
          examples:
            - 23400000
          format: int64
          type: integer
        records:
          examples:
            - 5840
          format: int64
          type: integer
        segments:
          examples:
            - 12
          format: int64
          type: integer
      required:
        - segments
        - records
        - bytes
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
    Assessment:
      additionalProperties: false
      properties:
        disclaimer:
          type: string
        name:
          examples:
            - tenants/default/assessment
          type: string
        profiles:
          items:
            $ref: '#/components/schemas/ProfileResult'
          type:
            - array
            - "null"
        rules:
          items:
            $ref: '#/components/schemas/RuleResult'
          type:
            - array
            - "null"
        time:
          description: when it began; absent if the tenant has not been assessed yet
          format: date-time
          type: string
      required:
        - name
        - disclaimer
        - profiles
        - rules
      type: object
    AuditAction:
      additionalProperties: false
      properties:
        description:
          type: string
        name:
          examples:
            - key.export
          type: string
        security:
          type: boolean
        severity:
          description: the usual one; an event may have a worse one
          enum:
            - info
            - low
            - medium
            - high
            - critical
          type: string
      required:
        - name
        - severity
        - security
        - description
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
    AuditCheckpoint:
      additionalProperties: false
      properties:
        note:
          description: the signed note (c2sp.org/tlog-checkpoint); keep it outside CSM
          type: string
        signers:
          description: names of the controllers
          items:
            type: string
          type:
            - array
            - "null"
        size:
          description: number of events that it covers
          format: int64
          minimum: 0
          type: integer
        time:
          format: date-time
          type: string
      required:
        - size
        - time
        - signers
        - note
      type: object
    AuditCustody:
      additionalProperties: false
      properties:
        certificates:
          description: the certificate itself, or the certificates of the key
          items:
            $ref: '#/components/schemas/CustodyCertificate'
          type:
            - array
            - "null"
        entries:
          description: oldest first
          items:
            $ref: '#/components/schemas/AuditEntry'
          type:
            - array
            - "null"
        name:
          type: string
        truncated:
          description: there are more entries; search the log for them
          type: boolean
      required:
        - name
        - certificates
        - entries
      type: object
    AuditEntry:
      additionalProperties: false
      properties:
        action:
          description: type of the event; see /v1/system/auditActions
          examples:
            - cluster.create
          type: string
        actor:
          examples:
            - user:alice
          type: string
        after:
          additionalProperties:
            type: string
          description: changed values as they became
          type: object
        before:
          additionalProperties:
            type: string
          description: changed values as they were
          type: object
        command:
          description: raft command that made the change; empty if there was none
          type: string
        correlationId:
          type: string
        count:
          description: number of events that this one summarises
          format: int64
          type: integer
        details:
          additionalProperties:
            type: string
          type: object
        id:
          description: unique, also across restores
          type: string
        message:
          type: string
        name:
          examples:
            - system/auditEntries/4711
          type: string
        reason:
          description: what the caller gave as the reason
          type: string
        refused:
          description: why the result is not ok; empty when it is
          type: string
        refusedReason:
          description: the same as a stable word
          examples:
            - not-allowed
          type: string
        related:
          description: more resources whose history includes the event
          items:
            type: string
          type:
            - array
            - "null"
        resource:
          examples:
            - tenants/default/clusters/prod-eu
          type: string
        result:
          enum:
            - ok
            - denied
            - refused
            - failed
          type: string
        revision:
          description: raft index of the command that recorded it
          format: int64
          minimum: 0
          type: integer
        security:
          description: of interest to a security team
          type: boolean
        seq:
          description: position in the log, for proofs; absent until an upgrade has sealed the entry
          examples:
            - 815
          format: int64
          minimum: 0
          type: integer
        severity:
          enum:
            - info
            - low
            - medium
            - high
            - critical
          type: string
        source:
          description: IP address of the caller
          examples:
            - 192.0.2.7
          type: string
        tenant:
          type: string
        time:
          format: date-time
          type: string
        touched:
          items:
            $ref: '#/components/schemas/AuditChange'
          type:
            - array
            - "null"
      required:
        - name
        - id
        - revision
        - time
        - action
        - severity
        - result
        - actor
        - command
        - touched
      type: object
    AuditKey:
      additionalProperties: false
      properties:
        controller:
          type: string
        createTime:
          format: date-time
          type: string
        key:
          description: verifier key of signed notes, Ed25519
          type: string
      required:
        - controller
        - key
        - createTime
      type: object
    AuditLog:
      additionalProperties: false
      properties:
        checkpoint:
          $ref: '#/components/schemas/AuditCheckpoint'
          description: the newest that a majority of the voters has signed
        keys:
          description: all keys that ever signed a checkpoint
          items:
            $ref: '#/components/schemas/AuditKey'
          type:
            - array
            - "null"
        size:
          description: number of events
          format: int64
          minimum: 0
          type: integer
      required:
        - size
        - keys
      type: object
    AuditProof:
      additionalProperties: false
      properties:
        hashes:
          description: in base64, from the leaves to the root
          items:
            type: string
          type:
            - array
            - "null"
        record:
          description: 'of an inclusion proof: the event as a line of an export'
          type: string
      required:
        - hashes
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
            $ref: '#/components/schemas/Issuer'
          type:
            - array
            - "null"
        keyProtection:
          description: 'hsm, vault: its keys never leave an HSM, or Vault'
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
          description: 'hybrid: a post-quantum key signs beside the classical one'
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
    BeginWebauthnLoginRequest:
      additionalProperties: false
      properties:
        mfaToken:
          examples:
            - JGQ0…
          maxLength: 65536
          type: string
      required:
        - mfaToken
      type: object
    Binding:
      additionalProperties: false
      properties:
        role:
          type: string
        scope:
          type: string
        subject:
          type: string
      required:
        - subject
        - role
        - scope
      type: object
    BindingVerdict:
      additionalProperties: false
      properties:
        allows:
          type: boolean
        reason:
          examples:
            - the resource is outside the scope
          type: string
        role:
          type: string
        scope:
          type: string
        subject:
          type: string
      required:
        - allows
        - reason
        - subject
        - role
        - scope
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
          description: 'of a delta list: it completes every complete list with this number or a higher one'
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
            $ref: '#/components/schemas/CRL'
          type:
            - array
            - "null"
      required:
        - items
      type: object
    CapacityForecast:
      additionalProperties: false
      properties:
        limits:
          items:
            $ref: '#/components/schemas/LimitForecast'
          type:
            - array
            - "null"
        renewals:
          description: renewals of node certificates on each of the next 90 days
          items:
            $ref: '#/components/schemas/DayEstimate'
          type:
            - array
            - "null"
      required:
        - limits
        - renewals
      type: object
    Certificate:
      additionalProperties: false
      properties:
        actor:
          description: who asked for it
          type: string
        algorithm:
          type: string
        archived:
          description: it has moved to the archive, and can no longer be revoked
          type: boolean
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
          description: 'PEM: the certificate, what is above it, and the root last, as :install takes it'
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
          description: 'levels of CAs that may stand below it; absent: any number'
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
    ChangeOwnPasswordRequest:
      additionalProperties: false
      properties:
        currentPassword:
          description: not after a link
          format: password
          maxLength: 1024
          type: string
        newPassword:
          examples:
            - tulip gravel moon tax
          format: password
          maxLength: 1024
          type: string
      required:
        - newPassword
      type: object
    ChangePlan:
      additionalProperties: false
      properties:
        action:
          description: kind of request, if a tenant can require approval for it
          examples:
            - shred
          type: string
        effects:
          description: what the change does, one plain-text line each
          items:
            type: string
          type:
            - array
            - "null"
        grave:
          description: 'a click or --yes is not enough: the user types the resource''s short name'
          type: boolean
        hash:
          description: send it in the header CSM-Plan to confirm this plan
          examples:
            - 8c1f0e5a99d0b3c7
          type: string
        name:
          description: resource that changes
          examples:
            - tenants/default/clusters/prod-eu
          type: string
        needsApproval:
          description: a second person must approve the request
          type: boolean
        template:
          description: template of the requested certificate
          examples:
            - payments
          type: string
        verb:
          description: what is done; verb and name together are the plan's title
          examples:
            - freeze
          type: string
      required:
        - verb
        - name
        - effects
        - grave
        - hash
      type: object
    Channel:
      additionalProperties: false
      properties:
        caCertificates:
          type: string
        clientCertificate:
          type: string
        createTime:
          format: date-time
          type: string
        deliverTime:
          description: when a message was last delivered
          format: date-time
          type: string
        etag:
          type: string
        failTime:
          description: since when delivery fails
          format: date-time
          type: string
        from:
          type: string
        name:
          examples:
            - system/channels/siem
          type: string
        nextEvent:
          description: position in the audit log at which delivery continues
          format: int64
          minimum: 0
          type: integer
        problem:
          description: why delivery fails
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        rules:
          description: the channel delivers an event that matches any rule
          items:
            $ref: '#/components/schemas/ChannelRule'
          type:
            - array
            - "null"
        state:
          enum:
            - ok
            - failing
          type: string
        to:
          items:
            type: string
          type:
            - array
            - "null"
        type:
          enum:
            - email
            - webhook
            - slack
            - pagerduty
            - syslog
            - cef
            - ocsf
          type: string
        updateTime:
          format: date-time
          type: string
        url:
          examples:
            - tls://siem.example.net:6514
          type: string
        username:
          type: string
      required:
        - name
        - etag
        - revision
        - createTime
        - updateTime
        - type
        - rules
        - state
        - nextEvent
      type: object
    ChannelChange:
      additionalProperties: false
      properties:
        caCertificates:
          description: PEM; replaces the trusted roots of the controller's machine
          maxLength: 32768
          type: string
        clientCertificate:
          description: PEM
          maxLength: 16384
          type: string
        clientKey:
          description: PEM, at most 16 KiB
          type: string
          writeOnly: true
        from:
          description: 'email: sender'
          maxLength: 320
          type: string
        rules:
          description: replaces all rules
          items:
            $ref: '#/components/schemas/ChannelRule'
          maxItems: 32
          type: array
        secret:
          description: SMTP password, signing secret, Slack URL, PagerDuty key or OCSF token; at most 4 KiB
          type: string
          writeOnly: true
        to:
          description: 'email: recipients'
          items:
            type: string
          maxItems: 50
          type: array
        url:
          description: not for slack; optional for pagerduty
          examples:
            - tls://siem.example.net:6514
          maxLength: 2048
          type: string
        username:
          description: 'email: SMTP login'
          maxLength: 320
          type: string
      type: object
    ChannelRule:
      additionalProperties: false
      properties:
        owners:
          description: owners of the application or certificate that the event is about
          examples:
            - - group:orders
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        resources:
          description: full names; each includes what is below it
          examples:
            - - tenants/acme/clusters/prod-eu
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        severity:
          description: at least info, low, medium, high or critical; the default depends on the type of the channel
          examples:
            - high
          maxLength: 16
          type: string
        tenants:
          examples:
            - - acme
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        types:
          description: types of events, their nouns, or types of alerts
          examples:
            - - alert
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
      type: object
    ChannelTest:
      additionalProperties: false
      properties:
        channel:
          examples:
            - system/channels/siem
          type: string
        controller:
          description: the controller that sent the message
          examples:
            - csm1
          type: string
      required:
        - channel
        - controller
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
            $ref: '#/components/schemas/Client'
          type:
            - array
            - "null"
        looks:
          items:
            $ref: '#/components/schemas/Look'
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
            $ref: '#/components/schemas/Condition'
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
          $ref: '#/components/schemas/Freeze'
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
          $ref: '#/components/schemas/Release'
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
    ComplianceChoices:
      additionalProperties: false
      properties:
        automatic:
          description: 'actions that run unasked: renew, rollout, revoke'
          examples:
            - - renew
          items:
            type: string
          maxItems: 3
          type:
            - array
            - "null"
        budget:
          description: automatic remediations in 24 hours
          examples:
            - 5
          format: int64
          maximum: 100
          minimum: 1
          type: integer
        enforced:
          description: built-in profiles whose rules raise findings
          examples:
            - - baseline
          items:
            type: string
          maxItems: 16
          type:
            - array
            - "null"
      required:
        - enforced
        - automatic
        - budget
      type: object
    ComplianceDocument:
      additionalProperties: false
      properties:
        document:
          description: YAML
          examples:
            - '{title: Ours, controls: [{id: a, title: MFA, rules: [access-mfa]}]}'
          type: string
        file:
          description: the name that errors give the document
          maxLength: 256
          type: string
      required:
        - document
      type: object
    ComplianceProfile:
      additionalProperties: false
      properties:
        builtIn:
          type: boolean
        document:
          description: YAML
          type: string
        name:
          examples:
            - tenants/default/complianceProfiles/pci-dss
          type: string
        title:
          type: string
      required:
        - name
        - title
        - builtIn
        - document
      type: object
    ComplianceSettings:
      additionalProperties: false
      properties:
        automatic:
          description: 'actions that run unasked: renew, rollout, revoke'
          examples:
            - - renew
          items:
            type: string
          maxItems: 3
          type:
            - array
            - "null"
        budget:
          description: automatic remediations in 24 hours
          examples:
            - 5
          format: int64
          maximum: 100
          minimum: 1
          type: integer
        enforced:
          description: built-in profiles whose rules raise findings
          examples:
            - - baseline
          items:
            type: string
          maxItems: 16
          type:
            - array
            - "null"
        name:
          type: string
        needsApproval:
          description: each remediation needs a second person, so none runs automatically
          type: boolean
        stoppedBy:
          description: the failed remediation that has stopped the automatic ones
          type: string
      required:
        - name
        - needsApproval
        - enforced
        - automatic
        - budget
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
          description: 'store it concerns; empty: the whole node'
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
    ConfirmTotpRequest:
      additionalProperties: false
      properties:
        code:
          examples:
            - "287082"
          maxLength: 64
          type: string
        label:
          examples:
            - phone
          maxLength: 64
          type: string
        token:
          examples:
            - JGQ0…
          maxLength: 8192
          type: string
      required:
        - token
        - code
      type: object
    ConfirmWebauthnRequest:
      additionalProperties: false
      properties:
        credential:
          additionalProperties: {}
          description: the PublicKeyCredential as JSON
          examples:
            - id: Xq3…
          type: object
        label:
          examples:
            - blue key
          maxLength: 64
          type: string
        token:
          examples:
            - JGQ0…
          maxLength: 8192
          type: string
      required:
        - token
        - credential
      type: object
    ControlResult:
      additionalProperties: false
      properties:
        id:
          examples:
            - 4.2.1
          type: string
        manual:
          description: what CSM cannot know; such a control is never met
          type: string
        result:
          enum:
            - met
            - not-met
            - unknown
          type: string
        rules:
          description: IDs of the rules that give evidence
          items:
            type: string
          type:
            - array
            - "null"
        title:
          type: string
      required:
        - id
        - title
        - result
        - rules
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
          description: time since its last contact with a leader; negative when unknown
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
          description: 'pending, approved, unsealed; or as a member: leader, voter, non-voter (a standby), reader (never votes)'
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
          description: pin of the system CA, for the joining controller
          type: string
        controller:
          description: the only controller that may use it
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
          description: 'hsm, vault: the keys of the authority never leave an HSM, or Vault, and it never accepts another key; default any'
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
          description: 'who signs the issuing CAs, whose root is then the root of the authority: ca:AUTHORITY or ca:AUTHORITY/ISSUER is another authority, with its full name that of another tenant; vault:MOUNT is the PKI engine of Vault at MOUNT, vault:MOUNT/issuer/NAME one of its issuers. Default a root made here'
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
        secondKey:
          description: 'post-quantum key of the root: ML-DSA-65 (default) or ML-DSA-87'
          maxLength: 16
          type: string
        signatures:
          description: 'hybrid: a post-quantum key signs beside the classical one; default hybrid, but classical in FIPS mode, under Vault or a CA that is no hybrid root, and with keys in Vault'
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
          description: 'who signs it: ca:AUTHORITY is another authority, vault:MOUNT or vault:MOUNT/issuer/NAME a PKI engine of Vault; default the root of the authority, or the engine that signed its last issuing CA'
          maxLength: 256
          type: string
        region:
          maxLength: 63
          type: string
      required:
        - region
      type: object
    CreateLoginLinkRequest:
      additionalProperties: false
      properties:
        ttl:
          description: lifetime; 1h by default, 7d at most
          examples:
            - 24h
          maxLength: 32
          type: string
      type: object
    CreateUserRequest:
      additionalProperties: false
      properties:
        displayName:
          examples:
            - Ada Lovelace
          maxLength: 256
          type: string
        email:
          examples:
            - ada@example.org
          maxLength: 254
          type: string
        password:
          description: 'default: no password'
          format: password
          maxLength: 1024
          type: string
        temporary:
          description: the user must choose a new password at the first login
          type: boolean
        username:
          description: printable characters except a slash
          examples:
            - ada
          maxLength: 400
          type: string
      required:
        - username
      type: object
    CrossCertificate:
      additionalProperties: false
      properties:
        chain:
          description: 'PEM: the cross-certificate and the CAs above it, without the root: what a server sends after its own CAs'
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
          description: 'names that certificates below may have: DNS:corp.example, IP:10.0.0.0/8, URI:.corp.example; default all'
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
    CustodyCertificate:
      additionalProperties: false
      properties:
        issuer:
          type: string
        keySha256:
          type: string
        name:
          type: string
        notAfter:
          format: date-time
          type: string
        serial:
          type: string
        state:
          type: string
        subject:
          type: string
      required:
        - name
        - subject
        - serial
        - issuer
        - keySha256
        - state
        - notAfter
      type: object
    CycleLinksBody:
      additionalProperties: false
      properties:
        reason:
          maxLength: 1024
          type: string
      type: object
    DailyFigures:
      additionalProperties: false
      properties:
        accepted:
          description: findings with an exception
          format: int64
          type: integer
        certificates:
          description: in the inventory, without those that nodes have replaced
          format: int64
          type: integer
        classical:
          description: neither hybrid nor post-quantum
          format: int64
          type: integer
        day:
          description: in UTC
          examples:
            - "2026-12-24"
          type: string
        expired:
          description: expired and still in use
          format: int64
          type: integer
        expiring:
          description: within 30 days
          format: int64
          type: integer
        findings:
          additionalProperties:
            format: int64
            type: integer
          description: open findings by level of risk
          type: object
        profiles:
          additionalProperties:
            $ref: '#/components/schemas/Tally'
          description: results of the controls, by profile
          type: object
        unmanaged:
          format: int64
          type: integer
      required:
        - day
        - certificates
        - unmanaged
        - expired
        - expiring
        - classical
        - findings
        - accepted
        - profiles
      type: object
    DailyFiguresList:
      additionalProperties: false
      properties:
        days:
          description: oldest first; a day on which no controller led is missing
          items:
            $ref: '#/components/schemas/DailyFigures'
          type:
            - array
            - "null"
      required:
        - days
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
          description: 'who can open it: controllers, and the recovery share'
          format: int64
          type: integer
        scope:
          description: 'what it encrypts: a tenant, or system'
          type: string
        state:
          description: 'retired: it still opens older content'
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
    DayEstimate:
      additionalProperties: false
      properties:
        expected:
          format: double
          type: number
        high:
          format: double
          type: number
        low:
          format: double
          type: number
        startTime:
          format: date-time
          type: string
      required:
        - startTime
        - low
        - expected
        - high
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
    DeviceInputBody:
      additionalProperties: false
      properties:
        deviceToken:
          description: leave out to start a login
          maxLength: 8192
          type: string
      type: object
    DeviceLogin:
      additionalProperties: false
      properties:
        accessToken:
          description: a JWT to send as a bearer token; not with cookies
          type: string
        deviceToken:
          description: send it with each poll, for expiresIn seconds
          type: string
        expiresIn:
          description: lifetime of the access token, in seconds
          examples:
            - 300
          format: int64
          type: integer
        interval:
          description: seconds between two polls
          examples:
            - 5
          format: int64
          type: integer
        mfaMethods:
          items:
            enum:
              - totp
              - webauthn
              - recovery
            type: string
          type:
            - array
            - "null"
        mfaToken:
          description: pass it to /v1/auth:verify within five minutes
          type: string
        refreshToken:
          description: works once, at /v1/auth:refresh; left out with cookies
          type: string
        required:
          description: what the user must do first
          enum:
            - changePassword
            - enrolMfa
          type: string
        sessionExpireTime:
          description: when the session ends, even if it is refreshed
          format: date-time
          type: string
        source:
          examples:
            - local
          type: string
        state:
          description: 'slowDown: poll 5 s slower'
          enum:
            - pending
            - slowDown
            - loggedIn
            - mfaRequired
          type: string
        user:
          examples:
            - system/users/ada
          type: string
        userCode:
          description: to enter at verificationUri
          examples:
            - WDJB-MJHT
          type: string
        username:
          examples:
            - ada
          type: string
        verificationUri:
          examples:
            - https://sso.example.net/device
          type: string
        verificationUriComplete:
          description: verificationUri with the code filled in
          type: string
      required:
        - state
      type: object
    Diagnosis:
      additionalProperties: false
      properties:
        connectedNodes:
          description: nodes whose agent is connected
          examples:
            - 12
          format: int64
          type: integer
        findings:
          description: worst first
          items:
            $ref: '#/components/schemas/DoctorFinding'
          type:
            - array
            - "null"
        firstExpiry:
          description: when the first certificate in the nodes' stores expires
          format: date-time
          type: string
        nodes:
          description: nodes that were examined
          examples:
            - 12
          format: int64
          type: integer
      required:
        - findings
        - nodes
        - connectedNodes
      type: object
    DirectoryUser:
      additionalProperties: false
      properties:
        disabled:
          description: the directory marks the account as disabled or expired
          type: boolean
        displayName:
          examples:
            - Alice Example
          type: string
        dn:
          examples:
            - uid=alice,ou=people,dc=example,dc=net
          type: string
        email:
          examples:
            - alice@example.net
          type: string
        groups:
          description: as role bindings name them
          examples:
            - - group:corp/dbas
          items:
            type: string
          type:
            - array
            - "null"
        subject:
          description: how role bindings name the user
          examples:
            - user:corp/alice
          type: string
      required:
        - subject
        - dn
        - disabled
        - groups
      type: object
    DoctorFinding:
      additionalProperties: false
      properties:
        check:
          description: the part of csm check that it belongs to
          examples:
            - expiry
          type: string
        code:
          description: stable word for the kind of finding
          examples:
            - leaf-expires
          type: string
        message:
          examples:
            - the certificate of store node expires in 6d
          type: string
        next:
          description: what to do next
          examples:
            - csm node renew prod-eu/n7 --wait
          type: string
        resource:
          description: full name
          examples:
            - tenants/default/clusters/prod-eu/nodes/n7
          type: string
        runbook:
          format: uri
          type: string
        severity:
          enum:
            - critical
            - warning
            - info
          type: string
        subject:
          description: the resource as csm shows it
          examples:
            - prod-eu/n7
          type: string
      required:
        - severity
        - code
        - check
        - message
      type: object
    Drill:
      additionalProperties: false
      properties:
        lastRun:
          $ref: '#/components/schemas/DrillRun'
        name:
          type: string
        schedule:
          $ref: '#/components/schemas/Schedule'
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
            $ref: '#/components/schemas/Blocker'
          type:
            - array
            - "null"
        duties:
          description: what each controller does
          items:
            $ref: '#/components/schemas/Duty'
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
          $ref: '#/components/schemas/Scenario'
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
            $ref: '#/components/schemas/RegionReport'
          type:
            - array
            - "null"
        timeline:
          items:
            $ref: '#/components/schemas/Moment'
          type:
            - array
            - "null"
      required:
        - regions
        - lost
        - problems
        - timeline
      type: object
    DrillRequest:
      additionalProperties: false
      properties:
        controller:
          description: 'that fails; default: the leader'
          maxLength: 63
          type: string
        delay:
          description: 'slow-link: how late each message comes, up to 500ms'
          maxLength: 16
          type: string
        for:
          description: how long it fails, 1s to 1m
          maxLength: 16
          type: string
        handOver:
          description: 'leader-lost: the leader only hands over'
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
            $ref: '#/components/schemas/Duty'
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
          $ref: '#/components/schemas/DrillReport'
        revision:
          format: int64
          minimum: 0
          type: integer
        scenario:
          $ref: '#/components/schemas/Scenario'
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
          description: 'it does the work of the drill: restore, or sign without the token'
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
    Expiries:
      additionalProperties: false
      properties:
        weeks:
          description: 13 weeks, starting now
          items:
            $ref: '#/components/schemas/ExpiryWeek'
          type:
            - array
            - "null"
      required:
        - weeks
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
    ExpiryCalendar:
      additionalProperties: false
      properties:
        days:
          description: only days on which a certificate expires
          items:
            $ref: '#/components/schemas/ExpiryDay'
          type:
            - array
            - "null"
        month:
          examples:
            - 2027-01
          type: string
      required:
        - month
        - days
      type: object
    ExpiryDay:
      additionalProperties: false
      properties:
        date:
          examples:
            - "2027-01-14"
          type: string
        issued:
          format: int64
          type: integer
        managed:
          format: int64
          type: integer
        unmanaged:
          format: int64
          type: integer
      required:
        - date
        - managed
        - issued
        - unmanaged
      type: object
    ExpiryWeek:
      additionalProperties: false
      properties:
        applications:
          description: other certificates that are not revoked, without CAs
          examples:
            - 3
          format: int64
          type: integer
        nodes:
          description: certificates that are in the stores of nodes
          examples:
            - 12
          format: int64
          type: integer
        startTime:
          format: date-time
          type: string
      required:
        - startTime
        - nodes
        - applications
      type: object
    ExplainAccessBody:
      additionalProperties: false
      properties:
        groups:
          description: 'with subject: its groups in a directory, which CSM learns only at a login'
          items:
            type: string
          maxItems: 2000
          type:
            - array
            - "null"
        name:
          description: full name of a resource, a collection or a scope
          examples:
            - tenants/default/clusters/prod-eu
          maxLength: 512
          minLength: 1
          type: string
        permission:
          examples:
            - node:renew
          maxLength: 128
          type: string
        subject:
          description: another subject than the caller; needs roleBinding:list on the resource
          maxLength: 512
          type: string
      required:
        - permission
        - name
      type: object
    Explanation:
      additionalProperties: false
      properties:
        awaits:
          items:
            $ref: '#/components/schemas/Reason'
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
          description: 'of a truststore: 6 or more characters of ASCII'
          maxLength: 128
          type: string
        root:
          description: the root too, at the end of the chain
          type: boolean
      type: object
    ExportPart:
      additionalProperties: false
      properties:
        paged:
          description: it takes pageSize and pageToken
          type: boolean
        path:
          description: below the tenant's name; * stands for each item of the collection before it
          examples:
            - clusters/*/nodes
          type: string
      required:
        - path
        - paged
      type: object
    Factor:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        id:
          examples:
            - k3v9q2ma
          type: string
        kind:
          enum:
            - totp
            - webauthn
          type: string
        label:
          examples:
            - phone
          type: string
        lastUseTime:
          format: date-time
          type: string
      required:
        - id
        - kind
        - label
        - createTime
      type: object
    FailureCause:
      additionalProperties: false
      properties:
        code:
          examples:
            - frozen
          type: string
        message:
          type: string
        remedy:
          type: string
      required:
        - code
        - message
        - remedy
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
          description: 'store that it concerns; empty: the whole node'
          type: string
      required:
        - code
        - severity
        - message
      type: object
    FindingAcceptance:
      additionalProperties: false
      properties:
        duration:
          description: from now; at most 366d
          examples:
            - 30d
          maxLength: 32
          minLength: 1
          type: string
        reason:
          examples:
            - replaced in March
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - reason
        - duration
      type: object
    FindingException:
      additionalProperties: false
      properties:
        actor:
          type: string
        expireTime:
          format: date-time
          type: string
        reason:
          type: string
      required:
        - actor
        - reason
        - expireTime
      type: object
    FindingOwner:
      additionalProperties: false
      properties:
        owner:
          description: a person or a team; empty restores the default
          examples:
            - payments-team
          maxLength: 200
          type: string
      required:
        - owner
      type: object
    ForecastAccuracy:
      additionalProperties: false
      properties:
        baseline:
          $ref: '#/components/schemas/ForecastScore'
          description: warns if the agent is disconnected or the node's last install failed
        failed:
          description: those that had not succeeded a day after they were due
          format: int64
          type: integer
        forecast:
          $ref: '#/components/schemas/ForecastScore'
        renewals:
          description: renewals of the last 180 days that had a forecast and have ended
          format: int64
          type: integer
      required:
        - renewals
        - failed
        - forecast
        - baseline
      type: object
    ForecastScore:
      additionalProperties: false
      properties:
        falseAlarms:
          format: int64
          type: integer
        falseAlarmsPerWeek:
          format: double
          type: number
        precision:
          description: share of warnings that came true; absent without a warning
          format: double
          type: number
        recall:
          description: share of failures that had a warning; absent without a failure
          format: double
          type: number
        warningDays:
          description: median time from a true warning to the due time
          format: double
          type: number
      required:
        - falseAlarms
        - falseAlarmsPerWeek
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
          description: 'zero: until it is lifted'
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
    Grant:
      additionalProperties: false
      properties:
        permissions:
          description: without wildcards; they hold on the scope and on everything in it
          items:
            type: string
          type:
            - array
            - "null"
        scope:
          description: system, a tenant, a cluster or an application
          examples:
            - tenants/default
          type: string
      required:
        - scope
        - permissions
      type: object
    Group:
      additionalProperties: false
      properties:
        members:
          examples:
            - - user:alice
          items:
            type: string
          type:
            - array
            - "null"
        name:
          examples:
            - system/groups/dbas
          type: string
        subject:
          description: what bindings and applications call the group
          examples:
            - group:dbas
          type: string
      required:
        - name
        - subject
        - members
      type: object
    GroupChangeBody:
      additionalProperties: false
      properties:
        add:
          description: users, API keys or certificate holders
          examples:
            - - user:alice
          items:
            type: string
          maxItems: 100
          type:
            - array
            - "null"
        remove:
          items:
            type: string
          maxItems: 100
          type:
            - array
            - "null"
      type: object
    Health:
      additionalProperties: false
      properties:
        checks:
          description: with verbose
          items:
            $ref: '#/components/schemas/Check'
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
            $ref: '#/components/schemas/HealthReason'
          type:
            - array
            - "null"
      required:
        - node
        - reasons
      type: object
    HeldRequest:
      additionalProperties: false
      properties:
        body: {}
        method:
          examples:
            - POST
          type: string
        path:
          examples:
            - /v1/tenants/acme/certificates:issue
          type: string
      required:
        - method
        - path
      type: object
    HoldRelease:
      additionalProperties: false
      properties:
        reason:
          examples:
            - the case is closed
          maxLength: 1024
          type: string
      required:
        - reason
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
          description: 'on the way back: a certificate of the root that goes was signed for it after the leaf that was seen'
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
    IdentityProvider:
      additionalProperties: false
      properties:
        checks:
          items:
            $ref: '#/components/schemas/ProviderCheck'
          type:
            - array
            - "null"
        controller:
          description: the controller that made the checks
          examples:
            - csm1
          type: string
        kind:
          enum:
            - ldap
            - oidc
          examples:
            - ldap
          type: string
        name:
          examples:
            - system/identityProviders/corp
          type: string
        title:
          description: label on the login page
          examples:
            - Example Corp
          type: string
        user:
          $ref: '#/components/schemas/DirectoryUser'
          description: the user that a test asked for
      required:
        - name
        - kind
        - title
        - controller
        - checks
      type: object
    ImportAuthority:
      additionalProperties: false
      properties:
        chain:
          description: 'PEM: the certificate of the CA and all above it, in any order'
          maxLength: 65536
          type: string
        crl:
          contentEncoding: base64
          description: 'newest complete revocation list of the CA: DER in base64. The lists of CSM keep its entries.'
          maxLength: 131072
          type: string
        key:
          contentEncoding: base64
          description: 'private key of the CA: PKCS#8, not encrypted, in base64. It is sealed in the keyring, and never shown again.'
          maxLength: 16384
          type: string
        keyUri:
          description: 'instead of key: PKCS#11 URI (RFC 7512) of the private key in an HSM of a controller. The key stays there.'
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
            $ref: '#/components/schemas/ImportedCertificate'
          maxItems: 2000
          type:
            - array
            - "null"
        part:
          $ref: '#/components/schemas/ImportPart'
          description: for a set that needs several requests
        source:
          description: 'name of this set: importing it again replaces it, and without certificates removes it'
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
          description: 'of the set: tenants/TENANT/imports/SOURCE'
          type: string
      required:
        - name
        - certificates
      type: object
    InstallIssuerRequest:
      additionalProperties: false
      properties:
        chain:
          description: 'PEM, or PKCS#7 in PEM or base64: the issuing CA''s certificate, what is above it, and the root, in any order'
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
            $ref: '#/components/schemas/Finding'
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
          $ref: '#/components/schemas/Reload'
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
    InventoryEndpoint:
      additionalProperties: false
      properties:
        clientAuth:
          description: absent if no client certificate is asked for
          enum:
            - requested
            - required
          type: string
        connections:
          examples:
            - 2
          format: int64
          type: integer
        encryption:
          enum:
            - tls
            - optional
            - plaintext
            - unknown
          type: string
        exhaustive:
          description: the port accepts no further weak suite and no further version below TLS 1.2
          type: boolean
        keyExchange:
          description: chosen in the first handshake
          examples:
            - X25519MLKEM768
          type: string
        problem:
          description: why the result is incomplete
          examples:
            - no complete answer within 5s
          type: string
        protocols:
          description: versions that the port accepted, newest first
          examples:
            - - TLS 1.3
          items:
            type: string
          type:
            - array
            - "null"
        service:
          enum:
            - cql
            - internode
            - jmx
          type: string
        serviceConfirmed:
          description: the service answered; otherwise the port number names it
          type: boolean
        suite:
          description: chosen in the first handshake
          examples:
            - TLS_AES_128_GCM_SHA256
          type: string
        weakSuites:
          description: accepted suites without authenticated encryption or forward secrecy
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - encryption
        - connections
      type: object
    InventoryItem:
      additionalProperties: false
      properties:
        application:
          description: the application that has its names
          type: string
        authorityKeyId:
          type: string
        ca:
          type: boolean
        certificate:
          description: its name in the ledger, if CSM issued it
          type: string
        cluster:
          description: the cluster that it was issued for
          examples:
            - tenants/default/clusters/prod-eu
          type: string
        crl:
          items:
            type: string
          type:
            - array
            - "null"
        dns:
          items:
            type: string
          type:
            - array
            - "null"
        extKeyUsage:
          items:
            type: string
          type:
            - array
            - "null"
        ips:
          items:
            type: string
          type:
            - array
            - "null"
        issuer:
          type: string
        keyAlgorithm:
          type: string
        name:
          examples:
            - tenants/default/inventory/9f2c01ab
          type: string
        notAfter:
          format: date-time
          type: string
        notBefore:
          format: date-time
          type: string
        owners:
          description: of the application, or else of the scans that saw it
          items:
            type: string
          type:
            - array
            - "null"
        pem:
          description: not in lists
          type: string
        revoked:
          description: known only if CSM issued it
          type: boolean
        serial:
          type: string
        sha256:
          type: string
        signatureAlgorithm:
          type: string
        since:
          description: when CSM issued it or first saw it
          format: date-time
          type: string
        status:
          description: CSM renews it, only issued it, or did neither
          enum:
            - managed
            - issued
            - unmanaged
          type: string
        subject:
          type: string
        subjectKeyId:
          type: string
        uris:
          items:
            type: string
          type:
            - array
            - "null"
        useCount:
          examples:
            - 3
          format: int64
          type: integer
        uses:
          description: a list shows the first 20
          items:
            $ref: '#/components/schemas/InventoryUse'
          type:
            - array
            - "null"
      required:
        - name
        - status
        - since
        - useCount
        - uses
        - sha256
        - serial
        - subject
        - issuer
        - notBefore
        - notAfter
        - keyAlgorithm
        - signatureAlgorithm
      type: object
    InventoryUse:
      additionalProperties: false
      properties:
        endpoint:
          $ref: '#/components/schemas/InventoryEndpoint'
        entry:
          description: the alias in a keystore, or the host that the scan lists
          type: string
        hasKey:
          description: false for trust anchors, and for the CAs in a chain
          type: boolean
        location:
          description: a store, a path, or an address and port
          examples:
            - 10.2.0.7:9042
          type: string
        resource:
          description: the node, import or scan
          examples:
            - tenants/default/scans/office
          type: string
        seenTime:
          description: when a scan last saw it
          format: date-time
          type: string
        since:
          format: date-time
          type: string
        source:
          enum:
            - store
            - file
            - import
            - network
          type: string
      required:
        - source
        - resource
        - location
        - hasKey
        - since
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
          description: 'one PKCS#10 request: PEM, or base64 of PEM or DER. Its key and signature count; its names are asked for, unless names are given here. Needed without serverKey and publicKey'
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
          description: 'application: clientAuth; server: serverAuth and clientAuth. Default server when the request asks for serverAuth, else application'
          enum:
            - application
            - server
          type: string
        publicKey:
          description: 'instead of csr: a key of ML-KEM, PEM, which cannot sign a request. challenge and answer prove that you have the private key'
          maxLength: 8192
          minLength: 1
          type: string
        region:
          description: prefer the issuer of this region; default the region of the controller
          maxLength: 63
          type: string
        renews:
          description: 'name or id of the certificate that this one replaces: before a busy signer, what ends sooner goes first. What replaces nothing goes before all that can wait'
          maxLength: 256
          type: string
        serverKey:
          description: 'instead of csr: the controller makes the private key, and keeps it until :takeKey'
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
        archived:
          description: it has moved to the archive, and can no longer be revoked
          type: boolean
        chain:
          description: PEM, leaf first, without the root; in the answer to :issue
          type: string
        changes:
          description: each difference between what the request asks for and what the certificate says
          items:
            $ref: '#/components/schemas/Change'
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
          $ref: '#/components/schemas/CertificateKey'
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
            $ref: '#/components/schemas/Key'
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
          description: 'with software keys a policy, not a fact: the sealed key is on every controller'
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
          description: 'hybrid: a post-quantum key signs beside the classical one'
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
    JWKS:
      additionalProperties: false
      properties:
        keys:
          items: {}
          type:
            - array
            - "null"
      required:
        - keys
      type: object
    Job:
      additionalProperties: false
      properties:
        actor:
          description: who started or last retried the job; it runs with their rights
          examples:
            - user:ada
          type: string
        attempts:
          description: how often the job was started, resumed or retried
          examples:
            - 1
          format: int64
          type: integer
        cancelling:
          description: the job was asked to stop and has not stopped yet
          type: boolean
        controller:
          description: the controller that runs the job, or ran it last
          examples:
            - csm1
          type: string
        createTime:
          format: date-time
          type: string
        endTime:
          format: date-time
          type: string
        error:
          $ref: '#/components/schemas/JobError'
          description: set in state failed
        etag:
          examples:
            - '"1850"'
          type: string
        kind:
          examples:
            - backup
          type: string
        name:
          examples:
            - system/jobs/backup-1842
          type: string
        progress:
          $ref: '#/components/schemas/JobProgress'
        reason:
          examples:
            - before the upgrade
          type: string
        result:
          additionalProperties: {}
          description: set in state succeeded; its fields depend on the kind
          type: object
        revision:
          description: raft index of the last change
          examples:
            - 1850
          format: int64
          minimum: 0
          type: integer
        state:
          enum:
            - queued
            - running
            - succeeded
            - failed
            - cancelled
          examples:
            - running
          type: string
        target:
          description: the resource or collection that the job works on
          examples:
            - system/backups
          type: string
        title:
          description: what the job does
          examples:
            - Back up the state
          type: string
        uid:
          examples:
            - backup-1842
          type: string
        updateTime:
          format: date-time
          type: string
      required:
        - name
        - uid
        - etag
        - revision
        - kind
        - title
        - target
        - state
        - progress
        - attempts
        - actor
        - createTime
        - updateTime
      type: object
    JobError:
      additionalProperties: false
      properties:
        code:
          examples:
            - unavailable
          type: string
        message:
          examples:
            - the backup does not fit into /var/backups/csm
          type: string
        reason:
          description: stable word for programs
          examples:
            - backup-disk-full
          type: string
        remedy:
          description: what to do next
          examples:
            - free some space there
          type: string
      required:
        - code
        - reason
        - message
      type: object
    JobProgress:
      additionalProperties: false
      properties:
        done:
          description: units of work that are done
          examples:
            - 40
          format: int64
          type: integer
        step:
          description: what the job is doing
          examples:
            - writing the backup
          type: string
        total:
          description: units of work in all; 0 if unknown
          examples:
            - 100
          format: int64
          type: integer
      required:
        - done
        - total
      type: object
    JoinRequest:
      additionalProperties: false
      properties:
        anchor:
          description: external anchor that its certificate chains to; none for a token
          type: string
        attested:
          $ref: '#/components/schemas/Names'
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
          $ref: '#/components/schemas/Names'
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
          description: 'how the addresses of who joined by it were confirmed: by the gossip of peers, by a person, or by the token alone, and why'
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
          $ref: '#/components/schemas/Names'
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
          description: 'replace a node that has joined before: its incarnation counts up, the old identity is revoked'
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
          description: 'set of the shares that open it; none: it has that seal, and no shares were made yet'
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
          description: 'sealed: the controller runs and cannot use its keys; offline: the recovery share, which no controller holds'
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
          description: 'hsm, vault: the key never leaves them; sealed-by-…: it stands in the state, encrypted by a key that never leaves them; state: encrypted by the keys of the controllers'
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
          description: 'carries a secret to the holder of the private key (FIPS 203): openssl pkeyutl -decap'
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
            $ref: '#/components/schemas/TokenKey'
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
    LegalHold:
      additionalProperties: false
      properties:
        actor:
          description: who placed it
          examples:
            - user:ada
          type: string
        createTime:
          format: date-time
          type: string
        etag:
          examples:
            - '"1850"'
          type: string
        name:
          examples:
            - tenants/acme/legalHolds/case-2027-14
          type: string
        reason:
          examples:
            - preservation notice of 12 January
          type: string
        revision:
          examples:
            - 1850
          format: int64
          minimum: 0
          type: integer
      required:
        - name
        - etag
        - revision
        - actor
        - reason
        - createTime
      type: object
    LimitForecast:
      additionalProperties: false
      properties:
        days:
          description: the measured days, followed by 30 forecast days
          items:
            $ref: '#/components/schemas/DayEstimate'
          type:
            - array
            - "null"
        earliestTime:
          description: 'when the upper bound reaches the limit; absent: not within a year'
          format: date-time
          type: string
        expectedTime:
          description: when the expected value reaches the limit
          format: date-time
          type: string
        latestTime:
          description: when the lower bound reaches the limit
          format: date-time
          type: string
        learning:
          description: there are too few days for a trend
          type: boolean
        limit:
          description: absent if no limit is set
          format: double
          type: number
        resource:
          examples:
            - system/controllers/csm1
          type: string
        series:
          enum:
            - disk
            - signer
            - certificates-per-day
            - nodes
          type: string
        unit:
          examples:
            - '% used'
          type: string
        value:
          format: double
          type: number
      required:
        - resource
        - series
        - unit
        - value
        - days
      type: object
    LinkRequest:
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
    LoginLink:
      additionalProperties: false
      properties:
        expireTime:
          format: date-time
          type: string
        token:
          description: for /v1/auth:redeemLink
          type: string
        url:
          examples:
            - https://csm.example.org:9640/login#link=csml_…
          type: string
      required:
        - url
        - token
        - expireTime
      type: object
    LoginOptions:
      additionalProperties: false
      properties:
        minPasswordLength:
          examples:
            - 12
          format: int64
          type: integer
        requireMfa:
          type: boolean
        sources:
          items:
            $ref: '#/components/schemas/SourceInfo'
          type:
            - array
            - "null"
      required:
        - sources
        - requireMfa
        - minPasswordLength
      type: object
    LoginRequest:
      additionalProperties: false
      properties:
        cookie:
          description: put the tokens into cookies; needs the header CSM-CSRF
          type: boolean
        password:
          examples:
            - tulip gravel moon tax
          format: password
          maxLength: 1024
          type: string
        source:
          description: 'default: local, then the first directory'
          maxLength: 63
          type: string
        username:
          description: NAME, or SOURCE/NAME
          examples:
            - ada
          maxLength: 400
          type: string
      required:
        - username
        - password
      type: object
    LoginResult:
      additionalProperties: false
      properties:
        accessToken:
          description: a JWT to send as a bearer token; not with cookies
          type: string
        expiresIn:
          description: lifetime of the access token, in seconds
          examples:
            - 300
          format: int64
          type: integer
        mfaMethods:
          items:
            enum:
              - totp
              - webauthn
              - recovery
            type: string
          type:
            - array
            - "null"
        mfaToken:
          description: pass it to /v1/auth:verify within five minutes
          type: string
        refreshToken:
          description: works once, at /v1/auth:refresh; left out with cookies
          type: string
        required:
          description: what the user must do first
          enum:
            - changePassword
            - enrolMfa
          type: string
        sessionExpireTime:
          description: when the session ends, even if it is refreshed
          format: date-time
          type: string
        source:
          examples:
            - local
          type: string
        state:
          enum:
            - loggedIn
            - mfaRequired
          examples:
            - loggedIn
          type: string
        user:
          examples:
            - system/users/ada
          type: string
        username:
          examples:
            - ada
          type: string
      required:
        - state
      type: object
    LogoutRequest:
      additionalProperties: false
      properties:
        everywhere:
          description: end all sessions of the user
          type: boolean
        refreshToken:
          description: 'default: the one in the cookie'
          maxLength: 256
          type: string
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
            $ref: '#/components/schemas/Witness'
          type:
            - array
            - "null"
        works:
          items:
            $ref: '#/components/schemas/Work'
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
          description: why the number is unknown, or what is in the way of cycling them
          type: string
        name:
          type: string
        node:
          type: string
        oldLinks:
          description: connections to other nodes from before the swap; -1 if unknown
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
            $ref: '#/components/schemas/StoreState'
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
            $ref: '#/components/schemas/Proof'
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
    NewAPIKey:
      additionalProperties: false
      properties:
        label:
          description: what the key is for
          examples:
            - deploy pipeline
          maxLength: 128
          minLength: 1
          type: string
        permissions:
          description: allow only these, such as node:get or *:list
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        scope:
          description: allow only this tenant, cluster or application
          maxLength: 256
          type: string
        ttl:
          description: lifetime; 90d by default
          examples:
            - 30d
          maxLength: 32
          type: string
      required:
        - label
      type: object
    NewApplicationBody:
      additionalProperties: false
      properties:
        authority:
          description: the only authority that the owners may use; any of the tenant if empty
          examples:
            - main
          maxLength: 256
          type: string
        description:
          examples:
            - Order service
          maxLength: 256
          type: string
        dns:
          description: host names; *.DOMAIN stands for every name below DOMAIN
          examples:
            - - orders.example.com
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        id:
          description: last segment of its name; also allowed as a common name
          examples:
            - orders
          maxLength: 63
          type: string
        ips:
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        owners:
          description: subjects; each also needs the role developer
          examples:
            - - user:alice
          items:
            type: string
          maxItems: 32
          type:
            - array
            - "null"
        templates:
          description: the only templates that the owners may use; any if empty
          items:
            type: string
          maxItems: 16
          type:
            - array
            - "null"
        uris:
          description: a new application without any gets its SPIFFE ID
          items:
            type: string
          maxItems: 8
          type:
            - array
            - "null"
      required:
        - id
      type: object
    NewChannel:
      additionalProperties: false
      properties:
        caCertificates:
          description: PEM; replaces the trusted roots of the controller's machine
          maxLength: 32768
          type: string
        clientCertificate:
          description: PEM
          maxLength: 16384
          type: string
        clientKey:
          description: PEM, at most 16 KiB
          type: string
          writeOnly: true
        from:
          description: 'email: sender'
          maxLength: 320
          type: string
        id:
          examples:
            - siem
          maxLength: 63
          type: string
        rules:
          description: replaces all rules
          items:
            $ref: '#/components/schemas/ChannelRule'
          maxItems: 32
          type: array
        secret:
          description: SMTP password, signing secret, Slack URL, PagerDuty key or OCSF token; at most 4 KiB
          type: string
          writeOnly: true
        to:
          description: 'email: recipients'
          items:
            type: string
          maxItems: 50
          type: array
        type:
          description: email, webhook, slack, pagerduty, syslog, cef or ocsf
          examples:
            - syslog
          maxLength: 16
          type: string
        url:
          description: not for slack; optional for pagerduty
          examples:
            - tls://siem.example.net:6514
          maxLength: 2048
          type: string
        username:
          description: 'email: SMTP login'
          maxLength: 320
          type: string
      required:
        - id
        - type
      type: object
    NewLegalHold:
      additionalProperties: false
      properties:
        id:
          examples:
            - case-2027-14
          maxLength: 63
          type: string
        reason:
          examples:
            - preservation notice of 12 January
          maxLength: 1024
          type: string
      required:
        - id
        - reason
      type: object
    NewRoleBody:
      additionalProperties: false
      properties:
        description:
          examples:
            - Renews nodes at night
          maxLength: 256
          type: string
        id:
          examples:
            - night-shift
          maxLength: 63
          type: string
        ownerPermissions:
          description: hold only on applications that the subject owns
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        permissions:
          description: a * is replaced by the permissions that it matches now
          examples:
            - - node:renew
              - '*:list'
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
      required:
        - id
      type: object
    NewScan:
      additionalProperties: false
      properties:
        deep:
          description: list all old versions and weak suites, with up to 40 connections to an open port
          type: boolean
        every:
          description: 'time between two runs; default: no schedule'
          examples:
            - 24h
          maxLength: 32
          type: string
        id:
          examples:
            - office
          maxLength: 63
          type: string
        owner:
          description: owns the certificates that no application claims
          examples:
            - group:dba
          maxLength: 128
          type: string
        ports:
          description: 'like 443, 8440-8449 or 19042/cql; default: those of HTTPS and Cassandra'
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        rate:
          description: connections per second; default 50
          examples:
            - 50
          format: int64
          maximum: 1000000
          minimum: 0
          type: integer
        targets:
          description: ranges, addresses and DNS names
          examples:
            - - 10.2.0.0/24
          items:
            type: string
          maxItems: 256
          type:
            - array
            - "null"
        timeout:
          description: for each connection; default 5s
          examples:
            - 5s
          maxLength: 32
          type: string
      required:
        - id
        - targets
      type: object
    NewScanRange:
      additionalProperties: false
      properties:
        maxRate:
          description: connections per second; default 100
          examples:
            - 100
          format: int32
          maximum: 1000000
          minimum: 0
          type: integer
        range:
          examples:
            - 10.2.0.0/16
          maxLength: 64
          type: string
        tenant:
          examples:
            - default
          maxLength: 63
          type: string
      required:
        - tenant
        - range
      type: object
    NewTenant:
      additionalProperties: false
      properties:
        displayName:
          examples:
            - ACME payments
          maxLength: 200
          type: string
        id:
          description: last segment of the tenant's name
          examples:
            - acme
          maxLength: 63
          type: string
        quota:
          $ref: '#/components/schemas/Quota'
      required:
        - id
      type: object
    Node:
      additionalProperties: false
      properties:
        agent:
          $ref: '#/components/schemas/AgentView'
        claim:
          $ref: '#/components/schemas/Move'
          description: the open claim, if there is one
        cluster:
          type: string
        conditions:
          items:
            $ref: '#/components/schemas/Condition'
          type:
            - array
            - "null"
        createTime:
          format: date-time
          type: string
        etag:
          type: string
        frozen:
          $ref: '#/components/schemas/Freeze'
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
          $ref: '#/components/schemas/Instance'
        labels:
          additionalProperties:
            type: string
          type: object
        links:
          $ref: '#/components/schemas/NodeLinks'
          description: internode connections that still use certificates from before the last reload
        name:
          type: string
        names:
          $ref: '#/components/schemas/Names'
          description: what its certificates carry
        obstacle:
          $ref: '#/components/schemas/Obstacle'
          description: the first thing that an operator must do before its certificates can change
        revision:
          format: int64
          minimum: 0
          type: integer
        rollout:
          $ref: '#/components/schemas/Part'
        rotation:
          $ref: '#/components/schemas/RotationPart'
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
            $ref: '#/components/schemas/Store'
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
          description: generation of the newest finished request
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
          description: 'how it ended; done: none was left'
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
          description: what an open request waits for
          type: string
        waitsFor:
          type: string
        wish:
          $ref: '#/components/schemas/LinkRequest'
          description: the newest request to cycle them
      required:
        - old
      type: object
    NodeReport:
      additionalProperties: false
      properties:
        expires:
          description: the nearest first
          items:
            $ref: '#/components/schemas/Expiry'
          type:
            - array
            - "null"
        findings:
          items:
            $ref: '#/components/schemas/Concern'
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
          $ref: '#/components/schemas/HostNames'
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
            $ref: '#/components/schemas/Unseen'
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
    NotificationSettings:
      additionalProperties: false
      properties:
        allowedDestinations:
          description: what tenants' channels may connect to
          items:
            type: string
          type:
            - array
            - "null"
        etag:
          type: string
        expiryThresholds:
          description: remaining lifetimes at which a certificate causes a warning
          items:
            type: string
          type:
            - array
            - "null"
        name:
          type: string
        raiseAfter:
          description: how long a health condition lasts before it is an alert
          examples:
            - 1m
          type: string
        resolveAfter:
          description: how long it is gone before the alert is resolved
          examples:
            - 5m
          type: string
      required:
        - name
        - etag
        - allowedDestinations
        - expiryThresholds
        - raiseAfter
        - resolveAfter
      type: object
    NotificationSettingsChange:
      additionalProperties: false
      properties:
        allowedDestinations:
          description: addresses, networks, host names or *.DOMAIN, each with an optional port
          items:
            type: string
          maxItems: 256
          type: array
        expiryThresholds:
          description: time spans in whole hours, such as 30d
          items:
            type: string
          maxItems: 10
          type: array
        raiseAfter:
          examples:
            - 1m
          type: string
        resolveAfter:
          examples:
            - 5m
          type: string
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
          description: 'store that it concerns; empty: the whole node'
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
            $ref: '#/components/schemas/TokenOperation'
          type:
            - array
            - "null"
      required:
        - items
      type: object
    PageAPIKey:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/APIKey'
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
    PageAlert:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Alert'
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
    PageAnchor:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Anchor'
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
    PageApplication:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Application'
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
    PageApproval:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Approval'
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
    PageArchiveSegment:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/ArchiveSegment'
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
    PageAuditAction:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/AuditAction'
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
            $ref: '#/components/schemas/AuditEntry'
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
            $ref: '#/components/schemas/Authority'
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
            $ref: '#/components/schemas/Backup'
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
            $ref: '#/components/schemas/Certificate'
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
            $ref: '#/components/schemas/CertificateKey'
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
    PageChannel:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Channel'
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
            $ref: '#/components/schemas/Cluster'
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
    PageComplianceProfile:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/ComplianceProfile'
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
            $ref: '#/components/schemas/Controller'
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
            $ref: '#/components/schemas/ControllerToken'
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
            $ref: '#/components/schemas/CrossCertificate'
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
            $ref: '#/components/schemas/DataKey'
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
            $ref: '#/components/schemas/Drill'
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
            $ref: '#/components/schemas/DrillRun'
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
            $ref: '#/components/schemas/FoundCertificate'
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
    PageGroup:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Group'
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
    PageIdentityProvider:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/IdentityProvider'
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
    PageInventoryItem:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/InventoryItem'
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
            $ref: '#/components/schemas/Issuer'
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
    PageJob:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Job'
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
            $ref: '#/components/schemas/JoinRequest'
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
            $ref: '#/components/schemas/JoinToken'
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
            $ref: '#/components/schemas/KEK'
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
    PageLegalHold:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/LegalHold'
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
            $ref: '#/components/schemas/Move'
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
            $ref: '#/components/schemas/Named'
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
            $ref: '#/components/schemas/Node'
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
            $ref: '#/components/schemas/Proof'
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
            $ref: '#/components/schemas/Region'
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
    PageRemediation:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Remediation'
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
    PageReport:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Report'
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
    PageReportFile:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/ReportFile'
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
    PageReportSchedule:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/ReportSchedule'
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
    PageRiskFinding:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/RiskFinding'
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
    PageRole:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Role'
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
    PageRoleBinding:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/RoleBinding'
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
            $ref: '#/components/schemas/Rollout'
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
            $ref: '#/components/schemas/Rotation'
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
            $ref: '#/components/schemas/RuleVersion'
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
    PageScan:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Scan'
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
    PageScanEndpoint:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/ScanEndpoint'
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
    PageScanRange:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/ScanRange'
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
    PageSession:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Session'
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
    PageSigningKey:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/SigningKey'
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
            $ref: '#/components/schemas/SystemRotation'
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
    PageTenant:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/Tenant'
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
            $ref: '#/components/schemas/Token'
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
            $ref: '#/components/schemas/TrustDomain'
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
    PageUser:
      additionalProperties: false
      properties:
        items:
          items:
            $ref: '#/components/schemas/User'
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
            $ref: '#/components/schemas/Vault'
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
            $ref: '#/components/schemas/Reason'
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
            $ref: '#/components/schemas/Left'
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
            $ref: '#/components/schemas/Reason'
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
            $ref: '#/components/schemas/Risk'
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
            $ref: '#/components/schemas/Wave'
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
          description: 'not registered: it was seen, or cannot be seen'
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
            $ref: '#/components/schemas/ErrorDetail'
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
        traceId:
          description: ID of the request's trace, if it was recorded
          type: string
        type:
          description: 'urn:csm:problem: and the reason'
          type: string
      required:
        - type
        - title
        - status
        - detail
        - code
        - reason
      type: object
    ProfileResult:
      additionalProperties: false
      properties:
        controls:
          items:
            $ref: '#/components/schemas/ControlResult'
          type:
            - array
            - "null"
        enforced:
          description: its rules raise findings
          type: boolean
        id:
          examples:
            - pci-dss
          type: string
        note:
          description: what the profile does not cover
          type: string
        result:
          enum:
            - met
            - not-met
            - unknown
          type: string
        tally:
          $ref: '#/components/schemas/Tally'
          description: counts controls
        title:
          examples:
            - PCI DSS 4.0.1
          type: string
      required:
        - id
        - title
        - enforced
        - result
        - tally
        - controls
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
          description: 'authority whose certificate was offered; empty: the prober''s own'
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
          $ref: '#/components/schemas/Port'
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
    ProposedStep:
      additionalProperties: false
      properties:
        action:
          enum:
            - renew
            - rollout
            - revoke
          type: string
        target:
          description: the store to renew, the cluster to roll out, or the certificate to revoke
          type: string
      required:
        - action
        - target
      type: object
    ProviderCheck:
      additionalProperties: false
      properties:
        problem:
          type: string
        reason:
          description: stable word for the problem
          examples:
            - directory-untrusted
          type: string
        remedy:
          type: string
        state:
          enum:
            - passed
            - warning
            - failed
            - unknown
          examples:
            - passed
          type: string
        subject:
          description: a server, or what else was checked
          examples:
            - ldaps://ldap1.example.net
          type: string
        time:
          description: when the check ended
          format: date-time
          type: string
      required:
        - subject
        - state
      type: object
    Quota:
      additionalProperties: false
      properties:
        authorities:
          description: most CAs
          examples:
            - 3
          format: int32
          maximum: 1000000
          minimum: 0
          type: integer
        certificatesPerDay:
          description: most application certificates in a UTC day
          examples:
            - 1000
          format: int32
          maximum: 1000000000
          minimum: 0
          type: integer
        clusters:
          description: most clusters
          examples:
            - 5
          format: int32
          maximum: 1000000
          minimum: 0
          type: integer
        nodes:
          description: most nodes in all clusters
          examples:
            - 200
          format: int32
          maximum: 1000000
          minimum: 0
          type: integer
        requestsPerSecond:
          description: REST requests of all callers, on each controller
          examples:
            - 50
          format: int32
          maximum: 1000000
          minimum: 0
          type: integer
      type: object
    RangeProbe:
      additionalProperties: false
      properties:
        answers:
          items:
            $ref: '#/components/schemas/ProbeAnswer'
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
    Rate:
      additionalProperties: false
      properties:
        hours:
          description: hours without a measurement are left out
          items:
            $ref: '#/components/schemas/RateHour'
          type:
            - array
            - "null"
        resource:
          description: a tenant, or system for all events
          examples:
            - tenants/default
          type: string
        series:
          enum:
            - issued
            - refusals
            - revocations
            - logins
            - failed-logins
          type: string
        total:
          description: events in the last 14 days
          format: double
          type: number
      required:
        - resource
        - series
        - total
        - hours
      type: object
    RateHour:
      additionalProperties: false
      properties:
        count:
          format: double
          type: number
        startTime:
          format: date-time
          type: string
        unusual:
          type: boolean
      required:
        - startTime
        - count
      type: object
    RateReport:
      additionalProperties: false
      properties:
        anomalies:
          description: newest first
          items:
            $ref: '#/components/schemas/Anomaly'
          type:
            - array
            - "null"
        learning:
          description: the detector has read too few samples to raise an alarm
          type: boolean
        rates:
          items:
            $ref: '#/components/schemas/Rate'
          type:
            - array
            - "null"
      required:
        - learning
        - rates
        - anomalies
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
            $ref: '#/components/schemas/NodeReport'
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
          description: 'set when only an operator can end it: the code of the node''s obstacle'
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
    RecoveryCodes:
      additionalProperties: false
      properties:
        recoveryCodes:
          description: left out if the user's earlier codes stay valid
          items:
            type: string
          type:
            - array
            - "null"
      type: object
    RedeemLoginLinkRequest:
      additionalProperties: false
      properties:
        cookie:
          description: put the tokens into cookies; needs the header CSM-CSRF
          type: boolean
        token:
          description: 'what follows #link= in the link'
          examples:
            - csml_…
          maxLength: 256
          type: string
      required:
        - token
      type: object
    RefreshSessionRequest:
      additionalProperties: false
      properties:
        refreshToken:
          description: 'default: the one in the cookie'
          maxLength: 256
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
          description: what it cannot do although other regions can
          items:
            $ref: '#/components/schemas/Condition'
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
          description: 'issuing: it signs certificates; writing: it takes writes, and reaches no key of an issuing CA; read-only: it reaches no leader; unreachable: none of its controllers is reachable'
          enum:
            - issuing
            - writing
            - read-only
            - unreachable
          type: string
        stateTime:
          description: when it entered this state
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
          description: 'longest time without an acknowledged write; for a region that was away: from the end of the fault'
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
          description: 'auto, nodetool, jmx, command, or poll: Cassandra is left to look at its files by itself'
          type: string
        withinSeconds:
          description: how long after a write the files may take to be in force, where no command loads them
          format: double
          type: number
      type: object
    Remediation:
      additionalProperties: false
      properties:
        action:
          enum:
            - renew
            - rollout
            - revoke
          type: string
        actor:
          type: string
        automatic:
          type: boolean
        detail:
          description: why it failed
          type: string
        endTime:
          format: date-time
          type: string
        finding:
          type: string
        name:
          examples:
            - tenants/default/remediations/renew-1842
          type: string
        reference:
          description: the store's generation, or the rollout
          type: string
        rule:
          type: string
        startTime:
          format: date-time
          type: string
        state:
          enum:
            - running
            - succeeded
            - failed
          type: string
        target:
          description: the store to renew, the cluster to roll out, or the certificate to revoke
          type: string
      required:
        - name
        - finding
        - rule
        - automatic
        - actor
        - state
        - startTime
        - action
        - target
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
          description: 'PKCS#10 request of the present key: PEM, or base64 of its DER'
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
          $ref: '#/components/schemas/Node'
      required:
        - node
        - generation
      type: object
    RenewalForecast:
      additionalProperties: false
      properties:
        causes:
          description: certain causes first
          items:
            $ref: '#/components/schemas/FailureCause'
          type:
            - array
            - "null"
        dueTime:
          format: date-time
          type: string
        name:
          examples:
            - tenants/default/clusters/prod-eu/nodes/n1/stores/node
          type: string
        node:
          examples:
            - tenants/default/clusters/prod-eu/nodes/n1
          type: string
        notAfter:
          description: when the installed certificate expires
          format: date-time
          type: string
        verdict:
          description: what happens if nothing changes
          enum:
            - fails
            - at-risk
            - passes
          type: string
      required:
        - name
        - node
        - dueTime
        - notAfter
        - verdict
      type: object
    RenewalForecasts:
      additionalProperties: false
      properties:
        atRisk:
          format: int64
          type: integer
        days:
          examples:
            - 30
          format: int64
          type: integer
        fails:
          format: int64
          type: integer
        rehearsed:
          description: renewals that are overdue or due within these days
          format: int64
          type: integer
        renewals:
          description: earliest first; those that pass only with all=true
          items:
            $ref: '#/components/schemas/RenewalForecast'
          type:
            - array
            - "null"
      required:
        - days
        - rehearsed
        - fails
        - atRisk
        - renewals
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
    Report:
      additionalProperties: false
      properties:
        definition:
          $ref: '#/components/schemas/ReportDefinition'
          description: absent for a built-in report
        formats:
          description: the first is the default
          items:
            type: string
          type:
            - array
            - "null"
        name:
          examples:
            - tenants/default/reports/expiry
          type: string
        options:
          description: the fields of a run that this report takes
          items:
            type: string
          type:
            - array
            - "null"
        title:
          type: string
      required:
        - name
        - title
        - formats
      type: object
    ReportChart:
      additionalProperties: false
      properties:
        kind:
          enum:
            - bar
            - line
          type: string
        labels:
          items:
            type: string
          type:
            - array
            - "null"
        series:
          items:
            $ref: '#/components/schemas/ReportSeries'
          type:
            - array
            - "null"
      required:
        - kind
        - labels
        - series
      type: object
    ReportColumn:
      additionalProperties: false
      properties:
        name:
          examples:
            - notAfter
          type: string
        title:
          examples:
            - Expires
          type: string
        type:
          enum:
            - text
            - status
            - number
            - time
          type: string
      required:
        - name
        - title
        - type
      type: object
    ReportDefinition:
      additionalProperties: false
      properties:
        chart:
          description: bar or line; needs groupBy
          examples:
            - bar
          maxLength: 10
          type: string
        columns:
          description: fields to show, if the rows are not grouped
          items:
            type: string
          maxItems: 16
          type:
            - array
            - "null"
        filter:
          description: conditions joined by AND
          examples:
            - notAfter<90d
          maxLength: 2048
          type: string
        groupBy:
          description: a field; each of its values gives one row
          examples:
            - key
          maxLength: 40
          type: string
        source:
          examples:
            - certificates
          maxLength: 40
          type: string
        sum:
          description: 'a number field to add up in each group; default: count the rows'
          maxLength: 40
          type: string
        title:
          examples:
            - Certificates by key
          maxLength: 120
          type: string
      required:
        - source
      type: object
    ReportField:
      additionalProperties: false
      properties:
        name:
          examples:
            - notAfter
          type: string
        title:
          examples:
            - Expires
          type: string
        type:
          enum:
            - text
            - status
            - number
            - time
          type: string
        values:
          description: all values that the field can have, if they are few
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - name
        - title
        - type
      type: object
    ReportFile:
      additionalProperties: false
      properties:
        actor:
          type: string
        controller:
          description: the controller whose disk holds it
          examples:
            - csm1
          type: string
        createTime:
          format: date-time
          type: string
        fileName:
          examples:
            - default-expiry-2026-12-24.pdf
          type: string
        format:
          enum:
            - pdf
            - html
            - csv
            - json
          type: string
        name:
          examples:
            - tenants/default/reportFiles/report-1842
          type: string
        permissions:
          description: what a user needs on the tenant to download it
          items:
            type: string
          type:
            - array
            - "null"
        report:
          examples:
            - tenants/default/reports/expiry
          type: string
        sha256:
          type: string
        size:
          description: in bytes
          format: int64
          type: integer
        title:
          type: string
      required:
        - name
        - report
        - title
        - format
        - fileName
        - size
        - sha256
        - permissions
        - controller
        - actor
        - createTime
      type: object
    ReportOptions:
      additionalProperties: false
      properties:
        channels:
          description: 'channels that get the report: ID, or system/ID'
          items:
            type: string
          maxItems: 8
          type:
            - array
            - "null"
        days:
          description: how far to look ahead or back; default 90
          format: int64
          maximum: 3660
          minimum: 0
          type: integer
        filter:
          description: conditions on the fields of the source certificates
          maxLength: 2048
          type: string
        format:
          description: pdf, html, csv or json
          examples:
            - pdf
          maxLength: 10
          type: string
        month:
          description: 'a month in UTC, or previous; default: this one'
          examples:
            - 2026-11
          maxLength: 16
          type: string
        profile:
          description: 'default: all profiles'
          examples:
            - pci-dss
          maxLength: 63
          type: string
      type: object
    ReportPreview:
      additionalProperties: false
      properties:
        chart:
          $ref: '#/components/schemas/ReportChart'
        table:
          $ref: '#/components/schemas/ReportTable'
        total:
          description: rows of the whole report; the table and the chart hold at most 100
          format: int64
          type: integer
      required:
        - table
        - total
      type: object
    ReportSchedule:
      additionalProperties: false
      properties:
        actor:
          description: who saved the schedule; it runs with their current rights
          type: string
        at:
          description: time of day in UTC; default 06:00
          examples:
            - "06:00"
          maxLength: 16
          type: string
        channels:
          description: 'channels that get the report: ID, or system/ID'
          items:
            type: string
          maxItems: 8
          type:
            - array
            - "null"
        days:
          description: how far to look ahead or back; default 90
          format: int64
          maximum: 3660
          minimum: 0
          type: integer
        every:
          description: day, month (on the first), or a day of the week
          examples:
            - monday
          maxLength: 16
          type: string
        filter:
          description: conditions on the fields of the source certificates
          maxLength: 2048
          type: string
        format:
          description: pdf, html, csv or json
          examples:
            - pdf
          maxLength: 10
          type: string
        job:
          description: the job of the last run
          type: string
        month:
          description: 'a month in UTC, or previous; default: this one'
          examples:
            - 2026-11
          maxLength: 16
          type: string
        name:
          examples:
            - tenants/default/reportSchedules/weekly-expiry
          type: string
        nextTime:
          format: date-time
          type: string
        problem:
          description: why the last run did not start, or failed
          type: string
        profile:
          description: 'default: all profiles'
          examples:
            - pci-dss
          maxLength: 63
          type: string
        report:
          description: the ID of a built-in or saved report
          examples:
            - expiry
          maxLength: 63
          type: string
      required:
        - name
        - actor
        - report
        - every
      type: object
    ReportScheduleSpec:
      additionalProperties: false
      properties:
        at:
          description: time of day in UTC; default 06:00
          examples:
            - "06:00"
          maxLength: 16
          type: string
        channels:
          description: 'channels that get the report: ID, or system/ID'
          items:
            type: string
          maxItems: 8
          type:
            - array
            - "null"
        days:
          description: how far to look ahead or back; default 90
          format: int64
          maximum: 3660
          minimum: 0
          type: integer
        every:
          description: day, month (on the first), or a day of the week
          examples:
            - monday
          maxLength: 16
          type: string
        filter:
          description: conditions on the fields of the source certificates
          maxLength: 2048
          type: string
        format:
          description: pdf, html, csv or json
          examples:
            - pdf
          maxLength: 10
          type: string
        month:
          description: 'a month in UTC, or previous; default: this one'
          examples:
            - 2026-11
          maxLength: 16
          type: string
        profile:
          description: 'default: all profiles'
          examples:
            - pci-dss
          maxLength: 63
          type: string
        report:
          description: the ID of a built-in or saved report
          examples:
            - expiry
          maxLength: 63
          type: string
      required:
        - report
        - every
      type: object
    ReportSeries:
      additionalProperties: false
      properties:
        name:
          type: string
        tone:
          type: string
        values:
          items:
            format: double
            type: number
          type:
            - array
            - "null"
      required:
        - name
        - values
      type: object
    ReportSource:
      additionalProperties: false
      properties:
        columns:
          description: the fields that a report shows unless it names others
          items:
            type: string
          type:
            - array
            - "null"
        fields:
          items:
            $ref: '#/components/schemas/ReportField'
          type:
            - array
            - "null"
        name:
          examples:
            - certificates
          type: string
        permission:
          description: what a user needs on the tenant
          type: string
        title:
          examples:
            - Certificates
          type: string
      required:
        - name
        - title
        - permission
        - fields
        - columns
      type: object
    ReportSources:
      additionalProperties: false
      properties:
        sources:
          items:
            $ref: '#/components/schemas/ReportSource'
          type:
            - array
            - "null"
      required:
        - sources
      type: object
    ReportTable:
      additionalProperties: false
      properties:
        columns:
          items:
            $ref: '#/components/schemas/ReportColumn'
          type:
            - array
            - "null"
        empty:
          type: string
        main:
          type: boolean
        rows:
          items:
            items: {}
            type:
              - array
              - "null"
          type:
            - array
            - "null"
      required:
        - columns
        - rows
      type: object
    RequestIssuerRequest:
      additionalProperties: false
      properties:
        algorithm:
          description: default P-384
          maxLength: 16
          type: string
        keyProtection:
          description: 'hsm, vault: the key never leaves an HSM, or Vault, and the authority accepts no other key; default any. An authority that exists keeps its own.'
          enum:
            - hsm
            - vault
            - any
          type: string
        region:
          maxLength: 63
          type: string
        signatures:
          description: 'hybrid: the request names a post-quantum key in the extension 2.5.29.72, which the external CA must copy; default that of the root, or classical'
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
          description: 'when two machines came with one identity: the one that stays, by the beginning of its hash'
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
    Retention:
      additionalProperties: false
      properties:
        archiveAfter:
          description: how long records stay in the state; the same for all tenants
          examples:
            - 90d
          type: string
        audit:
          $ref: '#/components/schemas/ArchiveUsage'
          description: archived audit events
        certificates:
          $ref: '#/components/schemas/ArchiveUsage'
          description: archived certificates
        etag:
          examples:
            - '"1850"'
          type: string
        held:
          description: a legal hold stops all deletion
          type: boolean
        keepAudit:
          description: how long an audit event is kept
          examples:
            - 2557d
          type: string
        keepCertificates:
          description: how long a certificate is kept after it expires
          examples:
            - forever
          type: string
        name:
          examples:
            - tenants/acme/retention
          type: string
        revision:
          description: raft index of the last change; 0 for the defaults
          examples:
            - 1850
          format: int64
          minimum: 0
          type: integer
      required:
        - name
        - etag
        - revision
        - archiveAfter
        - keepCertificates
        - keepAudit
        - held
        - certificates
        - audit
      type: object
    RetentionChange:
      additionalProperties: false
      properties:
        archiveAfter:
          description: only for the system
          examples:
            - 30d
          maxLength: 16
          type: string
        keepAudit:
          description: a period, or forever
          examples:
            - 7y
          maxLength: 16
          type: string
        keepCertificates:
          description: a period, or forever
          examples:
            - forever
          maxLength: 16
          type: string
        reason:
          examples:
            - records policy 4.2
          maxLength: 1024
          type: string
      type: object
    RetirePlan:
      additionalProperties: false
      properties:
        clients:
          items:
            $ref: '#/components/schemas/PlanClient'
          type:
            - array
            - "null"
        hash:
          type: string
        members:
          items:
            $ref: '#/components/schemas/PlanMember'
          type:
            - array
            - "null"
        reasons:
          description: what is in the way now
          items:
            $ref: '#/components/schemas/Reason'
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
          description: 'it was revoked before: the time stays, and the graver reason counts'
          type: boolean
        certificate:
          $ref: '#/components/schemas/Certificate'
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
          description: 'a reason of RFC 5280, 5.3.1: unspecified, keyCompromise, affiliationChanged, superseded, cessationOfOperation, privilegeWithdrawn'
          type: string
      type: object
    RevokeManyBody:
      additionalProperties: false
      properties:
        issuer:
          description: 'every certificate that this issuer signed and that has not expired, but those of CAs: full name'
          maxLength: 512
          type: string
        keySha256:
          description: 'every certificate of this public key: the SHA-256 of its SubjectPublicKeyInfo in hex'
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
          description: 'with validateOnly: how many certificates would be revoked or get a graver reason'
          format: int64
          type: integer
        more:
          description: 'send the same request again: more certificates are left'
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
          description: 'with validateOnly: changes when another certificate is chosen'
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
            $ref: '#/components/schemas/Held'
          type:
            - array
            - "null"
        look:
          format: int64
          minimum: 0
          type: integer
        members:
          items:
            $ref: '#/components/schemas/MemberHealth'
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
          description: 'store it concerns; empty: the whole node'
          type: string
      required:
        - severity
        - code
        - message
      type: object
    RiskFinding:
      additionalProperties: false
      properties:
        advice:
          description: what a person can do
          type: string
        assigned:
          description: a person has set the owner
          type: boolean
        createTime:
          format: date-time
          type: string
        evidence:
          description: the values that the rule read
          examples:
            - certificate.key_bits = 1024
          type: string
        exception:
          $ref: '#/components/schemas/FindingException'
          description: the exception, also after it has expired
        label:
          description: the subject's name for people
          examples:
            - CN=db1.example.net
          type: string
        level:
          description: medium from 25, high from 50, critical from 75
          enum:
            - low
            - medium
            - high
            - critical
          type: string
        name:
          examples:
            - tenants/default/findings/5f0c9a7e41d2b386
          type: string
        owner:
          type: string
        reasons:
          items:
            $ref: '#/components/schemas/RiskReason'
          type:
            - array
            - "null"
        remedy:
          $ref: '#/components/schemas/ProposedStep'
          description: what CSM can do
        resource:
          description: the subject
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        risk:
          description: 'from 1 to 100: the sum of the reasons'' points'
          format: int64
          type: integer
        rule:
          examples:
            - certificate-key-strength
          type: string
        state:
          enum:
            - open
            - accepted
          type: string
        title:
          description: what the rule requires
          type: string
      required:
        - name
        - state
        - createTime
        - revision
        - rule
        - title
        - resource
        - label
        - evidence
        - risk
        - level
        - reasons
      type: object
    RiskReason:
      additionalProperties: false
      properties:
        points:
          format: int64
          type: integer
        reason:
          examples:
            - it is served on the network
          type: string
      required:
        - points
        - reason
      type: object
    Role:
      additionalProperties: false
      properties:
        builtIn:
          type: boolean
        description:
          type: string
        etag:
          type: string
        name:
          examples:
            - system/roles/operator
          type: string
        ownerPermissions:
          description: hold only on applications that the subject owns
          items:
            type: string
          type:
            - array
            - "null"
        permissions:
          description: hold in the whole scope of a binding
          items:
            type: string
          type:
            - array
            - "null"
        revision:
          format: int64
          minimum: 0
          type: integer
        updateTime:
          format: date-time
          type: string
      required:
        - name
        - etag
        - revision
        - builtIn
        - description
        - permissions
        - ownerPermissions
      type: object
    RoleBinding:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        createdBy:
          type: string
        name:
          examples:
            - tenants/default/roleBindings/6f1c0a52e7d94b3a81c2d0f4
          type: string
        role:
          description: a built-in role, or the full name of a custom role
          examples:
            - operator
          type: string
        scope:
          description: system, a tenant or a cluster
          examples:
            - tenants/default
          type: string
        state:
          description: inactive while the subject is a revoked certificate holder
          enum:
            - active
            - inactive
          type: string
        subject:
          examples:
            - user:alice
          type: string
      required:
        - name
        - subject
        - role
        - scope
        - state
        - createdBy
        - createTime
      type: object
    RoleBindingBody:
      additionalProperties: false
      properties:
        role:
          description: ID or full name of a role
          examples:
            - operator
          maxLength: 256
          type: string
        subject:
          description: user:NAME, group:NAME, user:SOURCE/NAME, group:SOURCE/NAME, apikey:ID or certificate:NAME
          examples:
            - user:alice
          maxLength: 512
          type: string
      required:
        - subject
        - role
      type: object
    RoleBody:
      additionalProperties: false
      properties:
        description:
          examples:
            - Renews nodes at night
          maxLength: 256
          type: string
        ownerPermissions:
          description: hold only on applications that the subject owns
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        permissions:
          description: a * is replaced by the permissions that it matches now
          examples:
            - - node:renew
              - '*:list'
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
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
            $ref: '#/components/schemas/Reason'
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
          $ref: '#/components/schemas/Spec'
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
            $ref: '#/components/schemas/WaveView'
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
          description: 'no node begins then: two RFC 3339 times with a slash between'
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
          description: 'no node begins then: two RFC 3339 times with a slash between'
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
          description: 'default: the system and all tenants'
          maxLength: 63
          type: string
      type: object
    RotateKeksRequest:
      additionalProperties: false
      properties:
        controllers:
          description: 'default: all'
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
            $ref: '#/components/schemas/MemberState'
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
            $ref: '#/components/schemas/Reason'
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
            $ref: '#/components/schemas/Aside'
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
            $ref: '#/components/schemas/TimelineEntry'
          type:
            - array
            - "null"
        trustDomain:
          type: string
        wayBack:
          description: what is in the way of a rollback now
          items:
            $ref: '#/components/schemas/Reason'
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
          description: 'authority that signs from then on; name or id. The present one: its newest issuer, or, where leaves are another CA''s, the take-over'
          maxLength: 256
          minLength: 1
          type: string
        emergency:
          description: what the plan lists under relaxed is given up, and the old CA is withdrawn by itself
          type: boolean
        keep:
          description: 'with emergency: what is not given up all the same'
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
          description: 'with resume: clients that are not waited for any more, as the reasons name them; on the way back of a take-over leaf-NODE lets a node keep our certificate'
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        reason:
          description: shown in the audit log, and by csm why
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
            $ref: '#/components/schemas/Reason'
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
            $ref: '#/components/schemas/Reason'
          type:
            - array
            - "null"
        clients:
          description: who would break at the retire if nothing changes
          items:
            $ref: '#/components/schemas/PlanClient'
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
            $ref: '#/components/schemas/Reason'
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
            $ref: '#/components/schemas/PlanMember'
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
            $ref: '#/components/schemas/Relaxation'
          type:
            - array
            - "null"
        risks:
          description: what the new certificates would break; the rotation fails on a node with a blocker
          items:
            $ref: '#/components/schemas/Risk'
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
          description: 'authority that signs from then on; name or id. The present one: its newest issuer, or, where leaves are another CA''s, the take-over'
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
          description: 'with emergency: what is not given up all the same'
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
    RuleEvidence:
      additionalProperties: false
      properties:
        detail:
          description: the values that the rule read
          examples:
            - certificate.key_bits = 1024
          type: string
        label:
          description: the subject's name for people
          examples:
            - CN=db1.example.net
          type: string
        resource:
          type: string
        result:
          enum:
            - met
            - not-met
            - unknown
          type: string
      required:
        - resource
        - label
        - result
        - detail
      type: object
    RuleResult:
      additionalProperties: false
      properties:
        evidence:
          description: a few subjects, the worst results first
          items:
            $ref: '#/components/schemas/RuleEvidence'
          type:
            - array
            - "null"
        excepted:
          description: subjects that do not meet the rule and have an exception
          format: int64
          type: integer
        id:
          examples:
            - certificate-key-strength
          type: string
        result:
          enum:
            - met
            - not-met
            - unknown
          type: string
        severity:
          enum:
            - low
            - medium
            - high
            - critical
          type: string
        subject:
          description: the kind of thing that the rule assesses
          examples:
            - certificate
          type: string
        tally:
          $ref: '#/components/schemas/Tally'
          description: counts subjects
        title:
          type: string
        unlisted:
          description: subjects that do not meet an enforced rule, beyond the limit of findings
          format: int64
          type: integer
      required:
        - id
        - title
        - subject
        - severity
        - result
        - tally
        - excepted
        - unlisted
        - evidence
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
          description: YAML, as in docs/guides/templates.md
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
    RunRequestBody:
      additionalProperties: false
      properties:
        olderThan:
          description: 'default: the system''s archiveAfter'
          examples:
            - 7d
          maxLength: 16
          type: string
      type: object
    Scan:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        deep:
          description: list all old versions and weak suites, with up to 40 connections to an open port
          type: boolean
        every:
          description: 'time between two runs; default: no schedule'
          examples:
            - 24h
          maxLength: 32
          type: string
        hosts:
          description: addresses and names in the targets
          examples:
            - 256
          format: int64
          type: integer
        name:
          examples:
            - tenants/default/scans/office
          type: string
        nextRunTime:
          format: date-time
          type: string
        owner:
          description: owns the certificates that no application claims
          examples:
            - group:dba
          maxLength: 128
          type: string
        ports:
          description: 'like 443, 8440-8449 or 19042/cql; default: those of HTTPS and Cassandra'
          items:
            type: string
          maxItems: 64
          type:
            - array
            - "null"
        rate:
          description: connections per second; default 50
          examples:
            - 50
          format: int64
          maximum: 1000000
          minimum: 0
          type: integer
        runs:
          description: the last ten, newest first
          items:
            $ref: '#/components/schemas/ScanRun'
          type:
            - array
            - "null"
        targets:
          description: ranges, addresses and DNS names
          examples:
            - - 10.2.0.0/24
          items:
            type: string
          maxItems: 256
          type:
            - array
            - "null"
        timeout:
          description: for each connection; default 5s
          examples:
            - 5s
          maxLength: 32
          type: string
      required:
        - name
        - hosts
        - runs
        - createTime
        - targets
      type: object
    ScanCertificate:
      additionalProperties: false
      properties:
        notAfter:
          format: date-time
          type: string
        sha256:
          type: string
        subject:
          examples:
            - CN=db.example.com
          type: string
      required:
        - sha256
        - subject
        - notAfter
      type: object
    ScanEndpoint:
      additionalProperties: false
      properties:
        address:
          examples:
            - 10.2.0.7:9042
          type: string
        certificates:
          description: the chain, in the server's order
          items:
            $ref: '#/components/schemas/ScanCertificate'
          type:
            - array
            - "null"
        clientAuth:
          description: absent if no client certificate is asked for
          enum:
            - requested
            - required
          type: string
        connections:
          examples:
            - 2
          format: int64
          type: integer
        encryption:
          enum:
            - tls
            - optional
            - plaintext
            - unknown
          type: string
        exhaustive:
          description: the port accepts no further weak suite and no further version below TLS 1.2
          type: boolean
        host:
          description: the address or DNS name that the scan lists
          examples:
            - db.example.com
          type: string
        keyExchange:
          description: chosen in the first handshake
          examples:
            - X25519MLKEM768
          type: string
        name:
          examples:
            - tenants/default/scans/office/endpoints/db.example.com@10.2.0.7:9042
          type: string
        problem:
          description: why the result is incomplete
          examples:
            - no complete answer within 5s
          type: string
        protocols:
          description: versions that the port accepted, newest first
          examples:
            - - TLS 1.3
          items:
            type: string
          type:
            - array
            - "null"
        seenTime:
          format: date-time
          type: string
        service:
          enum:
            - cql
            - internode
            - jmx
          type: string
        serviceConfirmed:
          description: the service answered; otherwise the port number names it
          type: boolean
        since:
          description: when the port was first seen open
          format: date-time
          type: string
        suite:
          description: chosen in the first handshake
          examples:
            - TLS_AES_128_GCM_SHA256
          type: string
        weakSuites:
          description: accepted suites without authenticated encryption or forward secrecy
          items:
            type: string
          type:
            - array
            - "null"
      required:
        - name
        - host
        - address
        - certificates
        - since
        - seenTime
        - encryption
        - connections
      type: object
    ScanRange:
      additionalProperties: false
      properties:
        actor:
          description: who allowed it
          examples:
            - user:ada
          type: string
        maxRate:
          description: connections per second, for all of the tenant's scans on one controller
          examples:
            - 100
          format: int64
          type: integer
        name:
          examples:
            - tenants/default/scanRanges/10.2.0.0_16
          type: string
        range:
          examples:
            - 10.2.0.0/16
          type: string
        updateTime:
          format: date-time
          type: string
      required:
        - name
        - range
        - maxRate
        - actor
        - updateTime
      type: object
    ScanRangeKey:
      additionalProperties: false
      properties:
        range:
          examples:
            - 10.2.0.0/16
          maxLength: 64
          type: string
        tenant:
          examples:
            - default
          maxLength: 63
          type: string
      required:
        - tenant
        - range
      type: object
    ScanRun:
      additionalProperties: false
      properties:
        closedPorts:
          description: ports that refused the connection
          format: int64
          type: integer
        hostsDone:
          description: addresses and names that the run has dealt with
          format: int64
          type: integer
        job:
          examples:
            - tenants/default/jobs/scan-1842
          type: string
        managedHosts:
          description: managed nodes, which are left to their agents
          format: int64
          type: integer
        notReached:
          description: the targets that the run has not come to
          items:
            type: string
          type:
            - array
            - "null"
        openPorts:
          format: int64
          type: integer
        silentPorts:
          description: 'ports without an answer: no such host, no route, or a firewall'
          format: int64
          type: integer
        skippedHosts:
          description: hosts that are not allowed, or whose name did not resolve
          format: int64
          type: integer
        skips:
          description: the first 50 skipped hosts, each with the reason
          items:
            type: string
          type:
            - array
            - "null"
        startTime:
          format: date-time
          type: string
        state:
          description: a partial run skipped hosts
          enum:
            - running
            - complete
            - partial
            - interrupted
          type: string
        updateTime:
          format: date-time
          type: string
      required:
        - job
        - state
        - startTime
        - updateTime
        - hostsDone
        - openPorts
        - closedPorts
        - silentPorts
        - managedHosts
        - skippedHosts
      type: object
    Scenario:
      additionalProperties: false
      properties:
        controller:
          type: string
        delayMs:
          description: 'slow-link: how late each message comes'
          format: int64
          type: integer
        drill:
          type: string
        faultMs:
          description: 'how long it fails; restore: how long it may take'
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
          $ref: '#/components/schemas/Scenario'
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
          description: 'that fails; default: the leader'
          maxLength: 63
          type: string
        delay:
          description: 'slow-link: how late each message comes, up to 500ms'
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
          description: 'leader-lost: the leader only hands over'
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
    ServiceLevel:
      additionalProperties: false
      properties:
        availability:
          description: percent; absent if nothing was measured
          format: double
          type: number
        errorBudgetLeft:
          description: percent; negative if the objective is missed
          format: double
          type: number
        failedRenewals:
          description: renewals that were rolled back or failed
          format: int64
          type: integer
        longestRenewalSeconds:
          format: double
          type: number
        meanRenewalSeconds:
          description: from the claim to the proof
          format: double
          type: number
        measuredSeconds:
          description: summed over all stores
          format: double
          type: number
        name:
          examples:
            - tenants/default/clusters/prod-eu
          type: string
        renewals:
          description: renewals that were proved
          format: int64
          type: integer
        unavailableSeconds:
          format: double
          type: number
      required:
        - name
        - measuredSeconds
        - unavailableSeconds
        - renewals
        - failedRenewals
        - meanRenewalSeconds
        - longestRenewalSeconds
      type: object
    ServiceLevels:
      additionalProperties: false
      properties:
        clusters:
          description: the time in which stores held a valid certificate from CSM
          items:
            $ref: '#/components/schemas/ServiceLevel'
          type:
            - array
            - "null"
        controlPlane:
          $ref: '#/components/schemas/ServiceLevel'
          description: the time in which the controllers could write
        month:
          examples:
            - 2026-12
          type: string
        months:
          description: the months that have figures, newest first
          items:
            type: string
          type:
            - array
            - "null"
        objective:
          description: the availability that the error budgets refer to, in percent
          format: double
          type: number
        tenants:
          description: sums over the clusters that the caller may see
          items:
            $ref: '#/components/schemas/ServiceLevel'
          type:
            - array
            - "null"
      required:
        - month
        - objective
        - months
        - controlPlane
        - tenants
        - clusters
      type: object
    Session:
      additionalProperties: false
      properties:
        address:
          description: of the last login or refresh
          examples:
            - 192.0.2.7
          type: string
        browser:
          description: the tokens are in cookies
          type: boolean
        createTime:
          format: date-time
          type: string
        current:
          description: this request uses the session
          type: boolean
        expireTime:
          description: when the session ends at the latest
          format: date-time
          type: string
        idleTime:
          description: when the session ends unless it is refreshed
          format: date-time
          type: string
        method:
          enum:
            - password
            - link
            - ldap
            - oidc
          type: string
        mfa:
          description: a second factor was verified
          type: boolean
        name:
          examples:
            - system/sessions/4xq7…
          type: string
        refreshTime:
          format: date-time
          type: string
        revision:
          format: int64
          minimum: 0
          type: integer
        subject:
          examples:
            - user:ada
          type: string
        user:
          examples:
            - system/users/ada
          type: string
        userAgent:
          type: string
      required:
        - name
        - revision
        - user
        - subject
        - method
        - mfa
        - browser
        - address
        - createTime
        - refreshTime
        - idleTime
        - expireTime
      type: object
    SetBody:
      additionalProperties: false
      properties:
        after:
          description: 'the newest version that the author knows; refused when there is another. 0: there is none'
          format: int32
          minimum: 0
          type: integer
        force:
          description: set it although nodes could not renew, or it names what does not exist
          type: boolean
        text:
          description: YAML, as in docs/guides/templates.md
          maxLength: 32768
          type: string
      required:
        - text
      type: object
    SetUserPasswordRequest:
      additionalProperties: false
      properties:
        password:
          examples:
            - tulip gravel moon tax
          format: password
          maxLength: 1024
          type: string
        temporary:
          description: the user must choose a new password at the next login
          type: boolean
      required:
        - password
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
          description: 'names that certificates below may have: DNS:corp.example, IP:10.0.0.0/8, URI:.corp.example; default all'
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
    SigningKey:
      additionalProperties: false
      properties:
        bits:
          examples:
            - 4096
          format: int64
          type: integer
        createTime:
          format: date-time
          type: string
        name:
          examples:
            - system/signingKeys/m2c7…
          type: string
        retireTime:
          description: when its tokens stop working
          format: date-time
          type: string
        state:
          enum:
            - signing
            - retiring
          type: string
      required:
        - name
        - state
        - bits
        - createTime
      type: object
    SourceInfo:
      additionalProperties: false
      properties:
        browserUrl:
          description: where a browser goes to log in
          examples:
            - /v1/auth/oidc/corp:start
          type: string
        deviceUrl:
          description: where csm starts a device login
          examples:
            - /v1/auth/oidc/corp:device
          type: string
        kind:
          description: local and ldap take a password
          enum:
            - local
            - ldap
            - oidc
          examples:
            - ldap
          type: string
        name:
          examples:
            - corp
          type: string
        title:
          description: label for the login form
          examples:
            - Example Corp
          type: string
      required:
        - name
        - kind
        - title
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
          description: 'that fails; default: the leader'
          maxLength: 63
          type: string
        delay:
          description: 'slow-link: how late each message comes, up to 500ms'
          maxLength: 16
          type: string
        for:
          description: how long it fails, 1s to 1m
          maxLength: 16
          type: string
        handOver:
          description: 'leader-lost: the leader only hands over'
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
          description: pin of the system CA, for agents, joining controllers and contexts of csm
          type: string
        clusterId:
          type: string
        conditions:
          description: what is wrong with the system apart from its controllers
          items:
            $ref: '#/components/schemas/Condition'
          type:
            - array
            - "null"
        controller:
          description: the responding controller
          type: string
        controllers:
          items:
            $ref: '#/components/schemas/Controller'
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
            $ref: '#/components/schemas/Freeze'
          type:
            - array
            - "null"
        grace:
          $ref: '#/components/schemas/Given'
          description: while it is in force, agents may renew an identity that expired however long ago
        leader:
          type: string
        name:
          type: string
        nodes:
          description: what is wrong with nodes, counted by cluster; at most a minute old
          items:
            $ref: '#/components/schemas/Trouble'
          type:
            - array
            - "null"
        problems:
          description: problems of controllers, each with its remedy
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
            $ref: '#/components/schemas/Region'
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
            $ref: '#/components/schemas/Port'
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
    Suspension:
      additionalProperties: false
      properties:
        actor:
          type: string
        reason:
          examples:
            - invoice unpaid
          type: string
        since:
          format: date-time
          type: string
      required:
        - actor
        - reason
        - since
      type: object
    SystemAgents:
      additionalProperties: false
      properties:
        behind:
          items:
            $ref: '#/components/schemas/Identity'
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
            $ref: '#/components/schemas/Reason'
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
            $ref: '#/components/schemas/Reason'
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
            $ref: '#/components/schemas/Identity'
          type:
            - array
            - "null"
        agents:
          $ref: '#/components/schemas/SystemAgents'
        authorityAfter:
          type: string
        authorityBefore:
          description: issuer that signed identities before
          type: string
        controllers:
          items:
            $ref: '#/components/schemas/Identity'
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
            $ref: '#/components/schemas/Reason'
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
            $ref: '#/components/schemas/SystemTimelineEntry'
          type:
            - array
            - "null"
        turn:
          description: 'who takes its identity now: a controller, or agents'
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
          description: 'with resume: nodes and administrators that are not waited for any more, by full name'
          items:
            type: string
          maxItems: 1000
          type:
            - array
            - "null"
        reason:
          description: shown in the audit log, and by csm why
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
    TOTPEnrolment:
      additionalProperties: false
      properties:
        qrCode:
          description: a PNG image as a data URL
          type: string
        secret:
          description: in base32, for typing
          examples:
            - JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP
          type: string
        token:
          description: send it to :confirmTotp with a code, within 15 minutes
          type: string
        uri:
          description: the otpauth URI in the QR code
          type: string
      required:
        - token
        - secret
        - uri
        - qrCode
      type: object
    TakeKeyBody:
      additionalProperties: false
      properties:
        keystore:
          description: return the key and its chain as a PKCS#12 keystore, with a new password
          type: boolean
        recipient:
          description: 'certificate or public key, PEM: the answer holds the private key encrypted for its holder, and only that holder can read it'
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
          description: 'with a recipient: the PEM text of the private key as CMS EnvelopedData, PEM. openssl cms -decrypt -inform PEM opens it'
          type: string
        keystore:
          contentEncoding: base64
          description: 'with keystore: the PKCS#12 file, in place of privateKey'
          type: string
        keystorePassword:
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
    Tally:
      additionalProperties: false
      properties:
        met:
          format: int64
          type: integer
        notMet:
          format: int64
          type: integer
        unknown:
          format: int64
          type: integer
      required:
        - met
        - notMet
        - unknown
      type: object
    Tenant:
      additionalProperties: false
      properties:
        clusters:
          description: the same as usage.clusters; 0 if usage is missing
          format: int64
          type: integer
        createTime:
          format: date-time
          type: string
        displayName:
          examples:
            - ACME payments
          type: string
        etag:
          type: string
        frozen:
          $ref: '#/components/schemas/Freeze'
        name:
          examples:
            - tenants/acme
          type: string
        quota:
          $ref: '#/components/schemas/Quota'
          description: a missing field means no limit
        revision:
          format: int64
          minimum: 0
          type: integer
        state:
          description: a suspension hides a freeze; see frozen
          enum:
            - active
            - frozen
            - suspended
          type: string
        suspended:
          $ref: '#/components/schemas/Suspension'
        usage:
          $ref: '#/components/schemas/Usage'
          description: missing for a caller with a role in only a part of the tenant
      required:
        - name
        - etag
        - revision
        - state
        - clusters
        - quota
      type: object
    TenantExport:
      additionalProperties: false
      properties:
        exportTime:
          format: date-time
          type: string
        parts:
          description: a collection comes before the collections of its items
          items:
            $ref: '#/components/schemas/ExportPart'
          type:
            - array
            - "null"
        revision:
          description: state at the start; later changes may be part of the export
          format: int64
          minimum: 0
          type: integer
        tenant:
          $ref: '#/components/schemas/Tenant'
      required:
        - tenant
        - exportTime
        - revision
        - parts
      type: object
    TenantReason:
      additionalProperties: false
      properties:
        reason:
          description: the tenant's users see it
          examples:
            - contract ended
          maxLength: 1024
          minLength: 1
          type: string
      required:
        - reason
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
          description: YAML, as in docs/guides/templates.md
          maxLength: 32768
          type: string
      required:
        - text
      type: object
    TestIdentityProviderRequest:
      additionalProperties: false
      properties:
        username:
          description: LDAP user to show
          examples:
            - alice
          maxLength: 256
          type: string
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
            $ref: '#/components/schemas/Decision'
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
          description: 'locked: it refused its PIN; unreachable: the controller does not answer'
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
          description: 'AES-256: CSM encrypts with it what the token does not hold itself'
          type: string
        extractable:
          description: 'true: it can leave the token; CSM makes no such key'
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
          description: 'the person or agent that asked; system: CSM by itself'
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
          description: 'software: the token holds only the key by which this one is encrypted'
          type: string
        object:
          description: 'what was signed: certificate, crl, ocsp-signer, request or test-text'
          type: string
        operation:
          description: 'sign, generate, find, test, rewrap, or share N: a custodian handed in a share of the PIN'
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
          $ref: '#/components/schemas/Condition'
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
            $ref: '#/components/schemas/Anchor'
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
            $ref: '#/components/schemas/UpgradeCopy'
          type:
            - array
            - "null"
        findings:
          description: what to mend first
          items:
            $ref: '#/components/schemas/UpgradeFinding'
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
          description: 'ready: none is under way; rolling: some controllers run the old release; waiting: for csm system finalize-upgrade; finalizing: the schema changes'
          enum:
            - ready
            - rolling
            - waiting
            - finalizing
          type: string
        steps:
          items:
            $ref: '#/components/schemas/UpgradeStep'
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
          description: 'host of the commands; empty: where csm is'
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
    Usage:
      additionalProperties: false
      properties:
        authorities:
          format: int32
          minimum: 0
          type: integer
        certificatesToday:
          description: application certificates; counted only while they have a quota
          format: int32
          minimum: 0
          type: integer
        clusters:
          format: int32
          minimum: 0
          type: integer
        nodes:
          format: int32
          minimum: 0
          type: integer
      required:
        - clusters
        - nodes
        - authorities
        - certificatesToday
      type: object
    User:
      additionalProperties: false
      properties:
        createTime:
          format: date-time
          type: string
        disabledBy:
          enum:
            - administrator
            - inactivity
          type: string
        displayName:
          examples:
            - Ada Lovelace
          type: string
        email:
          examples:
            - ada@example.org
          type: string
        etag:
          type: string
        factors:
          description: not in lists
          items:
            $ref: '#/components/schemas/Factor'
          type:
            - array
            - "null"
        failures:
          description: failed logins in a row
          format: int64
          type: integer
        groups:
          description: as the source last reported them; not in lists
          items:
            type: string
          type:
            - array
            - "null"
        hasPassword:
          type: boolean
        lastLoginTime:
          format: date-time
          type: string
        lockedUntil:
          format: date-time
          type: string
        mfa:
          description: the user has a second factor in CSM
          type: boolean
        name:
          examples:
            - system/users/ada
          type: string
        recoveryCodesLeft:
          description: not in lists
          format: int64
          type: integer
        revision:
          format: int64
          minimum: 0
          type: integer
        source:
          description: local, or the name of a directory or identity provider
          examples:
            - local
          type: string
        state:
          enum:
            - active
            - locked
            - disabled
          type: string
        subject:
          description: how role bindings name the user
          examples:
            - user:ada
          type: string
        temporaryPassword:
          description: the user must change the password first
          type: boolean
        uid:
          type: string
        updateTime:
          format: date-time
          type: string
        username:
          examples:
            - ada
          type: string
      required:
        - name
        - uid
        - etag
        - revision
        - createTime
        - updateTime
        - username
        - source
        - subject
        - state
        - failures
        - hasPassword
        - mfa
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
          description: 'failing: a key or the next login fails; refused: the controller gets no token; unknown: the controller does not answer'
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
          description: 'true: no item has a problem, so versions below those of the items can be retired'
          type: boolean
        items:
          items:
            $ref: '#/components/schemas/Rewrapped'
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
            $ref: '#/components/schemas/VaultCheck'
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
            $ref: '#/components/schemas/Checksum'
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
    VerifyLoginRequest:
      additionalProperties: false
      properties:
        code:
          description: a TOTP code or a recovery code
          examples:
            - "287082"
          maxLength: 64
          type: string
        credential:
          description: the JSON form of a security key's PublicKeyCredential
        mfaToken:
          examples:
            - JGQ0…
          maxLength: 65536
          type: string
      required:
        - mfaToken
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
            $ref: '#/components/schemas/RuleVersion'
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
            $ref: '#/components/schemas/Member'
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
            $ref: '#/components/schemas/NodeView'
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
    WebAuthnOptions:
      additionalProperties: false
      properties:
        options:
          description: the JSON form of the publicKey options of navigator.credentials
        token:
          description: send it back with the credential
          type: string
      required:
        - token
        - options
      type: object
    WhoAmI:
      additionalProperties: false
      properties:
        actor:
          description: as audit entries name the caller
          type: string
        applications:
          description: the applications that the caller owns and may see
          items:
            type: string
          type:
            - array
            - "null"
        bindings:
          description: the roles of the caller and of its groups
          items:
            $ref: '#/components/schemas/Binding'
          type:
            - array
            - "null"
        certificateNotAfter:
          description: the zero time without a client certificate
          format: date-time
          type: string
        expireTime:
          description: when the credential of this request expires
          format: date-time
          type: string
        grants:
          description: what the caller may do where
          items:
            $ref: '#/components/schemas/Grant'
          type:
            - array
            - "null"
        groups:
          items:
            type: string
          type:
            - array
            - "null"
        kind:
          description: the same as role
          type: string
        limited:
          description: the credential has only a part of its subject's rights
          type: boolean
        method:
          description: how the caller logged in
          examples:
            - password
          type: string
        mfa:
          description: the login included a second factor
          type: boolean
        name:
          description: resource name of the user, API key or certificate holder; empty if it has none
          type: string
        permissions:
          description: grants as lines of text
          items:
            type: string
          type:
            - array
            - "null"
        role:
          description: admin or viewer if the caller has that role on the system, else none; see bindings
          type: string
        subject:
          description: as role bindings name the caller
          examples:
            - user:alice
          type: string
      required:
        - name
        - actor
        - subject
        - method
        - mfa
        - limited
        - groups
        - certificateNotAfter
        - kind
        - role
        - bindings
        - applications
        - grants
        - permissions
      type: object
    Why:
      additionalProperties: false
      properties:
        reason:
          description: shown in the audit log, and by csm why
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
          $ref: '#/components/schemas/RangeProbe'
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
  description: 'Resources are named after Google''s AIP-122: the name of a resource is its path under /v1/. Errors are problem documents (RFC 9457) with a stable reason and a remedy. Reads answer from the controller asked (header CSM-Age says how old that is) or, with consistency=linearizable, as of now. A client certificate is needed but where it says otherwise; x-csm-permission is what its holder''s role must allow.'
  title: Cassandra Security Manager
  version: v1
openapi: 3.1.0
paths:
  /livez:
    get:
      operationId: livez
      parameters:
        - $ref: '#/components/parameters/verbose'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Health'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      summary: Liveness of this controller
      tags:
        - health
  /readyz:
    get:
      description: 200 if the controller is ready, 503 if not. With verbose, both list every check. Without it, the 503 is a problem document that names the first failed check.
      operationId: readyz
      parameters:
        - $ref: '#/components/parameters/verbose'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Health'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      summary: 'Readiness of this controller: leader, lag, keys, disk, clock'
      tags:
        - health
  /v1/account:
    get:
      operationId: getAccount
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/User'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get your own user
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account/apiKeys:
    get:
      operationId: listOwnApiKeys
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAPIKey'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List your API keys
      tags:
        - account
      x-csm-permission: authenticated
    post:
      operationId: createOwnApiKey
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              label: deploy pipeline
            schema:
              $ref: '#/components/schemas/NewAPIKey'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/APIKey'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create an API key that acts for you
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account/apiKeys/{apiKey}:
    delete:
      operationId: deleteOwnApiKey
      parameters:
        - $ref: '#/components/parameters/apiKey'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete one of your API keys
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account/factors/{factor}:
    delete:
      operationId: removeFactor
      parameters:
        - example: k3v9q2ma
          in: path
          name: factor
          required: true
          schema:
            examples:
              - k3v9q2ma
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Remove one of your second factors
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account/sessions:
    get:
      operationId: listOwnSessions
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageSession'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List your open sessions
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account/sessions/{session}:revoke:
    post:
      operationId: revokeOwnSession
      parameters:
        - $ref: '#/components/parameters/session'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: End one of your sessions
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account:beginTotp:
    post:
      operationId: beginTotp
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TOTPEnrolment'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Get a key for an authenticator app
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account:beginWebauthn:
    post:
      operationId: beginWebauthn
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WebAuthnOptions'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Get the options for enrolling a security key
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account:changePassword:
    post:
      operationId: changeOwnPassword
      requestBody:
        content:
          application/json:
            example:
              newPassword: tulip gravel moon tax
            schema:
              $ref: '#/components/schemas/ChangeOwnPasswordRequest'
        required: true
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Change your password, and end your other sessions
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account:confirmTotp:
    post:
      operationId: confirmTotp
      requestBody:
        content:
          application/json:
            example:
              code: "287082"
              token: JGQ0…
            schema:
              $ref: '#/components/schemas/ConfirmTotpRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RecoveryCodes'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Enrol an authenticator app by its first code
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account:confirmWebauthn:
    post:
      operationId: confirmWebauthn
      requestBody:
        content:
          application/json:
            example:
              credential:
                id: Xq3…
              token: JGQ0…
            schema:
              $ref: '#/components/schemas/ConfirmWebauthnRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RecoveryCodes'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Enrol a security key
      tags:
        - account
      x-csm-permission: authenticated
  /v1/account:newRecoveryCodes:
    post:
      operationId: newRecoveryCodes
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RecoveryCodes'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Replace your recovery codes
      tags:
        - account
      x-csm-permission: authenticated
  /v1/auth:
    get:
      operationId: getLoginOptions
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LoginOptions'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      summary: List the ways to log in
      tags:
        - logins
  /v1/auth/jwks.json:
    get:
      operationId: getJwks
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JWKS'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      summary: Get the keys that verify access tokens
      tags:
        - logins
  /v1/auth/oidc/{provider}/callback:
    get:
      operationId: finishOidcLogin
      parameters:
        - $ref: '#/components/parameters/provider'
      responses:
        "303":
          description: See Other
        "400":
          $ref: '#/components/responses/Invalid'
        "404":
          $ref: '#/components/responses/NotFound'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      summary: Finish a browser's login; register this address at the identity provider
      tags:
        - logins
  /v1/auth/oidc/{provider}:device:
    post:
      operationId: deviceLogin
      parameters:
        - $ref: '#/components/parameters/provider'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/DeviceInputBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeviceLogin'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      summary: Start or poll a login at an identity provider from a terminal
      tags:
        - logins
  /v1/auth/oidc/{provider}:start:
    get:
      operationId: startOidcLogin
      parameters:
        - $ref: '#/components/parameters/provider'
        - description: path on this host to open after the login
          example: /certificates
          explode: false
          in: query
          name: next
          schema:
            examples:
              - /certificates
            type: string
      responses:
        "303":
          description: See Other
        "400":
          $ref: '#/components/responses/Invalid'
        "404":
          $ref: '#/components/responses/NotFound'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      summary: Send a browser to an identity provider
      tags:
        - logins
  /v1/auth:beginWebauthn:
    post:
      operationId: beginWebauthnLogin
      requestBody:
        content:
          application/json:
            example:
              mfaToken: JGQ0…
            schema:
              $ref: '#/components/schemas/BeginWebauthnLoginRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WebAuthnOptions'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      summary: Get a challenge for a security key
      tags:
        - logins
  /v1/auth:login:
    post:
      operationId: login
      requestBody:
        content:
          application/json:
            example:
              password: tulip gravel moon tax
              username: ada
            schema:
              $ref: '#/components/schemas/LoginRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LoginResult'
          description: OK
          headers:
            Set-Cookie:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      summary: Log in with a password
      tags:
        - logins
  /v1/auth:logout:
    post:
      operationId: logout
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/LogoutRequest'
        required: true
      responses:
        "204":
          description: No Content
          headers:
            Set-Cookie:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      summary: End this session, or all of its user's
      tags:
        - logins
  /v1/auth:redeemLink:
    post:
      operationId: redeemLoginLink
      requestBody:
        content:
          application/json:
            example:
              token: csml_…
            schema:
              $ref: '#/components/schemas/RedeemLoginLinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LoginResult'
          description: OK
          headers:
            Set-Cookie:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      summary: Log in with a one-time link
      tags:
        - logins
  /v1/auth:refresh:
    post:
      operationId: refreshSession
      parameters:
        - description: a repeat with the same random key is no reuse of the token
          in: header
          name: Idempotency-Key
          schema:
            maxLength: 128
            type: string
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RefreshSessionRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LoginResult'
          description: OK
          headers:
            Set-Cookie:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      summary: Exchange a refresh token for new tokens
      tags:
        - logins
  /v1/auth:verify:
    post:
      operationId: verifyLogin
      requestBody:
        content:
          application/json:
            example:
              mfaToken: JGQ0…
            schema:
              $ref: '#/components/schemas/VerifyLoginRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LoginResult'
          description: OK
          headers:
            Set-Cookie:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      summary: Finish a login with a second factor
      tags:
        - logins
  /v1/events:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: watchEvents
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageNamed'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: 'Watch all changes (watch=true); without watch: get the current revision'
      tags:
        - system
      x-csm-permission: event:watch
  /v1/stream:
    get:
      description: 'Send `{"type": "SUBSCRIBE", "id": ID, "collection": PATH}`, optionally with `since` and `namesOnly`, and `{"type": "UNSUBSCRIBE", "id": ID}`. Each answer is an event of a watch with that `id`. An ERROR with the reason `gone` means that the client has fallen behind and must list again.'
      operationId: openStream
      responses:
        "101":
          description: Switching Protocols
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Watch several collections over one WebSocket
      tags:
        - system
      x-csm-permission: authenticated
  /v1/system:
    get:
      operationId: getSystem
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Status'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the state of the system
      tags:
        - system
      x-csm-permission: system:get
  /v1/system/alerts:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listSystemAlerts
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAlert'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the open alerts of the system
      tags:
        - notifications
      x-csm-permission: alert:list
  /v1/system/apiKeys:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listApiKeys
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAPIKey'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the API keys of all users
      tags:
        - apiKeys
      x-csm-permission: apiKey:list
  /v1/system/apiKeys/{apiKey}:
    delete:
      operationId: deleteApiKey
      parameters:
        - $ref: '#/components/parameters/apiKey'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete an API key
      tags:
        - apiKeys
      x-csm-permission: apiKey:delete
  /v1/system/archiveSegments:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listArchiveSegments
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageArchiveSegment'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the archive's segments; filter by kind or tenant
      tags:
        - retention
      x-csm-permission: archiveSegment:list
  /v1/system/archiveSegments/{segment}:abandon:
    post:
      operationId: abandonArchiveSegment
      parameters:
        - example: 5f1c0e5a99d0b3c78c1f0e5a99d0b3c7
          in: path
          name: segment
          required: true
          schema:
            examples:
              - 5f1c0e5a99d0b3c78c1f0e5a99d0b3c7
            maxLength: 32
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Give up a segment of which no copy is left
      tags:
        - retention
      x-csm-permission: archiveSegment:abandon
  /v1/system/auditActions:
    get:
      operationId: listAuditActions
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAuditAction'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the types of audit events
      tags:
        - audit
      x-csm-permission: authenticated
  /v1/system/auditCheckpoints:latest:
    get:
      operationId: getAuditLog
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AuditLog'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the newest signed checkpoint and the keys of the controllers
      tags:
        - audit
      x-csm-permission: auditCheckpoint:list
  /v1/system/auditCheckpoints:proveConsistency:
    get:
      operationId: proveAuditConsistency
      parameters:
        - $ref: '#/components/parameters/consistency'
        - description: size of the earlier checkpoint
          example: 815
          explode: false
          in: query
          name: from
          required: true
          schema:
            examples:
              - 815
            format: int64
            minimum: 0
            type: integer
        - description: size of the later checkpoint
          example: 1024
          explode: false
          in: query
          name: to
          required: true
          schema:
            examples:
              - 1024
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AuditProof'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Prove that a checkpoint extends an earlier one
      tags:
        - audit
      x-csm-permission: auditCheckpoint:list
  /v1/system/auditCheckpoints:proveInclusion:
    get:
      operationId: proveAuditInclusion
      parameters:
        - $ref: '#/components/parameters/consistency'
        - description: position of the event
          example: 815
          explode: false
          in: query
          name: seq
          required: true
          schema:
            examples:
              - 815
            format: int64
            minimum: 0
            type: integer
        - description: size of the checkpoint
          example: 1024
          explode: false
          in: query
          name: size
          required: true
          schema:
            examples:
              - 1024
            format: int64
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AuditProof'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Prove that a checkpoint covers an event
      tags:
        - audit
      x-csm-permission: auditCheckpoint:list
  /v1/system/auditEntries:
    get:
      description: 'Filter fields: actor, tenant, action, resource, result, severity (this or worse), security=true, refused=true, command, correlationId, time< and time>. A page may be short or empty although more follow.'
      operationId: listAuditEntries
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAuditEntry'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the audit entries that you may see, newest first
      tags:
        - audit
      x-csm-permission: auditEntry:list
  /v1/system/auditEntries:custody:
    get:
      operationId: getCustody
      parameters:
        - $ref: '#/components/parameters/consistency'
        - description: full name of a certificate, a key or an issuer
          explode: false
          in: query
          name: name
          required: true
          schema:
            maxLength: 512
            minLength: 1
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AuditCustody'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the chain of custody of a key or certificate
      tags:
        - audit
      x-csm-permission: auditEntry:list
  /v1/system/auditEntries:export:
    get:
      description: One line of JSON for each position, about a megabyte at a time. Ask again from the position after the last line. An event that you may not see has only its hash.
      operationId: exportAuditEntries
      parameters:
        - $ref: '#/components/parameters/consistency'
        - description: first position
          explode: false
          in: query
          name: from
          schema:
            format: int64
            minimum: 0
            type: integer
        - description: 'position after the last: the size of the checkpoint'
          example: 1024
          explode: false
          in: query
          name: to
          required: true
          schema:
            examples:
              - 1024
            format: int64
            minimum: 1
            type: integer
        - description: withhold the events of all other tenants and of the system
          explode: false
          in: query
          name: tenant
          schema:
            maxLength: 63
            type: string
      responses:
        "200":
          content:
            application/x-ndjson:
              schema:
                type: string
          description: lines of an export
          headers:
            Content-Type:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get audit events as the tree hashes them, oldest first
      tags:
        - audit
      x-csm-permission: auditEntry:export
  /v1/system/authorities:
    get:
      operationId: listSystemAuthorities
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAuthority'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the CA for identities of controllers, agents and administrators
      tags:
        - authorities
      x-csm-permission: authority:list
  /v1/system/authorities/{authority}:
    get:
      operationId: getSystemAuthority
      parameters:
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Authority'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the system authority
      tags:
        - authorities
      x-csm-permission: authority:get
  /v1/system/authorities/system/rotations:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listSystemRotations
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageSystemRotation'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the rotations of the system CA, without identities and timelines
      tags:
        - rotations
      x-csm-permission: systemRotation:list
    post:
      operationId: startSystemRotation
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              planHash: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/SystemRotationStart'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SystemRotation'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SystemRotation'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: 'Get a rotation of the system CA: phase, open checks, controllers, number of agents, and timeline'
      tags:
        - rotations
      x-csm-permission: systemRotation:get
  /v1/system/authorities/system/rotations/{rotation}:pause:
    post:
      operationId: pauseSystemRotation
      parameters:
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/SystemRotationControl'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SystemRotation'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Pause a rotation: no further identity is replaced'
      tags:
        - rotations
      x-csm-permission: systemRotation:pause
  /v1/system/authorities/system/rotations/{rotation}:planRetire:
    post:
      operationId: planRetireSystemRotation
      parameters:
        - $ref: '#/components/parameters/rotation'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SystemRetirePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/SystemRotationControl'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SystemRotation'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              planHash: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/SystemRotationRetire'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SystemRotation'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/SystemRotationControl'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SystemRotation'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
                $ref: '#/components/schemas/SystemPlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Show what a rotation of the system CA would do; nothing is changed or stored
      tags:
        - rotations
      x-csm-permission: systemRotation:plan
  /v1/system/backups:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listBackups
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageBackup'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List recorded backups, and other backups in the folder of the controller that answers
      tags:
        - backups
      x-csm-permission: backup:list
    post:
      operationId: createBackup
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/CreateBackupRequest'
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Backup'
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/backup'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Backup'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/backup'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Backup'
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageCertificate'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - example: 0194b2f3a6c17e5d9b3c4a8f60d2e1c7
          in: path
          name: certificate
          required: true
          schema:
            pattern: ^[0-9a-f]{64}$
            type: string
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Certificate'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a certificate of a controller, agent or administrator
      tags:
        - certificates
      x-csm-permission: certificate:get
  /v1/system/channels:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listSystemChannels
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageChannel'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the notification channels of the system
      tags:
        - notifications
      x-csm-permission: channel:list
    post:
      operationId: createSystemChannel
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: siem
              type: syslog
            schema:
              $ref: '#/components/schemas/NewChannel'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Channel'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create a notification channel of the system
      tags:
        - notifications
      x-csm-permission: channel:create
  /v1/system/channels/{channel}:
    get:
      operationId: getSystemChannel
      parameters:
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Channel'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a notification channel of the system
      tags:
        - notifications
      x-csm-permission: channel:get
  /v1/system/channels/{channel}:delete:
    post:
      operationId: deleteSystemChannel
      parameters:
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete a notification channel of the system
      tags:
        - notifications
      x-csm-permission: channel:delete
  /v1/system/channels/{channel}:skip:
    post:
      operationId: skipSystemChannel
      parameters:
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Channel'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Give up the events that a system channel has not delivered
      tags:
        - notifications
      x-csm-permission: channel:skip
  /v1/system/channels/{channel}:test:
    post:
      operationId: testSystemChannel
      parameters:
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelTest'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Send a test message through a system channel
      tags:
        - notifications
      x-csm-permission: channel:test
  /v1/system/channels/{channel}:update:
    post:
      operationId: updateSystemChannel
      parameters:
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - description: the channel's etag, to refuse if it has changed
          in: header
          name: If-Match
          schema:
            type: string
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ChannelChange'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Channel'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Change a notification channel of the system
      tags:
        - notifications
      x-csm-permission: channel:update
  /v1/system/controllerJoinTokens:
    get:
      operationId: listControllerJoinTokens
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageControllerToken'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List join tokens of controllers
      tags:
        - controllers
      x-csm-permission: controllerJoinToken:list
    post:
      operationId: createControllerJoinToken
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/CreateControllerJoinTokenRequest'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ControllerToken'
          description: Created
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - example: a1b2c3
          in: path
          name: token
          required: true
          schema:
            maxLength: 63
            type: string
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Revoke a controller's join token
      tags:
        - controllers
      x-csm-permission: controllerJoinToken:revoke
  /v1/system/controllers:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listControllers
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageController'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/controller'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Controller'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/controller'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              fingerprint: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
            schema:
              $ref: '#/components/schemas/ApproveControllerRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Controller'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/controller'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/RemoveControllerRequest'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Remove a controller permanently; it can only join again with a new ID
      tags:
        - controllers
      x-csm-permission: controller:remove
  /v1/system/controllers/{controller}:unseal:
    post:
      description: Any controller passes the share on. With validateOnly it is only checked, also by a controller that is open. A client certificate is taken up to 180 days after its end.
      operationId: unsealController
      parameters:
        - $ref: '#/components/parameters/controller'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              share: csm-share-…
            schema:
              $ref: '#/components/schemas/UnsealControllerRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Unsealing'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Custodians'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              need: 2
              of: 3
              public: AbC…
              set: a1b2c3
            schema:
              $ref: '#/components/schemas/ReplaceCustodiansRequest'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageDataKey'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RotateDataKeysRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rotated'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Replace the data encryption keys of the system and of all tenants, or of one tenant, and re-encrypt every signing key
      tags:
        - keys
      x-csm-permission: dek:rotate
  /v1/system/drills:
    get:
      operationId: listDrills
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageDrill'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the drills, each with its last run
      tags:
        - drills
      x-csm-permission: drill:list
  /v1/system/drills/{drill}/runs:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listDrillRuns
      parameters:
        - $ref: '#/components/parameters/drill'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageDrillRun'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the runs of a drill, or with - of all drills
      tags:
        - drills
      x-csm-permission: drillRun:list
    post:
      operationId: startDrillRun
      parameters:
        - $ref: '#/components/parameters/drill'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              planHash: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/StartDrillRunRequest'
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DrillRun'
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/drill'
        - $ref: '#/components/parameters/run'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DrillRun'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/drill'
        - $ref: '#/components/parameters/run'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DrillRun'
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Abort a drill: what fails is put back at once'
      tags:
        - drills
      x-csm-permission: drillRun:abort
  /v1/system/drills/{drill}/runs:plan:
    post:
      operationId: planDrillRun
      parameters:
        - $ref: '#/components/parameters/drill'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/DrillRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DrillPlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/drill'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/ScheduleDrillRequest'
        required: true
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Run a harmless drill again and again, or never again
      tags:
        - drills
      x-csm-permission: drill:schedule
  /v1/system/groups:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listGroups
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageGroup'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List local groups
      tags:
        - access
      x-csm-permission: group:list
  /v1/system/groups/{group}:update:
    post:
      description: A group exists while it has members. The caller must hold every right that the group has.
      operationId: updateGroup
      parameters:
        - example: dbas
          in: path
          name: group
          required: true
          schema:
            examples:
              - dbas
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/GroupChangeBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Add or remove members of a local group
      tags:
        - access
      x-csm-permission: group:update
  /v1/system/identityProviders:
    get:
      operationId: listIdentityProviders
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageIdentityProvider'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the directories and identity providers of the controller that answers
      tags:
        - identity providers
      x-csm-permission: identityProvider:list
  /v1/system/identityProviders/{provider}:test:
    post:
      description: The controller that answers contacts every server. A failed check is not an error.
      operationId: testIdentityProvider
      parameters:
        - $ref: '#/components/parameters/provider'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/TestIdentityProviderRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/IdentityProvider'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Test the settings of a directory or identity provider
      tags:
        - identity providers
      x-csm-permission: identityProvider:test
  /v1/system/jobs:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listSystemJobs
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageJob'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the jobs of the system; filter by kind or state
      tags:
        - jobs
      x-csm-permission: job:list
  /v1/system/jobs/{job}:
    get:
      operationId: getSystemJob
      parameters:
        - $ref: '#/components/parameters/job'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a job of the system
      tags:
        - jobs
      x-csm-permission: job:get
  /v1/system/jobs/{job}:cancel:
    post:
      operationId: cancelSystemJob
      parameters:
        - $ref: '#/components/parameters/job'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Ask a job to stop; what it has done stays
      tags:
        - jobs
      x-csm-permission: job:cancel
  /v1/system/jobs/{job}:retry:
    post:
      operationId: retrySystemJob
      parameters:
        - $ref: '#/components/parameters/job'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Continue a failed or cancelled job from its checkpoint, with your rights
      tags:
        - jobs
      x-csm-permission: job:retry
  /v1/system/keks:
    get:
      operationId: listKeks
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageKEK'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              public: AbC…
            schema:
              $ref: '#/components/schemas/ReplaceRecoveryKeyRequest'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RotateKeksRequest'
        required: true
      responses:
        "202":
          description: Accepted
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Have controllers replace their key encryption keys. Each does it by itself, as soon as it is open
      tags:
        - keys
      x-csm-permission: kek:rotate
  /v1/system/legalHolds:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listSystemLegalHolds
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageLegalHold'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the legal holds of the system
      tags:
        - retention
      x-csm-permission: legalHold:list
    post:
      operationId: placeSystemLegalHold
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: case-2027-14
              reason: preservation notice of 12 January
            schema:
              $ref: '#/components/schemas/NewLegalHold'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LegalHold'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Place a legal hold on the system and all tenants
      tags:
        - retention
      x-csm-permission: legalHold:place
  /v1/system/legalHolds/{hold}:release:
    post:
      operationId: releaseSystemLegalHold
      parameters:
        - $ref: '#/components/parameters/hold'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: the case is closed
            schema:
              $ref: '#/components/schemas/HoldRelease'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Release a legal hold of the system
      tags:
        - retention
      x-csm-permission: legalHold:release
  /v1/system/notificationSettings:
    get:
      operationId: getNotificationSettings
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NotificationSettings'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the settings of notifications
      tags:
        - notifications
      x-csm-permission: notificationSettings:get
  /v1/system/notificationSettings:update:
    post:
      operationId: updateNotificationSettings
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - description: the settings' etag, to refuse if they have changed
          in: header
          name: If-Match
          schema:
            type: string
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/NotificationSettingsChange'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NotificationSettings'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Change the settings of notifications
      tags:
        - notifications
      x-csm-permission: notificationSettings:update
  /v1/system/regions:
    get:
      operationId: listRegions
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRegion'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: 'List regions of controllers: what each can do now, and since when'
      tags:
        - controllers
      x-csm-permission: region:list
  /v1/system/regions/{region}:
    get:
      operationId: getRegion
      parameters:
        - example: eu-west-1
          in: path
          name: region
          required: true
          schema:
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Region'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a region of controllers
      tags:
        - controllers
      x-csm-permission: region:get
  /v1/system/retention:
    get:
      operationId: getSystemRetention
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Retention'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the retention periods of the system's own records
      tags:
        - retention
      x-csm-permission: retention:get
  /v1/system/retention:run:
    post:
      operationId: runRetention
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RunRequestBody'
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Start a job that archives old records and deletes expired ones
      tags:
        - retention
      x-csm-permission: retention:run
  /v1/system/retention:set:
    post:
      operationId: setSystemRetention
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RetentionChange'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Retention'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Change the retention periods of the system
      tags:
        - retention
      x-csm-permission: retention:set
  /v1/system/roleBindings:
    get:
      description: 'Includes the bindings of the tenants and clusters in the scope. Filter fields: subject, role.'
      operationId: listSystemRoleBindings
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRoleBinding'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the role bindings in a system scope
      tags:
        - access
      x-csm-permission: roleBinding:list
    post:
      description: The caller must hold every permission of the role in the scope. Granting twice is harmless.
      operationId: grantSystemRole
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              role: operator
              subject: user:alice
            schema:
              $ref: '#/components/schemas/RoleBindingBody'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RoleBinding'
          description: Created
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Grant a role in a system scope
      tags:
        - access
      x-csm-permission: roleBinding:create
  /v1/system/roleBindings:revoke:
    post:
      description: The caller must hold every permission of the role in the scope. The last administrator stays.
      operationId: revokeSystemRole
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              role: operator
              subject: user:alice
            schema:
              $ref: '#/components/schemas/RoleBindingBody'
        required: true
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Revoke a role in a system scope
      tags:
        - access
      x-csm-permission: roleBinding:delete
  /v1/system/roles:
    get:
      operationId: listSystemRoles
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRole'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the roles that can be granted in a system scope
      tags:
        - access
      x-csm-permission: role:list
    post:
      description: The caller must hold every permission of the role.
      operationId: createSystemRole
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: night-shift
            schema:
              $ref: '#/components/schemas/NewRoleBody'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Role'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create a custom system role
      tags:
        - access
      x-csm-permission: role:create
  /v1/system/roles/{role}:
    get:
      operationId: getSystemRole
      parameters:
        - $ref: '#/components/parameters/role'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Role'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a role that can be granted in a system scope
      tags:
        - access
      x-csm-permission: role:get
  /v1/system/roles/{role}:delete:
    post:
      operationId: deleteSystemRole
      parameters:
        - $ref: '#/components/parameters/role'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete an unused custom system role
      tags:
        - access
      x-csm-permission: role:delete
  /v1/system/roles/{role}:update:
    post:
      description: The caller must hold every permission that the role has before and after.
      operationId: updateSystemRole
      parameters:
        - $ref: '#/components/parameters/role'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - description: the role's etag, to refuse if it has changed
          in: header
          name: If-Match
          schema:
            type: string
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RoleBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Role'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Replace a custom system role
      tags:
        - access
      x-csm-permission: role:update
  /v1/system/scanRanges:allow:
    post:
      operationId: allowScanRange
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              range: 10.2.0.0/16
              tenant: default
            schema:
              $ref: '#/components/schemas/NewScanRange'
        required: true
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Allow a tenant to scan a range
      tags:
        - scans
      x-csm-permission: scanRange:allow
  /v1/system/scanRanges:disallow:
    post:
      operationId: disallowScanRange
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              range: 10.2.0.0/16
              tenant: default
            schema:
              $ref: '#/components/schemas/ScanRangeKey'
        required: true
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Remove an allowed range
      tags:
        - scans
      x-csm-permission: scanRange:disallow
  /v1/system/sessions:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listSessions
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageSession'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the open sessions of all users
      tags:
        - sessions
      x-csm-permission: session:list
  /v1/system/sessions/{session}:revoke:
    post:
      operationId: revokeSession
      parameters:
        - $ref: '#/components/parameters/session'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: End a session
      tags:
        - sessions
      x-csm-permission: session:revoke
  /v1/system/signingKeys:
    get:
      operationId: listSigningKeys
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageSigningKey'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the keys that sign access tokens
      tags:
        - sessions
      x-csm-permission: signingKey:list
  /v1/system/signingKeys:revoke:
    post:
      operationId: revokeSigningKeys
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Replace the key that signs access tokens, and end all sessions
      tags:
        - sessions
      x-csm-permission: signingKey:rotate
  /v1/system/signingKeys:rotate:
    post:
      operationId: rotateSigningKeys
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Replace the key that signs access tokens; sessions continue
      tags:
        - sessions
      x-csm-permission: signingKey:rotate
  /v1/system/tokens:
    get:
      operationId: listTokens
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageToken'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/token'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Token'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/token'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/KeyListBody'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/token'
        - $ref: '#/components/parameters/consistency'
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
                $ref: '#/components/schemas/OperationListBody'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: 'List the operations of the last 90 days, the newest first: of a token, or of Vault under the name vault'
      tags:
        - hsm
      x-csm-permission: token:get
  /v1/system/tokens/{token}:activate:
    post:
      operationId: activateToken
      parameters:
        - $ref: '#/components/parameters/token'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ActivateTokenRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Activation'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Open a locked token: by the share of a custodian, or by its PIN as it is configured now'
      tags:
        - hsm
      x-csm-permission: token:activate
  /v1/system/tokens/{token}:test:
    post:
      operationId: testToken
      parameters:
        - $ref: '#/components/parameters/token'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/TestTokenRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TokenTest'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/consistency'
        - description: 'release to be installed, as in v1.2.3; default: the newest one that a controller runs'
          explode: false
          in: query
          name: version
          schema:
            maxLength: 64
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpgradePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the plan and the progress of an upgrade
      tags:
        - system
      x-csm-permission: upgrade:get
  /v1/system/users:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listUsers
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageUser'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List users
      tags:
        - users
      x-csm-permission: user:list
    post:
      operationId: createUser
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              username: ada
            schema:
              $ref: '#/components/schemas/CreateUserRequest'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/User'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create a local user
      tags:
        - users
      x-csm-permission: user:create
  /v1/system/users/{user}:
    delete:
      operationId: deleteUser
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete a user
      tags:
        - users
      x-csm-permission: user:delete
    get:
      operationId: getUser
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/User'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a user
      tags:
        - users
      x-csm-permission: user:get
  /v1/system/users/{user}/apiKeys:
    get:
      operationId: listUserApiKeys
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAPIKey'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the API keys of a user
      tags:
        - apiKeys
      x-csm-permission: apiKey:list
    post:
      operationId: createApiKey
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              label: deploy pipeline
            schema:
              $ref: '#/components/schemas/NewAPIKey'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/APIKey'
          description: Created
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create an API key for a user
      tags:
        - apiKeys
      x-csm-permission: apiKey:create
  /v1/system/users/{user}/sessions:
    get:
      operationId: listUserSessions
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageSession'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the open sessions of a user
      tags:
        - sessions
      x-csm-permission: session:list
  /v1/system/users/{user}:createLoginLink:
    post:
      operationId: createLoginLink
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/CreateLoginLinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LoginLink'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create a link that logs a user in once
      tags:
        - users
      x-csm-permission: user:createLoginLink
  /v1/system/users/{user}:disable:
    post:
      operationId: disableUser
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/User'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Disable a user: sessions end, and API keys stop working'
      tags:
        - users
      x-csm-permission: user:disable
  /v1/system/users/{user}:enable:
    post:
      operationId: enableUser
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/User'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Enable a disabled user
      tags:
        - users
      x-csm-permission: user:enable
  /v1/system/users/{user}:logout:
    post:
      operationId: logoutUser
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/User'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: End all sessions of a user
      tags:
        - users
      x-csm-permission: session:revoke
  /v1/system/users/{user}:resetMfa:
    post:
      operationId: resetMfaUser
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/User'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Remove all second factors of a user
      tags:
        - users
      x-csm-permission: user:resetMfa
  /v1/system/users/{user}:setPassword:
    post:
      operationId: setUserPassword
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              password: tulip gravel moon tax
            schema:
              $ref: '#/components/schemas/SetUserPasswordRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/User'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Set a user's password, and end the user's sessions
      tags:
        - users
      x-csm-permission: user:setPassword
  /v1/system/users/{user}:unlock:
    post:
      operationId: unlockUser
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/User'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Unlock a user after failed logins
      tags:
        - users
      x-csm-permission: user:unlock
  /v1/system/vaults:
    get:
      operationId: listVaults
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageVault'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/controller'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Vault'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/controller'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/TestVaultRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VaultTest'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RewrapVaultsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VaultRewrap'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Status'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: End a grace period now
      tags:
        - system
      x-csm-permission: system:endGrace
  /v1/system:finalizeUpgrade:
    post:
      description: Refused while a controller runs the old release or does not answer. Repeating it changes nothing. With validateOnly=true it returns what it would enable.
      operationId: finalizeUpgrade
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/FinalizeUpgradeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpgradePlan'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Enable the new release's features; the old release cannot be installed afterwards
      tags:
        - system
      x-csm-permission: system:finalizeUpgrade
  /v1/system:freeze:
    post:
      operationId: freezeSystem
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Status'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Status'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Status'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
                $ref: '#/components/schemas/Verification'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Compare the states of all controllers
      tags:
        - system
      x-csm-permission: system:verify
  /v1/tenants:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listTenants
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageTenant'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the tenants in which the caller has a role
      tags:
        - tenants
      x-csm-permission: tenant:list
    post:
      operationId: createTenant
      parameters:
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: acme
            schema:
              $ref: '#/components/schemas/NewTenant'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tenant'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create a tenant
      tags:
        - tenants
      x-csm-permission: tenant:create
  /v1/tenants/{tenant}:
    get:
      operationId: getTenant
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tenant'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a tenant with its quota and usage
      tags:
        - tenants
      x-csm-permission: tenant:get
  /v1/tenants/{tenant}/alerts:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listTenantAlerts
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAlert'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the open alerts of the tenant
      tags:
        - notifications
      x-csm-permission: alert:list
  /v1/tenants/{tenant}/applications:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listApplications
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageApplication'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List applications
      tags:
        - applications
      x-csm-permission: application:list
    post:
      operationId: createApplication
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: orders
            schema:
              $ref: '#/components/schemas/NewApplicationBody'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Application'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Register an application
      tags:
        - applications
      x-csm-permission: application:create
  /v1/tenants/{tenant}/applications/{application}:
    get:
      operationId: getApplication
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/application'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Application'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get an application
      tags:
        - applications
      x-csm-permission: application:get
  /v1/tenants/{tenant}/applications/{application}:delete:
    post:
      operationId: deleteApplication
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/application'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete an application; its certificates stay valid
      tags:
        - applications
      x-csm-permission: application:delete
  /v1/tenants/{tenant}/applications/{application}:update:
    post:
      operationId: updateApplication
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/application'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - description: the application's etag, to refuse if it has changed
          in: header
          name: If-Match
          schema:
            type: string
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ApplicationBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Application'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Replace the names and owners of an application
      tags:
        - applications
      x-csm-permission: application:update
  /v1/tenants/{tenant}/approvalRules:
    get:
      operationId: getApprovalRules
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ApprovalRules'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the rules that say which requests of a tenant need a second person
      tags:
        - approvals
      x-csm-permission: approvalRules:get
  /v1/tenants/{tenant}/approvalRules:set:
    post:
      operationId: setApprovalRules
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ApprovalRulesBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ApprovalRules'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Replace the approval rules of a tenant; rules that require less need approval themselves
      tags:
        - approvals
      x-csm-permission: approvalRules:set
  /v1/tenants/{tenant}/approvals:
    get:
      description: |-
        Filter by state and action. Without the permission approval:review, the list holds only the caller's requests.

        With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.
      operationId: listApprovals
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageApproval'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List approvals, newest first
      tags:
        - approvals
      x-csm-permission: approval:list
  /v1/tenants/{tenant}/approvals/{approval}:
    get:
      operationId: getApproval
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/approval'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Approval'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get an approval with its request and plan
      tags:
        - approvals
      x-csm-permission: approval:get
  /v1/tenants/{tenant}/approvals/{approval}:approve:
    post:
      operationId: approveApproval
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/approval'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ApprovalDecision'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Approval'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Approve the request of another person; the requester then sends it again
      tags:
        - approvals
      x-csm-permission: approval:approve
  /v1/tenants/{tenant}/approvals/{approval}:cancel:
    post:
      operationId: cancelApproval
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/approval'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ApprovalDecision'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Approval'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Cancel your own request
      tags:
        - approvals
      x-csm-permission: approval:cancel
  /v1/tenants/{tenant}/approvals/{approval}:deny:
    post:
      operationId: denyApproval
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/approval'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ApprovalDecision'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Approval'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Deny the request of another person, or withdraw an approval that is not used yet
      tags:
        - approvals
      x-csm-permission: approval:deny
  /v1/tenants/{tenant}/assessment:
    get:
      operationId: getAssessment
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Assessment'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the latest results of all compliance profiles, with evidence
      tags:
        - compliance
      x-csm-permission: assessment:get
  /v1/tenants/{tenant}/assessment:run:
    post:
      operationId: runAssessment
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Assess the tenant now, as a job
      tags:
        - compliance
      x-csm-permission: assessment:run
  /v1/tenants/{tenant}/auditEntries:
    get:
      description: 'Filter fields: actor, tenant, action, resource, result, severity (this or worse), security=true, refused=true, command, correlationId, time< and time>. A page may be short or empty although more follow.'
      operationId: listTenantAuditEntries
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAuditEntry'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List a tenant's audit entries, newest first
      tags:
        - audit
      x-csm-permission: auditEntry:list
  /v1/tenants/{tenant}/authorities:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listAuthorities
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAuthority'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List a tenant's authorities
      tags:
        - authorities
      x-csm-permission: authority:list
    post:
      operationId: createAuthority
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: prod-eu
            schema:
              $ref: '#/components/schemas/CreateAuthority'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Authority'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Create an authority: its root, and an issuing CA for each region'
      tags:
        - authorities
      x-csm-permission: authority:create
  /v1/tenants/{tenant}/authorities/{authority}:
    get:
      operationId: getAuthority
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Authority'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageCrossCertificate'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the cross-certificates that external CAs signed for an authority
      tags:
        - authorities
      x-csm-permission: authority:get
    post:
      operationId: addCrossCertificate
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              chain: |
                -----BEGIN CERTIFICATE-----
                MIIC…
                -----END CERTIFICATE-----
            schema:
              $ref: '#/components/schemas/AddCrossCertificateRequest'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CrossCertificate'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - example: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
          in: path
          name: sha256
          required: true
          schema:
            maxLength: 64
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageIssuer'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the issuers of an authority, the root first
      tags:
        - authorities
      x-csm-permission: issuer:list
    post:
      operationId: createIssuer
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              region: eu-west-1
            schema:
              $ref: '#/components/schemas/CreateIssuerRequest'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Issuer'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/issuer'
        - $ref: '#/components/parameters/consistency'
        - description: omit the delta lists, which expire first while a key is unreachable
          explode: false
          in: query
          name: completeOnly
          schema:
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CRLs'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/issuer'
        - description: the number of its shard, with -delta for the delta list
          example: "0"
          in: path
          name: crl
          required: true
          schema:
            maxLength: 16
            type: string
        - $ref: '#/components/parameters/consistency'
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
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/issuer'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CRLs'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Rebuild the revocation lists of an issuer
      tags:
        - authorities
      x-csm-permission: crl:build
  /v1/tenants/{tenant}/authorities/{authority}/issuers/{issuer}:rekey:
    post:
      operationId: rekeyIssuer
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/issuer'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RenewIssuer'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Issuer'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/issuer'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RenewIssuer'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Issuer'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/issuer'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ReasonBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Issuer'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Retire an issuer: it signs revocation lists only'
      tags:
        - authorities
      x-csm-permission: issuer:retire
  /v1/tenants/{tenant}/authorities/{authority}:anchors:
    get:
      operationId: getAnchors
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/consistency'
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
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/consistency'
        - description: only the issuer that signs for this region
          explode: false
          in: query
          name: region
          schema:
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
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              certificate: |
                -----BEGIN CERTIFICATE-----
                MIIC…
                -----END CERTIFICATE-----
            schema:
              $ref: '#/components/schemas/CrossSignCARequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CertifiedCA'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Sign a cross-certificate: name, key and key id of an existing CA certificate'
      tags:
        - authorities
      x-csm-permission: issuer:sign
  /v1/tenants/{tenant}/authorities/{authority}:csr:
    post:
      operationId: requestIssuer
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              region: eu-west-1
            schema:
              $ref: '#/components/schemas/RequestIssuerRequest'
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
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ExportBody'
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
            application/x-pkcs7-certificates:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-pkcs12:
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
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              chain: |
                -----BEGIN CERTIFICATE-----
                MIIC…
                -----END CERTIFICATE-----
            schema:
              $ref: '#/components/schemas/ImportAuthority'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Issuer'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              chain: |
                -----BEGIN CERTIFICATE-----
                MIIC…
                -----END CERTIFICATE-----
            schema:
              $ref: '#/components/schemas/InstallIssuerRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Issuer'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/authority'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              csr: |
                -----BEGIN CERTIFICATE REQUEST-----
                MIIB…
                -----END CERTIFICATE REQUEST-----
            schema:
              $ref: '#/components/schemas/SignCARequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CertifiedCA'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Sign the certificate of another CA for its request (CSR)
      tags:
        - authorities
      x-csm-permission: issuer:sign
  /v1/tenants/{tenant}/capacityForecast:
    get:
      operationId: getCapacityForecast
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CapacityForecast'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get renewal peaks, and when limits are reached
      tags:
        - forecasts
      x-csm-permission: forecast:get
  /v1/tenants/{tenant}/certificateKeys:
    get:
      operationId: listCertificateKeys
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageCertificateKey'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - description: 'SHA-256 of the public key in hex: keySha256 of the certificate'
          example: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
          in: path
          name: key
          required: true
          schema:
            pattern: ^[0-9a-f]{64}$
            type: string
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CertificateKey'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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

        With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.
      operationId: listCertificates
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageCertificate'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/certificate'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Certificate'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/certificate'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CertificateKey'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/certificate'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ExportBody'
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
            application/x-pkcs7-certificates:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/x-pkcs12:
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
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Get a certificate with its chain, or a truststore with its anchors, as a file
      tags:
        - certificates
      x-csm-permission: certificate:get
  /v1/tenants/{tenant}/certificates/{certificate}:revoke:
    post:
      description: 'The certificate is in the next revocation list, but a default Cassandra checks no revocation list: its nodes go on accepting this certificate until it expires. To lock its holder out now, close its database role or identity, or rotate trust away from its issuer. The identity of an agent or administrator is closed by revoking that agent or administrator.'
      operationId: revokeCertificate
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/certificate'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RevokeBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Revocation'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Revoke a certificate
      tags:
        - certificates
      x-csm-permission: certificate:revoke
  /v1/tenants/{tenant}/certificates/{certificate}:takeKey:
    post:
      description: The first person with the permission gets it. Until repeatUntil, or until :discardKey, the same person may ask again, in case the answer was lost. Then the key is deleted, and later requests are told who took it and when.
      operationId: takeCertificateKey
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/certificate'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/TakeKeyBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TakenKey'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            example:
              publicKey: |
                -----BEGIN PUBLIC KEY-----
                MHYw…
                -----END PUBLIC KEY-----
            schema:
              $ref: '#/components/schemas/ChallengeKeyRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/KeyChallenge'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            example:
              record: …
            schema:
              $ref: '#/components/schemas/ImportCertificateRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Certificate'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              authority: root
            schema:
              $ref: '#/components/schemas/IssueBody'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/IssuedCertificate'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Issue a certificate for an application from a CSR
      tags:
        - certificates
      x-csm-permission: certificate:issue
  /v1/tenants/{tenant}/certificates:revoke:
    post:
      description: 'The certificate is in the next revocation list, but a default Cassandra checks no revocation list: its nodes go on accepting this certificate until it expires. To lock its holder out now, close its database role or identity, or rotate trust away from its issuer. The identity of an agent or administrator is closed by revoking that agent or administrator.'
      operationId: revokeCertificates
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RevokeManyBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RevokedMany'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
        - description: what to look for
          explode: false
          in: query
          name: query
          required: true
          schema:
            maxLength: 256
            minLength: 1
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageCertificate'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Search certificates by name, serial number or fingerprint
      tags:
        - certificates
      x-csm-permission: certificate:list
  /v1/tenants/{tenant}/channels:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listTenantChannels
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageChannel'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the notification channels of the tenant
      tags:
        - notifications
      x-csm-permission: channel:list
    post:
      operationId: createTenantChannel
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: siem
              type: syslog
            schema:
              $ref: '#/components/schemas/NewChannel'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Channel'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create a notification channel of the tenant
      tags:
        - notifications
      x-csm-permission: channel:create
  /v1/tenants/{tenant}/channels/{channel}:
    get:
      operationId: getTenantChannel
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Channel'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a notification channel of the tenant
      tags:
        - notifications
      x-csm-permission: channel:get
  /v1/tenants/{tenant}/channels/{channel}:delete:
    post:
      operationId: deleteTenantChannel
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete a notification channel of the tenant
      tags:
        - notifications
      x-csm-permission: channel:delete
  /v1/tenants/{tenant}/channels/{channel}:skip:
    post:
      operationId: skipTenantChannel
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Channel'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Give up the events that a tenant channel has not delivered
      tags:
        - notifications
      x-csm-permission: channel:skip
  /v1/tenants/{tenant}/channels/{channel}:test:
    post:
      operationId: testTenantChannel
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelTest'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Send a test message through a tenant channel
      tags:
        - notifications
      x-csm-permission: channel:test
  /v1/tenants/{tenant}/channels/{channel}:update:
    post:
      operationId: updateTenantChannel
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - description: the channel's etag, to refuse if it has changed
          in: header
          name: If-Match
          schema:
            type: string
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ChannelChange'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Channel'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Change a notification channel of the tenant
      tags:
        - notifications
      x-csm-permission: channel:update
  /v1/tenants/{tenant}/clusters:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listClusters
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageCluster'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List clusters
      tags:
        - clusters
      x-csm-permission: cluster:list
    post:
      operationId: createCluster
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              authority: root
              id: prod-eu
            schema:
              $ref: '#/components/schemas/CreateClusterRequest'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Cluster'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Cluster'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Clients'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the CQL clients of the cluster in the last 30 days
      tags:
        - clusters
      x-csm-permission: cluster:listClients
  /v1/tenants/{tenant}/clusters/{cluster}/joinTokens:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listJoinTokens
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageJoinToken'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the join tokens of a cluster, without their secrets
      tags:
        - clusters
      x-csm-permission: joinToken:list
    post:
      operationId: createJoinToken
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              node: n1
            schema:
              $ref: '#/components/schemas/JoinTokenBody'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JoinToken'
          description: Created
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - example: a1b2c3
          in: path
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
                $ref: '#/components/schemas/JoinToken'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Revoke a join token; nodes that joined with it stay
      tags:
        - clusters
      x-csm-permission: joinToken:revoke
  /v1/tenants/{tenant}/clusters/{cluster}/nodes:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listNodes
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageNode'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: 'Get a node: its agent, Cassandra, keystores, current change, and what it waits for'
      tags:
        - nodes
      x-csm-permission: node:get
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}/moves:
    get:
      operationId: listMoves
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageMove'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageProof'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/Word'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JoinRequest'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/CycleLinksBody'
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Renewal'
          description: Accepted
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ReasonBody'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RejoinBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JoinToken'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ReasonBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Remove a node: revoke its agent''s identity; files on the node stay, and it can only join again with a rejoin token'
      tags:
        - nodes
      x-csm-permission: node:remove
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:renew:
    post:
      operationId: renewNode
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RenewBody'
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Renewal'
          description: Accepted
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - description: etag that the node must still have
          in: header
          name: If-Match
          schema:
            type: string
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/ReplaceBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JoinToken'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Replace a lost host: revoke its identity now, and create a join token for the new host'
      tags:
        - nodes
      x-csm-permission: node:replace
  /v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:resume:
    post:
      operationId: resumeNode
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ResumeBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - description: etag that the node must still have
          in: header
          name: If-Match
          schema:
            type: string
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/NamesBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ReasonBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Lift the freeze of a node; freezes above it stay
      tags:
        - nodes
      x-csm-permission: node:unfreeze
  /v1/tenants/{tenant}/clusters/{cluster}/roleBindings:
    get:
      description: 'Includes the bindings of the tenants and clusters in the scope. Filter fields: subject, role.'
      operationId: listClusterRoleBindings
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - description: a cluster; - in a list reads across all
          example: prod-eu
          in: path
          name: cluster
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRoleBinding'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the role bindings in a cluster scope
      tags:
        - access
      x-csm-permission: roleBinding:list
    post:
      description: The caller must hold every permission of the role in the scope. Granting twice is harmless.
      operationId: grantClusterRole
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - description: a cluster; - in a list reads across all
          example: prod-eu
          in: path
          name: cluster
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              role: operator
              subject: user:alice
            schema:
              $ref: '#/components/schemas/RoleBindingBody'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RoleBinding'
          description: Created
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Grant a role in a cluster scope
      tags:
        - access
      x-csm-permission: roleBinding:create
  /v1/tenants/{tenant}/clusters/{cluster}/roleBindings:revoke:
    post:
      description: The caller must hold every permission of the role in the scope. The last administrator stays.
      operationId: revokeClusterRole
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - description: a cluster; - in a list reads across all
          example: prod-eu
          in: path
          name: cluster
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              role: operator
              subject: user:alice
            schema:
              $ref: '#/components/schemas/RoleBindingBody'
        required: true
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Revoke a role in a cluster scope
      tags:
        - access
      x-csm-permission: roleBinding:delete
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listRollouts
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRollout'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/rollout'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rollout'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: 'Get a rollout: its waves, each node''s phase, what it waits for and what comes next'
      tags:
        - rollouts
      x-csm-permission: rollout:get
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts/{rollout}:abort:
    post:
      operationId: abortRollout
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/rollout'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/If-Match'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/AbortRolloutRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rollout'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'End a rollout: what has not begun is taken back, what moved stays'
      tags:
        - rollouts
      x-csm-permission: rollout:abort
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts/{rollout}:explain:
    get:
      operationId: explainRollout
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/rollout'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Explanation'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/rollout'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/If-Match'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/PauseRolloutRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rollout'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/rollout'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/If-Match'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/ResumeRolloutRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rollout'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/rollout'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/If-Match'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/RollbackRolloutRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rollout'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Take a rollout back: the nodes that moved move again, in reverse order, to a leaf of the authority that signed for them before'
      tags:
        - rollouts
      x-csm-permission: rollout:rollback
  /v1/tenants/{tenant}/clusters/{cluster}/rollouts:plan:
    post:
      operationId: planRollout
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RolloutBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Plan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              planHash: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/RolloutStart'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rollout'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Asked'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Let every agent of the cluster check its ring and clients now
      tags:
        - clusters
      x-csm-permission: cluster:askHealth
  /v1/tenants/{tenant}/clusters/{cluster}:checkHealth:
    get:
      description: 'Shows for each member what the others report: its gossip state, and whether its ranges can be read at each quorum. It uses the last reports of the agents.'
      operationId: checkClusterHealth
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RingHealth'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Readiness'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ReasonBody'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Cluster'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Cluster'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Cluster'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Cluster'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/cluster'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Cluster'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Lift the freeze of a cluster; other freezes above and below it stay
      tags:
        - clusters
      x-csm-permission: cluster:unfreeze
  /v1/tenants/{tenant}/complianceProfiles:
    get:
      operationId: listComplianceProfiles
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageComplianceProfile'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the built-in profiles and the tenant's own
      tags:
        - compliance
      x-csm-permission: complianceProfile:list
  /v1/tenants/{tenant}/complianceProfiles/{profile}:
    delete:
      operationId: deleteComplianceProfile
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/profile'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete a profile of the tenant
      tags:
        - compliance
      x-csm-permission: complianceProfile:delete
    get:
      operationId: getComplianceProfile
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/profile'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ComplianceProfile'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a compliance profile as YAML
      tags:
        - compliance
      x-csm-permission: complianceProfile:get
  /v1/tenants/{tenant}/complianceProfiles/{profile}:set:
    post:
      operationId: setComplianceProfile
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/profile'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              document: '{title: Ours, controls: [{id: a, title: MFA, rules: [access-mfa]}]}'
            schema:
              $ref: '#/components/schemas/ComplianceDocument'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ComplianceProfile'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create or replace a profile of the tenant
      tags:
        - compliance
      x-csm-permission: complianceProfile:set
  /v1/tenants/{tenant}/complianceSettings:
    get:
      operationId: getComplianceSettings
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ComplianceSettings'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the enforced profiles and automatic remedies
      tags:
        - compliance
      x-csm-permission: complianceSettings:get
  /v1/tenants/{tenant}/complianceSettings:resume:
    post:
      operationId: resumeRemediation
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ComplianceSettings'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Resume automatic remediation after a failure
      tags:
        - compliance
      x-csm-permission: remediation:resume
  /v1/tenants/{tenant}/complianceSettings:set:
    post:
      operationId: setComplianceSettings
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              automatic:
                - renew
              budget: 5
              enforced:
                - baseline
            schema:
              $ref: '#/components/schemas/ComplianceChoices'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ComplianceSettings'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Set the enforced profiles and automatic remedies
      tags:
        - compliance
      x-csm-permission: complianceSettings:set
  /v1/tenants/{tenant}/dailyFigures:
    get:
      operationId: listDailyFigures
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
        - description: how many days to look back, today included
          explode: false
          in: query
          name: days
          schema:
            default: 90
            format: int64
            maximum: 800
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DailyFiguresList'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the figures of each day, for trends
      tags:
        - reports
      x-csm-permission: dailyFigures:list
  /v1/tenants/{tenant}/diagnosis:
    get:
      description: This is what `csm doctor` prints. It covers the tenant and, for callers with a system-wide role, the controllers.
      operationId: getDiagnosis
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - description: examine only the nodes of this cluster
          example: prod-eu
          explode: false
          in: query
          name: cluster
          schema:
            examples:
              - prod-eu
            maxLength: 63
            type: string
        - description: examine no nodes, which is quicker in a large fleet
          explode: false
          in: query
          name: skipNodes
          schema:
            type: boolean
        - description: a node's certificate that expires within this time is a warning
          example: 21d
          explode: false
          in: query
          name: warning
          schema:
            examples:
              - 21d
            maxLength: 32
            type: string
        - description: a node's certificate that expires within this time is critical
          example: 7d
          explode: false
          in: query
          name: critical
          schema:
            examples:
              - 7d
            maxLength: 32
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Diagnosis'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List problems, most serious first, each with the next command
      tags:
        - health
      x-csm-permission: diagnosis:get
  /v1/tenants/{tenant}/expiries:
    get:
      description: A caller with a role in some clusters gets the counts of their nodes only. In a large ledger the counts of applications can be a few minutes old.
      operationId: listExpiries
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Expiries'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Count the certificates that expire in each of the next 13 weeks
      tags:
        - certificates
      x-csm-permission: expiry:list
  /v1/tenants/{tenant}/expiryCalendar:
    get:
      operationId: getExpiryCalendar
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - description: 'in UTC; default: the current month'
          example: 2027-01
          explode: false
          in: query
          name: month
          schema:
            examples:
              - 2027-01
            maxLength: 16
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ExpiryCalendar'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Count a month's expiries by day
      tags:
        - inventory
      x-csm-permission: inventory:list
  /v1/tenants/{tenant}/findings:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listFindings
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRiskFinding'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List findings, the highest risk first; filter by state=, level=, rule=, owner=
      tags:
        - compliance
      x-csm-permission: finding:list
  /v1/tenants/{tenant}/findings/{finding}:
    get:
      operationId: getFinding
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/finding'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RiskFinding'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a finding with the reasons for its risk
      tags:
        - compliance
      x-csm-permission: finding:get
  /v1/tenants/{tenant}/findings/{finding}:accept:
    post:
      operationId: acceptFinding
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/finding'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              duration: 30d
              reason: replaced in March
            schema:
              $ref: '#/components/schemas/FindingAcceptance'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RiskFinding'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Grant an exception that expires; the rule remains not met
      tags:
        - compliance
      x-csm-permission: finding:accept
  /v1/tenants/{tenant}/findings/{finding}:assign:
    post:
      operationId: assignFinding
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/finding'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              owner: payments-team
            schema:
              $ref: '#/components/schemas/FindingOwner'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RiskFinding'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Set the owner of a finding
      tags:
        - compliance
      x-csm-permission: finding:assign
  /v1/tenants/{tenant}/findings/{finding}:remediate:
    post:
      operationId: remediateFinding
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/finding'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Remediation'
          description: Accepted
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Start the remedy that a finding proposes
      tags:
        - compliance
      x-csm-permission: finding:remediate
  /v1/tenants/{tenant}/findings/{finding}:reopen:
    post:
      operationId: reopenFinding
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/finding'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RiskFinding'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Withdraw the exception of a finding
      tags:
        - compliance
      x-csm-permission: finding:accept
  /v1/tenants/{tenant}/forecastAccuracy:
    get:
      operationId: getForecastAccuracy
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ForecastAccuracy'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Compare past forecasts with what happened
      tags:
        - forecasts
      x-csm-permission: forecast:get
  /v1/tenants/{tenant}/foundCertificates:
    get:
      description: 'Filter fields: cluster, node, import, known=true, known=false, notAfter<, or a bare word (part of path or subject, beginning of the fingerprint).'
      operationId: listFoundCertificates
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageFoundCertificate'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List certificates that agents found on their nodes or users imported, from any CA
      tags:
        - certificates
      x-csm-permission: certificate:list
  /v1/tenants/{tenant}/foundCertificates:import:
    post:
      operationId: importFoundCertificates
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              source: old-inventory
            schema:
              $ref: '#/components/schemas/ImportFoundBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ImportedFound'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Add certificates of other CAs to the inventory
      tags:
        - certificates
      x-csm-permission: certificate:import
  /v1/tenants/{tenant}/inventory:
    get:
      description: 'The first to expire comes first. A page can be short before the end. Filter by: status=managed|issued|unmanaged, source=store|file|import|network, cluster=, owner=, idle=true|false, notAfter< and notAfter>, or a word in a name, a location or the fingerprint.'
      operationId: listInventory
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageInventoryItem'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the certificates that were issued, found in files or seen on the network
      tags:
        - inventory
      x-csm-permission: inventory:list
  /v1/tenants/{tenant}/inventory/{sha256}:
    get:
      operationId: getInventoryItem
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - example: 9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab
          in: path
          name: sha256
          required: true
          schema:
            examples:
              - 9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab
            maxLength: 64
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/InventoryItem'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a certificate with all its uses
      tags:
        - inventory
      x-csm-permission: inventory:get
  /v1/tenants/{tenant}/jobs:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listJobs
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageJob'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the jobs of a tenant; filter by kind or state
      tags:
        - jobs
      x-csm-permission: job:list
  /v1/tenants/{tenant}/jobs/{job}:
    get:
      operationId: getJob
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/job'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a job of a tenant
      tags:
        - jobs
      x-csm-permission: job:get
  /v1/tenants/{tenant}/jobs/{job}:cancel:
    post:
      operationId: cancelJob
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/job'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Ask a job to stop; what it has done stays
      tags:
        - jobs
      x-csm-permission: job:cancel
  /v1/tenants/{tenant}/jobs/{job}:retry:
    post:
      operationId: retryJob
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/job'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Continue a failed or cancelled job from its checkpoint, with your rights
      tags:
        - jobs
      x-csm-permission: job:retry
  /v1/tenants/{tenant}/legalHolds:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listLegalHolds
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageLegalHold'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the legal holds of a tenant
      tags:
        - retention
      x-csm-permission: legalHold:list
    post:
      operationId: placeLegalHold
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: case-2027-14
              reason: preservation notice of 12 January
            schema:
              $ref: '#/components/schemas/NewLegalHold'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LegalHold'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Place a legal hold on a tenant
      tags:
        - retention
      x-csm-permission: legalHold:place
  /v1/tenants/{tenant}/legalHolds/{hold}:release:
    post:
      operationId: releaseLegalHold
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/hold'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              reason: the case is closed
            schema:
              $ref: '#/components/schemas/HoldRelease'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Release a legal hold of a tenant
      tags:
        - retention
      x-csm-permission: legalHold:release
  /v1/tenants/{tenant}/policies:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listPolicies
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRuleVersion'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RuleVersion'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VersionsBody'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the versions of a policy, the newest first
      tags:
        - rules
      x-csm-permission: policy:list
    post:
      operationId: setPolicy
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              text: |
                validity: 30d
            schema:
              $ref: '#/components/schemas/SetBody'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RuleVersion'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RuleVersion'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/version'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/TestPolicyVersionRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tested'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
      requestBody:
        content:
          application/json:
            example:
              text: |
                validity: 30d
            schema:
              $ref: '#/components/schemas/TestBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tested'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Test the text of a policy on recorded certificates, without setting it
      tags:
        - rules
      x-csm-permission: policy:test
  /v1/tenants/{tenant}/rates:
    get:
      operationId: getRates
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RateReport'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the watched event rates and their anomalies
      tags:
        - forecasts
      x-csm-permission: forecast:get
  /v1/tenants/{tenant}/remediations:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listRemediations
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRemediation'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the running and the latest remediations
      tags:
        - compliance
      x-csm-permission: remediation:list
  /v1/tenants/{tenant}/remediations/{remediation}:
    get:
      operationId: getRemediation
      parameters:
        - $ref: '#/components/parameters/tenant'
        - example: renew-1842
          in: path
          name: remediation
          required: true
          schema:
            examples:
              - renew-1842
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Remediation'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a remediation
      tags:
        - compliance
      x-csm-permission: remediation:get
  /v1/tenants/{tenant}/renewalForecast:
    get:
      operationId: getRenewalForecast
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - description: how far to look ahead
          explode: false
          in: query
          name: days
          schema:
            default: 30
            format: int64
            maximum: 400
            minimum: 1
            type: integer
        - description: also list the renewals that pass
          explode: false
          in: query
          name: all
          schema:
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RenewalForecasts'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Rehearse the coming renewals, and list those expected to fail
      tags:
        - forecasts
      x-csm-permission: forecast:get
  /v1/tenants/{tenant}/reportFiles:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listReportFiles
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageReportFile'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the files of reports, newest first
      tags:
        - reports
      x-csm-permission: reportFile:list
  /v1/tenants/{tenant}/reportFiles/{file}:
    get:
      operationId: getReportFile
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/file'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReportFile'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Describe the file of a report
      tags:
        - reports
      x-csm-permission: reportFile:get
  /v1/tenants/{tenant}/reportFiles/{file}:download:
    get:
      operationId: downloadReportFile
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/file'
      responses:
        "200":
          content:
            '*/*':
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
          description: the file, with the media type of its format
          headers:
            Content-Disposition:
              schema:
                type: string
            Content-Type:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Download the file of a report
      tags:
        - reports
      x-csm-permission: reportFile:get
  /v1/tenants/{tenant}/reportSchedules:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listReportSchedules
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageReportSchedule'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the schedules of reports
      tags:
        - reports
      x-csm-permission: reportSchedule:list
  /v1/tenants/{tenant}/reportSchedules/{schedule}:delete:
    post:
      operationId: deleteReportSchedule
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/schedule'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete a schedule
      tags:
        - reports
      x-csm-permission: reportSchedule:delete
  /v1/tenants/{tenant}/reportSchedules/{schedule}:set:
    post:
      operationId: saveReportSchedule
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/schedule'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              every: monday
              report: expiry
            schema:
              $ref: '#/components/schemas/ReportScheduleSpec'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReportSchedule'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create or replace a schedule that runs with your rights
      tags:
        - reports
      x-csm-permission: reportSchedule:set
  /v1/tenants/{tenant}/reports:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listReports
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageReport'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the built-in and the saved reports
      tags:
        - reports
      x-csm-permission: report:list
  /v1/tenants/{tenant}/reports/{report}:
    get:
      operationId: getReport
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/report'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Report'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a report's definition
      tags:
        - reports
      x-csm-permission: report:get
  /v1/tenants/{tenant}/reports/{report}:delete:
    post:
      operationId: deleteReport
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/report'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete a saved report
      tags:
        - reports
      x-csm-permission: report:delete
  /v1/tenants/{tenant}/reports/{report}:run:
    post:
      operationId: runReport
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/report'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/ReportOptions'
        required: true
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Start a job that writes a report and sends it
      tags:
        - reports
      x-csm-permission: report:run
  /v1/tenants/{tenant}/reports/{report}:set:
    post:
      operationId: saveReport
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/report'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              source: certificates
            schema:
              $ref: '#/components/schemas/ReportDefinition'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Report'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create or replace a saved report
      tags:
        - reports
      x-csm-permission: report:set
  /v1/tenants/{tenant}/reports:preview:
    get:
      operationId: previewReport
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
        - example: certificates
          explode: false
          in: query
          name: source
          required: true
          schema:
            examples:
              - certificates
            maxLength: 40
            type: string
        - description: this and the next parameters are those of a saved report
          explode: false
          in: query
          name: filter
          schema:
            maxLength: 2048
            type: string
        - explode: false
          in: query
          name: columns
          schema:
            items:
              type: string
            maxItems: 16
            type:
              - array
              - "null"
        - explode: false
          in: query
          name: groupBy
          schema:
            maxLength: 40
            type: string
        - explode: false
          in: query
          name: sum
          schema:
            maxLength: 40
            type: string
        - explode: false
          in: query
          name: chart
          schema:
            maxLength: 10
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReportPreview'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Show the first rows of a report without saving it
      tags:
        - reports
      x-csm-permission: report:run
  /v1/tenants/{tenant}/reports:sources:
    get:
      operationId: listReportSources
      parameters:
        - example: default
          in: path
          name: tenant
          required: true
          schema:
            examples:
              - default
            maxLength: 63
            type: string
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReportSources'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the sources of the report builder
      tags:
        - reports
      x-csm-permission: report:list
  /v1/tenants/{tenant}/requests:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listRequests
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageJoinRequest'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/request'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JoinRequest'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/request'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/Word'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JoinRequest'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/request'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/Word'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JoinRequest'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Deny a join; the agent is told why
      tags:
        - requests
      x-csm-permission: request:deny
  /v1/tenants/{tenant}/retention:
    get:
      operationId: getRetention
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Retention'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the retention periods of a tenant
      tags:
        - retention
      x-csm-permission: retention:get
  /v1/tenants/{tenant}/retention:set:
    post:
      operationId: setRetention
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RetentionChange'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Retention'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Change the retention periods of a tenant
      tags:
        - retention
      x-csm-permission: retention:set
  /v1/tenants/{tenant}/roleBindings:
    get:
      description: 'Includes the bindings of the tenants and clusters in the scope. Filter fields: subject, role.'
      operationId: listTenantRoleBindings
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRoleBinding'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the role bindings in a tenant scope
      tags:
        - access
      x-csm-permission: roleBinding:list
    post:
      description: The caller must hold every permission of the role in the scope. Granting twice is harmless.
      operationId: grantTenantRole
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              role: operator
              subject: user:alice
            schema:
              $ref: '#/components/schemas/RoleBindingBody'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RoleBinding'
          description: Created
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Grant a role in a tenant scope
      tags:
        - access
      x-csm-permission: roleBinding:create
  /v1/tenants/{tenant}/roleBindings:revoke:
    post:
      description: The caller must hold every permission of the role in the scope. The last administrator stays.
      operationId: revokeTenantRole
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              role: operator
              subject: user:alice
            schema:
              $ref: '#/components/schemas/RoleBindingBody'
        required: true
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Revoke a role in a tenant scope
      tags:
        - access
      x-csm-permission: roleBinding:delete
  /v1/tenants/{tenant}/roles:
    get:
      operationId: listTenantRoles
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRole'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the roles that can be granted in a tenant scope
      tags:
        - access
      x-csm-permission: role:list
    post:
      description: The caller must hold every permission of the role.
      operationId: createTenantRole
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: night-shift
            schema:
              $ref: '#/components/schemas/NewRoleBody'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Role'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create a custom tenant role
      tags:
        - access
      x-csm-permission: role:create
  /v1/tenants/{tenant}/roles/{role}:
    get:
      operationId: getTenantRole
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/role'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Role'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a role that can be granted in a tenant scope
      tags:
        - access
      x-csm-permission: role:get
  /v1/tenants/{tenant}/roles/{role}:delete:
    post:
      operationId: deleteTenantRole
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/role'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete an unused custom tenant role
      tags:
        - access
      x-csm-permission: role:delete
  /v1/tenants/{tenant}/roles/{role}:update:
    post:
      description: The caller must hold every permission that the role has before and after.
      operationId: updateTenantRole
      parameters:
        - description: a tenant; - in a list reads across all
          example: default
          in: path
          name: tenant
          required: true
          schema:
            type: string
        - $ref: '#/components/parameters/role'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - description: the role's etag, to refuse if it has changed
          in: header
          name: If-Match
          schema:
            type: string
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/RoleBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Role'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Replace a custom tenant role
      tags:
        - access
      x-csm-permission: role:update
  /v1/tenants/{tenant}/scanRanges:
    get:
      operationId: listScanRanges
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageScanRange'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the ranges that a tenant may scan
      tags:
        - scans
      x-csm-permission: scanRange:list
  /v1/tenants/{tenant}/scans:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listScans
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageScan'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List network scans
      tags:
        - scans
      x-csm-permission: scan:list
    post:
      operationId: createScan
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              id: office
              targets:
                - 10.2.0.0/24
            schema:
              $ref: '#/components/schemas/NewScan'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Scan'
          description: Created
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Create a network scan
      tags:
        - scans
      x-csm-permission: scan:create
  /v1/tenants/{tenant}/scans/{scan}:
    delete:
      operationId: deleteScan
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/scan'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete a scan with its results
      tags:
        - scans
      x-csm-permission: scan:delete
    get:
      operationId: getScan
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/scan'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Scan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a scan with its last runs
      tags:
        - scans
      x-csm-permission: scan:get
  /v1/tenants/{tenant}/scans/{scan}/endpoints:
    get:
      operationId: listScanEndpoints
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/scan'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageScanEndpoint'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the open ports that a scan found
      tags:
        - scans
      x-csm-permission: scan:get
  /v1/tenants/{tenant}/scans/{scan}:run:
    post:
      operationId: runScan
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/scan'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "202":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
          description: Accepted
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Run a scan as a job
      tags:
        - scans
      x-csm-permission: scan:run
  /v1/tenants/{tenant}/serviceLevels:
    get:
      operationId: getServiceLevels
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - description: 'in UTC; default: the current month'
          example: 2026-12
          explode: false
          in: query
          name: month
          schema:
            examples:
              - 2026-12
            maxLength: 16
            type: string
        - description: availability in percent
          explode: false
          in: query
          name: objective
          schema:
            default: 99.9
            exclusiveMaximum: 100
            format: double
            minimum: 50
            type: number
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ServiceLevels'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a month's availability, error budget and time to renew
      tags:
        - service levels
      x-csm-permission: serviceLevel:get
  /v1/tenants/{tenant}/templates:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listTemplates
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRuleVersion'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RuleVersion'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VersionsBody'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the versions of a certificate template, the newest first
      tags:
        - rules
      x-csm-permission: template:list
    post:
      operationId: setTemplate
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              text: |
                validity: 30d
            schema:
              $ref: '#/components/schemas/SetBody'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RuleVersion'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RuleVersion'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
        - $ref: '#/components/parameters/version'
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/TestTemplateVersionRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tested'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/rule'
      requestBody:
        content:
          application/json:
            example:
              text: |
                validity: 30d
            schema:
              $ref: '#/components/schemas/TestBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tested'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Test the text of a certificate template on recorded certificates, without setting it
      tags:
        - rules
      x-csm-permission: template:test
  /v1/tenants/{tenant}/trustDomains:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listTrustDomains
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageTrustDomain'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TrustDomain'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get a trust domain with its anchors
      tags:
        - trust
      x-csm-permission: trustDomain:get
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/anchors:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listAnchors
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageAnchor'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              expireTime: "2030-01-31T12:00:00Z"
              owner: dba-team
              pem: |
                -----BEGIN CERTIFICATE-----
                MIIC…
                -----END CERTIFICATE-----
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/AnchorBody'
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Anchor'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/anchor'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Anchor'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/anchor'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Anchor'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Remove the registration of an external CA; nodes that joined with it stay, and no truststore changes
      tags:
        - trust
      x-csm-permission: anchor:remove
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations:
    get:
      description: 'With watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.'
      operationId: listRotations
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/pageSize'
        - $ref: '#/components/parameters/pageToken'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/orderBy'
        - $ref: '#/components/parameters/watch'
        - $ref: '#/components/parameters/since'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PageRotation'
            text/event-stream:
              schema:
                type: string
          description: a page, or with watch=true a stream of events
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "410":
          $ref: '#/components/responses/Gone'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: List the rotations of a trust domain, without members and timelines
      tags:
        - rotations
      x-csm-permission: rotation:list
    post:
      operationId: startRotation
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              authority: root
              planHash: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/RotationStart'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "201":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rotation'
          description: Created
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rotation'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: 'Get a rotation: phase, open checks, nodes and timeline'
      tags:
        - rotations
      x-csm-permission: rotation:get
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:pause:
    post:
      operationId: pauseRotation
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/RotationControl'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rotation'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/rotation'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RetirePlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/RotationControl'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rotation'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              planHash: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/RotationRetire'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rotation'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/RotationControl'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rotation'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Turn round: leaves of the CA before again, then the new anchors go. Until the retire begins'
      tags:
        - rotations
      x-csm-permission: rotation:rollback
  /v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:setAside:
    post:
      operationId: setAsideRotation
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
        - $ref: '#/components/parameters/rotation'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              member: tenants/default/clusters/prod-eu/nodes/n1
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/RotationAside'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Rotation'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/trustDomain'
      requestBody:
        content:
          application/json:
            example:
              authority: root
            schema:
              $ref: '#/components/schemas/RotationBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RotationPlan'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Show what a rotation would do, and which clients would lose access; nothing is changed or stored
      tags:
        - rotations
      x-csm-permission: rotation:plan
  /v1/tenants/{tenant}:delete:
    post:
      operationId: deleteTenant
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              reason: contract ended
            schema:
              $ref: '#/components/schemas/TenantReason'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Delete a suspended tenant without clusters, and destroy its keys; this cannot be undone
      tags:
        - tenants
      x-csm-permission: tenant:delete
  /v1/tenants/{tenant}:export:
    post:
      operationId: exportTenant
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TenantExport'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Begin an export: list what to read for a copy of a tenant, without private keys'
      tags:
        - tenants
      x-csm-permission: tenant:export
  /v1/tenants/{tenant}:freeze:
    post:
      operationId: freezeTenant
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tenant'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Stop all changes on the nodes of a tenant
      tags:
        - tenants
      x-csm-permission: tenant:freeze
  /v1/tenants/{tenant}:resume:
    post:
      operationId: resumeTenant
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
      requestBody:
        content:
          application/json:
            example:
              reason: contract ended
            schema:
              $ref: '#/components/schemas/TenantReason'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tenant'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: End the suspension of a tenant
      tags:
        - tenants
      x-csm-permission: tenant:resume
  /v1/tenants/{tenant}:setQuota:
    post:
      operationId: setTenantQuota
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - description: etag that the tenant must still have
          in: header
          name: If-Match
          schema:
            type: string
      requestBody:
        content:
          application/json:
            example: {}
            schema:
              $ref: '#/components/schemas/Quota'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tenant'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Replace the quota and rate limit of a tenant
      tags:
        - tenants
      x-csm-permission: tenant:setQuota
  /v1/tenants/{tenant}:shred:
    post:
      operationId: shredTenant
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
        - $ref: '#/components/parameters/CSM-Approval'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/ShredTenantRequest'
        required: true
      responses:
        "200":
          content:
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: the plan, with planOnly=true
        "204":
          description: No Content
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Destroy the data encryption keys of a tenant: its keys in the state cannot be used any more. Keys in an HSM or in Vault stay. This cannot be undone'
      tags:
        - keys
      x-csm-permission: tenant:shred
  /v1/tenants/{tenant}:suspend:
    post:
      operationId: suspendTenant
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: contract ended
            schema:
              $ref: '#/components/schemas/TenantReason'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tenant'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: 'Suspend a tenant: refuse its changes and application certificates; its nodes still renew'
      tags:
        - tenants
      x-csm-permission: tenant:suspend
  /v1/tenants/{tenant}:unfreeze:
    post:
      operationId: unfreezeTenant
      parameters:
        - $ref: '#/components/parameters/tenant'
        - $ref: '#/components/parameters/Idempotency-Key'
        - $ref: '#/components/parameters/validateOnly'
        - $ref: '#/components/parameters/planOnly'
        - $ref: '#/components/parameters/CSM-Plan'
      requestBody:
        content:
          application/json:
            example:
              reason: CHG-1042
            schema:
              $ref: '#/components/schemas/Why'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Tenant'
            application/vnd.csm.plan+json:
              schema:
                $ref: '#/components/schemas/ChangePlan'
          description: OK
          headers:
            ETag:
              schema:
                type: string
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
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
                $ref: '#/components/schemas/Version'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      summary: Get the version of the controller that answers
      tags:
        - health
  /v1/whoami:
    get:
      operationId: whoami
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WhoAmI'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
      security:
        - administrator: []
      summary: Get the caller's identity, roles and permissions
      tags:
        - access
      x-csm-permission: authenticated
  /v1/whoami:canI:
    post:
      description: Changes nothing and records nothing.
      operationId: canI
      requestBody:
        content:
          application/json:
            example:
              checks:
                - name: tenants/default/clusters/prod-eu
                  permission: node:renew
            schema:
              $ref: '#/components/schemas/AccessChecks'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AccessResults'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Check permissions of the caller
      tags:
        - access
      x-csm-permission: authenticated
  /v1/whoami:explain:
    post:
      operationId: explainAccess
      requestBody:
        content:
          application/json:
            example:
              name: tenants/default/clusters/prod-eu
              permission: node:renew
            schema:
              $ref: '#/components/schemas/ExplainAccessBody'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AccessExplanation'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Explain why a permission holds or not
      tags:
        - access
      x-csm-permission: authenticated
  /v1/whoami:renew:
    post:
      description: For viewers. A certificate can be renewed up to 180 days after its end. Answers carry the header CSM-Renew while it is time to renew. Repeats within a day get the same certificate.
      operationId: renewIdentity
      requestBody:
        content:
          application/json:
            example:
              csr: |
                -----BEGIN CERTIFICATE REQUEST-----
                MIIB…
                -----END CERTIFICATE REQUEST-----
            schema:
              $ref: '#/components/schemas/RenewIdentityRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RenewedIdentity'
          description: OK
        "400":
          $ref: '#/components/responses/Invalid'
        "401":
          $ref: '#/components/responses/Unauthenticated'
        "403":
          $ref: '#/components/responses/Refused'
        "404":
          $ref: '#/components/responses/NotFound'
        "409":
          $ref: '#/components/responses/Conflict'
        "412":
          $ref: '#/components/responses/Outdated'
        "413":
          $ref: '#/components/responses/TooLarge'
        "429":
          $ref: '#/components/responses/Exhausted'
        "500":
          $ref: '#/components/responses/Internal'
        "503":
          $ref: '#/components/responses/Unavailable'
        "504":
          $ref: '#/components/responses/UnknownOutcome'
      security:
        - administrator: []
      summary: Renew the caller's client certificate for the same key
      tags:
        - access
      x-csm-permission: authenticated
servers:
  - description: the controller that serves this document
    url: /
