name: nShield
vendor: Entrust
sessions: 16
timeout: 10s
# One virtual slot for an operator card set, whose modules may come and go.
environment: [CKNFAST_LOADSHARING=1]
notes:
  - text: With load sharing all operator cards of a set need the same passphrase, and a K-of-N set needs `preload` before the controller starts.
    source: https://nshielddocs.entrust.com/security-world-docs/pkcs11/load-sharing-mode.html
  - text: In HSM pool mode of a FIPS level 3 security world no keys can be created. Create them in load-sharing mode.
    source: https://nshielddocs.entrust.com/security-world-docs/pkcs11/hsm-pool-mode.html
