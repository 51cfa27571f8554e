current: pipeline
contexts:
  - name: pipeline
    servers: ["https://csm.example.net:9640"]
    ca_file: /etc/ssl/csm.pem
    auth: {api_key_file: /run/secrets/csm.key}
