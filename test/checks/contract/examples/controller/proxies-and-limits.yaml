name: csm1
region: eu-west
advertise: csm1.example.net
audit_log: {to: stdout}
backup: {destinations: ["file:///var/backups/csm", "s3://acme-csm/prod"]}
limits: {certificates_per_hour: 600, requests_per_second: 1000}
login: {limit_programs: true, max_certificate_login: 90d}
trusted_proxies: {addresses: [10.0.0.0/24], api: proxy-protocol, agents: proxy-protocol, pki: x-forwarded-for}
s3:
  endpoint: https://s3.example.net:9000
  region: eu-west-1
  access_key: file:/etc/csm/s3.id
  secret_key: file:/etc/csm/s3.secret
  encryption: aws:kms
  kms_key: arn:aws:kms:eu-west-1:111122223333:key/csm
ldap:
  - name: corp
    type: active-directory
    servers: ["ldaps://dc1.corp.example.net"]
    certificate: /etc/csm/ldap.pem
    key: file:/etc/csm/ldap.key
    allowed_groups: [DBAs]
    users: {base: "OU=Staff,DC=example,DC=net", more_bases: ["OU=Guests,DC=example,DC=net"]}
    groups: {base: "OU=Groups,DC=example,DC=net", more_bases: ["OU=Teams,DC=example,DC=net"]}
oidc:
  - name: sso
    issuer: https://sso.example.net/realms/staff
    client_id: csm
    client_secret: file:/etc/csm/sso.secret
    redirect_url: https://csm1.example.net:9640/v1/auth/oidc/sso/callback
    allowed_groups: [dbas]
    parameters: {acr_values: mfa}
