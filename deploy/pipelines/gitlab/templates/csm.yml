spec:
  inputs:
    server:
      description: Addresses of the controllers, separated by commas
    ca-pin:
      description: Pin of the system CA, as `csm status` shows it. It is not a secret
    trust-rule:
      description: Trust rule to log in by
    tenant:
      description: Tenant of the trust rule
      default: default
    audience:
      description: Audience of the trust rule
      default: csm
    cluster:
      description: Cluster of the bundle. It also limits the expiry check
      default: ""
    certificate:
      description: Application to get a certificate for
      default: ""
    bundle:
      description: Application to get a bundle for
      default: ""
    allow-unrevocable:
      description: Accept a cluster whose settings keep CSM from ending a bundle's sessions
      options: ["false", "true"]
      default: "false"
    ca:
      description: CA of the certificate, if the application names none
      default: ""
    template:
      description: Template of the certificate
      default: ""
    validity:
      description: Lifetime of the certificate or bundle
      default: 1d
    fail-on-expiry:
      description: Fail if a certificate in use expires within this time, such as 14d
      default: ""
    fail-on-findings:
      description: Fail on open findings of this level or above
      options: ["", low, medium, high, critical]
      default: ""
    csm:
      description: Path of the program csm
      default: csm
    name:
      description: Name of the hidden job, without its dot. Change it to include the component twice
      default: csm
---
# Jobs extend this one, so that keys never travel in artifacts. They find the files in $CSM_DIR.
.$[[ inputs.name ]]:
  id_tokens:
    CSM_ID_TOKEN:
      aud: $[[ inputs.audience ]]
  # Inputs pass through variables, so that the shell never reads them as code.
  variables:
    CSM_SERVER: $[[ inputs.server ]]
    CSM_CA_PIN: $[[ inputs.ca-pin ]]
    CSM_TENANT: $[[ inputs.tenant ]]
    CSM_CLUSTER: $[[ inputs.cluster ]]
    CSM_INPUT_PROGRAM: $[[ inputs.csm ]]
    CSM_INPUT_TRUST_RULE: $[[ inputs.trust-rule ]]
    CSM_INPUT_CERTIFICATE: $[[ inputs.certificate ]]
    CSM_INPUT_BUNDLE: $[[ inputs.bundle ]]
    CSM_INPUT_UNREVOCABLE: $[[ inputs.allow-unrevocable ]]
    CSM_INPUT_CA: $[[ inputs.ca ]]
    CSM_INPUT_TEMPLATE: $[[ inputs.template ]]
    CSM_INPUT_VALIDITY: $[[ inputs.validity ]]
    CSM_INPUT_EXPIRY: $[[ inputs.fail-on-expiry ]]
    CSM_INPUT_FINDINGS: $[[ inputs.fail-on-findings ]]
  before_script:
    - export CSM_DIR="$CI_PROJECT_DIR.tmp/csm-$CI_JOB_ID"
    - >-
      "$CSM_INPUT_PROGRAM" pipeline run --trust-rule="$CSM_INPUT_TRUST_RULE" --out-dir="$CSM_DIR"
      --certificate="$CSM_INPUT_CERTIFICATE" --bundle="$CSM_INPUT_BUNDLE" --ca="$CSM_INPUT_CA"
      --template="$CSM_INPUT_TEMPLATE" --ttl="$CSM_INPUT_VALIDITY" --allow-unrevocable="$CSM_INPUT_UNREVOCABLE"
      --fail-on-expiry="$CSM_INPUT_EXPIRY" --fail-on-findings="$CSM_INPUT_FINDINGS"
  after_script:
    - rm -rf "$CI_PROJECT_DIR.tmp/csm-$CI_JOB_ID"
