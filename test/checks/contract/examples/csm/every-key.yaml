current: prod
contexts:
  - name: prod
    servers: ["https://csm1.example.net:9640", "https://csm2.example.net:9640"]
    ca_pin: sha256:9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f9f
    tenant: default
    cluster: prod-eu
    auth: {cert: /home/alice/alice.pem, key: /home/alice/alice.key}
    protected: true
