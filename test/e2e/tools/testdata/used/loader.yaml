client_encryption_options:
  enabled: false
  store_type: PKCS12
  truststore: old/trust.jks
  truststore_password: before
