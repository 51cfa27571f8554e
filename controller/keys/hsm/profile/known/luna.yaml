name: Luna Network HSM 7
vendor: Thales
# The client recovers a lost member of an HA group inside a call, so a slow call is not a lost one.
sessions: 32
timeout: 10s
# CKM_AES_KWP. In FIPS mode this HSM puts an IV of 16 bytes behind the ciphertext of AES-GCM, and takes none.
key_wrap: 0x80000171
notes:
  - text: In an HA group set HAOnly, or slots change when a member fails. CSM finds the partition by its label.
    source: https://thalesdocs.com/gphsm/luna/7/docs/network/Content/admin_partition/ha/ha.htm
  - text: Recovery of a member is tried inside a PKCS#11 call, by default every 60 seconds.
    source: https://thalesdocs.com/gphsm/luna/7/docs/network/Content/admin_partition/ha/ha.htm
  - text: CSM encrypts keys by CKM_AES_KWP, because AES-GCM works in another way in FIPS mode.
    source: https://thalesdocs.com/gphsm/luna/7/docs/network/Content/sdk/mechanisms/CKM_AES_GCM.htm
  - text: ML-DSA keys are made in the HSM from firmware 7.9.1 and client 10.9.0 on.
    source: https://github.com/ThalesGroup/luna-samples
