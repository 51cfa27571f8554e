name: Cassandra Security Manager
description: Get a short-lived certificate or bundle by the job's OIDC token, and fail on expiry or compliance findings

inputs:
  server:
    description: Addresses of the controllers, separated by commas
    required: true
  ca-pin:
    description: Pin of the system CA, as `csm status` shows it. It is not a secret
    required: true
  trust-rule:
    description: Trust rule to log in by
    required: true
  tenant:
    description: Tenant of the trust rule
    default: default
  audience:
    description: Audience of the trust rule
    default: csm
  cluster:
    description: Cluster of the bundle. It also limits the expiry check
  certificate:
    description: Application to get a certificate for
  bundle:
    description: Application to get a bundle for
  allow-unrevocable:
    description: Accept a cluster whose settings keep CSM from ending a bundle's sessions
    default: "false"
  ca:
    description: CA of the certificate, if the application names none
  template:
    description: Template of the certificate
  validity:
    description: Lifetime of the certificate or bundle
    default: 1d
  fail-on-expiry:
    description: Fail if a certificate in use expires within this time, such as 14d
  fail-on-findings:
    description: Fail on open findings of this level or above, which is low, medium, high or critical
  csm:
    description: Path of the program csm
    default: csm

outputs:
  dir:
    description: Folder with cert.pem, key.pem, ca.pem and secure-connect.zip. The runner deletes it after the job
    value: ${{ steps.csm.outputs.dir }}

runs:
  using: composite
  steps:
    - id: csm
      shell: bash
      # Inputs pass through variables, so that the shell never reads them as code.
      env:
        CSM_SERVER: ${{ inputs.server }}
        CSM_CA_PIN: ${{ inputs.ca-pin }}
        CSM_TENANT: ${{ inputs.tenant }}
        CSM_CLUSTER: ${{ inputs.cluster }}
        PROGRAM: ${{ inputs.csm }}
        TRUST_RULE: ${{ inputs.trust-rule }}
        AUDIENCE: ${{ inputs.audience }}
        CERTIFICATE: ${{ inputs.certificate }}
        BUNDLE: ${{ inputs.bundle }}
        UNREVOCABLE: ${{ inputs.allow-unrevocable }}
        CA: ${{ inputs.ca }}
        TEMPLATE: ${{ inputs.template }}
        VALIDITY: ${{ inputs.validity }}
        EXPIRY: ${{ inputs.fail-on-expiry }}
        FINDINGS: ${{ inputs.fail-on-findings }}
      run: |
        dir=$(mktemp -d "$RUNNER_TEMP/csm.XXXXXX")
        "$PROGRAM" pipeline run --trust-rule="$TRUST_RULE" --github-audience="$AUDIENCE" --out-dir="$dir" \
          --certificate="$CERTIFICATE" --bundle="$BUNDLE" --ca="$CA" --template="$TEMPLATE" --ttl="$VALIDITY" \
          --allow-unrevocable="$UNREVOCABLE" --fail-on-expiry="$EXPIRY" --fail-on-findings="$FINDINGS"
        echo "dir=$dir" >>"$GITHUB_OUTPUT"
