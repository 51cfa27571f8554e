name: CloudHSM, client SDK 5
vendor: AWS
sessions: 32
timeout: 10s
# Client SDK 5 reports throttling by this code (user guide, "HSM throttling").
throttled: [CKR_FUNCTION_FAILED]
# The HSM chooses the IV of AES-GCM, and the library refuses a buffer that is not all zeros (user guide, "Supported mechanisms").
token_makes_iv: true
notes:
  - text: The PIN is `user:password` of a crypto user.
    source: https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-pin.html
  - text: A new key must reach two HSMs before it can be used. A cluster with one HSM refuses it unless the check is disabled.
    source: https://docs.aws.amazon.com/cloudhsm/latest/userguide/working-client-sync.html
