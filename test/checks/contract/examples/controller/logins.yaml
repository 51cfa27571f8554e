name: csm1
region: eu-west
advertise: csm1.example.net
api_tls: {certificate: /etc/csm/api.pem, key: "file:/etc/csm/api.key", ask_client_certificate: false}
require_plan: true
tenants: {create_on_write: false}
login:
  require_mfa: true
  min_password_length: 16
  max_failures: 5
  lockout: 1h
  session_idle: 10m
  session_lifetime: 8h
  disable_unused_after: 30d
  max_api_key_lifetime: 90d
  urls: ["https://csm1.example.net:9640"]
  webauthn_domain: example.net
ldap:
  - name: corp
    title: Example directory
    type: active-directory
    servers: ["ldaps://dc1.corp.example.net"]
    timeout: 5s
    bind_dn: csm@corp.example.net
    bind_password: file:/etc/csm/ldap.password
    users:
      base: DC=corp,DC=example,DC=net
      filter: (objectClass=person)
      name_attribute: sAMAccountName
      login_attributes: [sAMAccountName, mail]
      id_attribute: objectGUID
    groups:
      base: DC=corp,DC=example,DC=net
      filter: (objectClass=group)
      name_attribute: cn
      member_attribute: member
      direct_only: true
oidc:
  - name: sso
    issuer: https://sso.example.net/realms/staff
    ca: /etc/csm/sso-ca.pem
    client_id: csm
    client_secret: file:/etc/csm/sso.secret
    redirect_url: https://csm1.example.net:9640/v1/auth/oidc/sso/callback
    scopes: [openid, groups]
    username_claim: email
    groups_claim: roles
    mfa_values: [otp]
