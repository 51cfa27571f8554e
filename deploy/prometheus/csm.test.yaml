# promtool test rules deploy/prometheus/csm.test.yaml: a healthy system raises nothing, and each trouble raises its alert.
rule_files: [csm.rules.yaml]
evaluation_interval: 1m
tests:
- name: a healthy system raises nothing
  interval: 1m
  input_series:
  - series: "csm_raft_has_leader{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  - series: "csm_raft_healthy_voters{instance=\"csm1:9644\", job=\"csm\"}"
    values: "3x1600"
  - series: "csm_raft_voters{instance=\"csm1:9644\", job=\"csm\"}"
    values: "3x1600"
  - series: "csm_raft_leader_changes_total{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  - series: "csm_state_applied_lag{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_state_age_seconds{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_keyring_sealed{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_seal_restart_fails{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_state_checksum_mismatch{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_state_checksum_last_verified_timestamp_seconds{instance=\"csm1:9644\", job=\"csm\"}"
    values: "60x1600"
  - series: "csm_clock_offset_seconds{peer=\"csm2\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0.01x1600"
  - series: "csm_state_clock_ahead_seconds{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_disk_free_ratio{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0.5x1600"
  - series: "csm_authority_not_after_timestamp_seconds{authority=\"root\", issuer=\"eu\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "77760000x1600"
  - series: "csm_crl_next_update_timestamp_seconds{authority=\"root\", issuer=\"eu\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "604800x1600"
  - series: "csm_crl_delta_next_update_timestamp_seconds{authority=\"root\", issuer=\"eu\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "172800x1600"
  - series: "csm_ocsp_signer_not_after_timestamp_seconds{authority=\"root\", issuer=\"eu\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "604800x1600"
  - series: "csm_system_identity_not_after_timestamp_seconds{kind=\"controller\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "2160000x1600"
  - series: "csm_state_readable{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  - series: "csm_agents{cluster=\"prod\", state=\"connected\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "3x1600"
  - series: "csm_agent_identity_conflicts_total{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_issue_requests_total{result=\"issued\", reason=\"\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+1x1600"
  - series: "csm_hsm_token_ready{token=\"rack-a\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  - series: "csm_hsm_operations_total{token=\"rack-a\", operation=\"sign\", result=\"done\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+100x1600"
  - series: "csm_hsm_operations_total{token=\"rack-a\", operation=\"sign\", result=\"failed\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+1x1600"
  - series: "csm_vault_ready{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - {eval_time: 26h, alertname: CSMNoQuorum, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMNoMetrics, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMControllerDown, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMLeaderUnstable, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMStateBehind, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMVaultOut, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMVaultOutEverywhere, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMVaultSilent, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMKeyringSealed, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMKeyringSilent, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMSealBroken, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMSealUntested, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMStateDiffers, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMStateRolledBack, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMFormerControllers, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMStateNotVerified, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMStateNotVerifiedSilent, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMClockOff, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMClockOfStateAhead, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMDiskLow, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMDiskFull, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMDiskSilent, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMAuthorityEnds, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMAuthoritySilent, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMRevocationListOld, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMRevocationListSilent, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMRevocationListBehind, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMDeltaListOld, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMOCSPSignerEnds, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMRevocationSilent, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMIdentityEnds, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMCertificateExpired, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMCertificateEnds, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMCertificateLate, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMStateUnreadable, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMFiguresSilent, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMAgentsUnheard, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMAgentSuspended, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMIdentityConflict, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMProofsFail, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMRollback, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMFrozenLong, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMFrozenAndEnding, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMGraceGiven, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMIssuingFails, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMCommitSlow, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMTokenOut, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMTokensOut, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMTokensSilent, exp_alerts: []}
  - {eval_time: 26h, alertname: CSMTokenFails, exp_alerts: []}
- name: CSMNoQuorum
  interval: 1m
  input_series:
  - series: "csm_raft_has_leader{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  alert_rule_test:
  - eval_time: 2m
    alertname: CSMNoQuorum
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "The controllers have no quorum: nothing is issued and nothing changes"
        description: "Start csm-controller on the members that are down. Nodes keep what they have: do not restart Cassandra where a certificate is about to end."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/no-quorum.md
- name: CSMNoMetrics
  interval: 1m
  input_series: []
  alert_rule_test:
  - eval_time: 6m
    alertname: CSMNoMetrics
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "No controller gives metrics"
        description: "All controllers are down, or the scrape is broken."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/all-controllers-lost.md
- name: CSMControllerDown
  interval: 1m
  input_series:
  - series: "csm_raft_healthy_voters{instance=\"csm1:9644\", job=\"csm\"}"
    values: "2x1600"
  - series: "csm_raft_voters{instance=\"csm1:9644\", job=\"csm\"}"
    values: "3x1600"
  alert_rule_test:
  - eval_time: 6m
    alertname: CSMControllerDown
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "csm1:9644 reaches fewer voters than there are"
        description: "One more loss may cost the quorum."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMLeaderUnstable
  interval: 1m
  input_series:
  - series: "csm_raft_leader_changes_total{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1+1x1600"
  alert_rule_test:
  - eval_time: 20m
    alertname: CSMLeaderUnstable
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "The leader changed more than five times in 15 minutes"
        description: "Look at the network and the disks between controllers."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/no-quorum.md
- name: CSMStateBehind
  interval: 1m
  input_series:
  - series: "csm_state_applied_lag{instance=\"csm1:9644\", job=\"csm\"}"
    values: "20000x1600"
  - series: "csm_state_age_seconds{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  alert_rule_test:
  - eval_time: 6m
    alertname: CSMStateBehind
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "The state of csm1:9644 is behind"
        description: "It catches up by itself, or is cut off."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMKeyringSealed
  interval: 1m
  input_series:
  - series: "csm_keyring_sealed{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 6m
    alertname: CSMKeyringSealed
    exp_alerts:
    - exp_labels: {severity: critical, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "csm1:9644 cannot use its keys"
        description: "Look at seal in controller.yaml."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMSealBroken
  interval: 1m
  input_series:
  - series: "csm_seal_restart_fails{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  - series: "csm_keyring_sealed{instance=\"csm2:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_seal_restart_fails{instance=\"csm2:9644\", job=\"csm\"}"
    values: "0x1600"
  alert_rule_test:
  - eval_time: 6m
    alertname: CSMSealBroken
    exp_alerts:
    - exp_labels: {severity: critical, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "csm1:9644 would stay sealed after a restart"
        description: "Do not restart it. csm doctor names the cause."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMSealUntested
  interval: 1m
  input_series:
  - series: "csm_keyring_sealed{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_keyring_sealed{instance=\"csm2:9644\", job=\"csm\"}"
    values: "0x1600"
  - series: "csm_seal_restart_fails{instance=\"csm2:9644\", job=\"csm\"}"
    values: "0x1600"
  alert_rule_test:
  - eval_time: 31m
    alertname: CSMSealUntested
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "csm1:9644 does not say whether its seals work"
        description: "Silence here hides a broken seal."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMKeyringSilent
  interval: 1m
  input_series: []
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMKeyringSilent
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "No controller says whether its keys are open"
        description: "Silence here hides a sealed keyring."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMStateDiffers
  interval: 1m
  input_series:
  - series: "csm_state_checksum_mismatch{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMStateDiffers
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "Controllers hold different states"
        description: "csm status --verify names them; remove the one that differs and let it join again."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMStateRolledBack
  interval: 1m
  input_series:
  - series: "csm_state_agents_ahead{instance=\"csm1:9644\", job=\"csm\"}"
    values: "2x10"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMStateRolledBack
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "Agents have seen a later state than the controllers have"
        description: "The controllers were put back from a disk snapshot. Later revocations are lost, and these agents renew nothing."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/state-rolled-back.md
- name: CSMFormerControllers
  interval: 1m
  input_series:
  - series: "csm_former_controllers{instance=\"csm3:9644\", job=\"csm\"}"
    values: "2x10"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMFormerControllers
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "Controllers from before a recovery or restore run again"
        description: "They may have formed a second system. csm doctor names them; stop them, and find what they have issued."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/no-quorum.md
- name: CSMStateNotVerified
  interval: 1m
  input_series:
  - series: "csm_state_checksum_last_verified_timestamp_seconds{instance=\"csm1:9644\", job=\"csm\"}"
    values: "-259200x1600"
  alert_rule_test:
  - eval_time: 2h
    alertname: CSMStateNotVerified
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "The states of the controllers were not proved equal for two days"
        description: "A controller that does not answer keeps the proof from being made."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMStateNotVerifiedSilent
  interval: 1m
  input_series: []
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMStateNotVerifiedSilent
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "No controller says when the states were last compared"
        description: "Silence here hides states that differ."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMClockOff
  interval: 1m
  input_series:
  - series: "csm_clock_offset_seconds{peer=\"csm2\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "-90x1600"
  alert_rule_test:
  - eval_time: 6m
    alertname: CSMClockOff
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644", job: "csm", peer: "csm2"}
      exp_annotations:
        summary: "The clock of csm2 is off by 90 s against csm1:9644"
        description: "From 10 minutes on it may not lead."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/clock-wrong.md
- name: CSMClockOfStateAhead
  interval: 1m
  input_series:
  - series: "csm_state_clock_ahead_seconds{instance=\"csm1:9644\", job=\"csm\"}"
    values: "3600x1600"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMClockOfStateAhead
    exp_alerts:
    - exp_labels: {severity: critical, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "The clock of the state is ahead: an earlier leader dated writes in the future"
        description: "Tokens last too long until that clock steps back. Check the clocks of all controllers."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/clock-wrong.md
- name: CSMDiskLow
  interval: 1m
  input_series:
  - series: "csm_disk_free_ratio{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0.1x1600"
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMDiskLow
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "The disk of csm1:9644 has less than 15 % free"
        description: "Free space under data_dir before it refuses writes."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
- name: CSMDiskFull
  interval: 1m
  input_series:
  - series: "csm_disk_free_ratio{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0.04x1600"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMDiskFull
    exp_alerts:
    - exp_labels: {severity: critical, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "The disk of csm1:9644 has less than 5 % free: it may refuse writes"
        description: "Free space under data_dir."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
- name: CSMDiskSilent
  interval: 1m
  input_series: []
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMDiskSilent
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "No controller says how full its disk is"
        description: "Silence here hides a full disk."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
- name: CSMAuthorityEnds
  interval: 1m
  input_series:
  - series: "csm_authority_not_after_timestamp_seconds{authority=\"root\", issuer=\"eu\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "4320000x1600"
  alert_rule_test:
  - eval_time: 2h
    alertname: CSMAuthorityEnds
    exp_alerts:
    - exp_labels: {severity: critical, authority: "root", issuer: "eu"}
      exp_annotations:
        summary: "root/eu ends within 60 days"
        description: "No certificate outlives its issuer: make a new issuer now."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
- name: CSMAuthoritySilent
  interval: 1m
  input_series: []
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMAuthoritySilent
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "No controller says when its CAs end"
        description: "Silence here hides a CA that ends."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
- name: CSMRevocationListOld
  interval: 1m
  input_series:
  - series: "csm_crl_next_update_timestamp_seconds{authority=\"root\", issuer=\"eu\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "3600x1600"
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMRevocationListOld
    exp_alerts:
    - exp_labels: {severity: critical, authority: "root", issuer: "eu"}
      exp_annotations:
        summary: "A revocation list of eu ends within a day"
        description: "No controller can sign it: its keys are sealed everywhere."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
- name: CSMRevocationListSilent
  interval: 1m
  input_series: []
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMRevocationListSilent
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "No revocation list can be made"
        description: "Clients that check revocation will refuse every certificate."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
- name: CSMRevocationListBehind
  interval: 1m
  input_series:
  - series: "csm_crl_next_update_timestamp_seconds{authority=\"root\", issuer=\"eu\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "200000x1600"
  alert_rule_test:
  - eval_time: 62m
    alertname: CSMRevocationListBehind
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644", authority: "root", issuer: "eu"}
      exp_annotations:
        summary: "csm1:9644 cannot renew a revocation list of eu"
        description: "Clients that ask this controller get an old list, and none once it ends."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
- name: CSMDeltaListOld
  interval: 1m
  input_series:
  - series: "csm_crl_delta_next_update_timestamp_seconds{authority=\"root\", issuer=\"eu\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "3600x1600"
  alert_rule_test:
  - eval_time: 12m
    alertname: CSMDeltaListOld
    exp_alerts:
    - exp_labels: {severity: warning, authority: "root", issuer: "eu"}
      exp_annotations:
        summary: "A delta revocation list of eu was not renewed"
        description: "Clients that use delta lists learn of new revocations late."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
- name: CSMOCSPSignerEnds
  interval: 1m
  input_series:
  - series: "csm_ocsp_signer_not_after_timestamp_seconds{authority=\"root\", issuer=\"eu\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "3600x1600"
  alert_rule_test:
  - eval_time: 12m
    alertname: CSMOCSPSignerEnds
    exp_alerts:
    - exp_labels: {severity: warning, authority: "root", issuer: "eu"}
      exp_annotations:
        summary: "The OCSP signer of eu was not renewed"
        description: "When it ends, OCSP requests are answered with tryLater."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
- name: CSMRevocationSilent
  interval: 1m
  input_series: []
  alert_rule_test:
  - eval_time: 12m
    alertname: CSMRevocationSilent
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "No controller says whether delta lists and OCSP signers are renewed"
        description: "Silence here hides revocations that clients do not learn of."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
- name: CSMIdentityEnds
  interval: 1m
  input_series:
  - series: "csm_system_identity_not_after_timestamp_seconds{kind=\"controller\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "345600x1600"
  alert_rule_test:
  - eval_time: 2h
    alertname: CSMIdentityEnds
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644", job: "csm", kind: "controller"}
      exp_annotations:
        summary: "The identity of csm1:9644 ends within 5 days and was not renewed"
        description: "It is renewed at two thirds of its life; look at its log."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
- name: CSMCertificateExpired
  interval: 1m
  input_series:
  - series: "csm_certificates_expiring{cluster=\"prod\", window=\"expired\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMCertificateExpired
    exp_alerts:
    - exp_labels: {severity: critical, cluster: "prod"}
      exp_annotations:
        summary: "Certificates of nodes of prod have expired: do NOT restart Cassandra there"
        description: "Links outlive certificates. csm doctor names the nodes."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
- name: CSMCertificateEnds
  interval: 1m
  input_series:
  - series: "csm_certificates_expiring{cluster=\"prod\", window=\"7d\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMCertificateEnds
    exp_alerts:
    - exp_labels: {severity: critical, cluster: "prod"}
      exp_annotations:
        summary: "Certificates of nodes of prod end within a week"
        description: "They should have been renewed weeks ago: csm doctor says why they were not."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
- name: CSMCertificateLate
  interval: 1m
  input_series:
  - series: "csm_certificates_expiring{cluster=\"prod\", window=\"21d\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 7h
    alertname: CSMCertificateLate
    exp_alerts:
    - exp_labels: {severity: warning, cluster: "prod"}
      exp_annotations:
        summary: "Certificates of nodes of prod are below the repair floor of 21 days"
        description: "csm doctor says why they were not renewed."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
- name: CSMStateUnreadable
  interval: 1m
  input_series:
  - series: "csm_state_readable{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x1600"
  alert_rule_test:
  - eval_time: 6m
    alertname: CSMStateUnreadable
    exp_alerts:
    - exp_labels: {severity: critical, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "csm1:9644 cannot read its own state: the figures of the fleet are missing"
        description: "Look at its log and its disk."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
- name: CSMFiguresSilent
  interval: 1m
  input_series: []
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMFiguresSilent
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "No controller gives the figures of the fleet: expiring certificates would not be seen"
        description: "Certificates may end without an alert."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/all-controllers-lost.md
- name: CSMAgentsUnheard
  interval: 1m
  input_series:
  - series: "csm_agents{cluster=\"prod\", state=\"connected\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "3x1600"
  - series: "csm_agents{cluster=\"prod\", state=\"disconnected\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 31m
    alertname: CSMAgentsUnheard
    exp_alerts:
    - exp_labels: {severity: warning, cluster: "prod"}
      exp_annotations:
        summary: "Agents of prod are not heard"
        description: "Their certificates are not renewed meanwhile."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/agent-not-heard.md
- name: CSMAgentSuspended
  interval: 1m
  input_series:
  - series: "csm_agents{cluster=\"prod\", state=\"connected\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "3x1600"
  - series: "csm_agents{cluster=\"prod\", state=\"suspended\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMAgentSuspended
    exp_alerts:
    - exp_labels: {severity: critical, cluster: "prod"}
      exp_annotations:
        summary: "An agent of prod is suspended"
        description: "Its state folder may have been copied."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/identity-conflict.md
- name: CSMIdentityConflict
  interval: 1m
  input_series:
  - series: "csm_agent_identity_conflicts_total{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x3 1x100"
  alert_rule_test:
  - eval_time: 10m
    alertname: CSMIdentityConflict
    exp_alerts:
    - exp_labels: {severity: critical, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "An identity or a token was used twice"
        description: "Somebody cloned a machine, or holds a stolen token."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/identity-conflict.md
- name: CSMProofsFail
  interval: 1m
  input_series:
  - series: "csm_agent_proof_failures_total{cluster=\"prod\", port=\"internode\", reason=\"refused\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+1x100"
  alert_rule_test:
  - eval_time: 10m
    alertname: CSMProofsFail
    exp_alerts:
    - exp_labels: {severity: warning, cluster: "prod", port: "internode", reason: "refused", instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "Proofs of prod fail on internode: refused"
        description: "Stores are rolled back; look at the truststores."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/proof-fails.md
- name: CSMRollback
  interval: 1m
  input_series:
  - series: "csm_agent_rollbacks_total{cluster=\"prod\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x3 1x100"
  alert_rule_test:
  - eval_time: 10m
    alertname: CSMRollback
    exp_alerts:
    - exp_labels: {severity: warning, cluster: "prod", instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "An install in prod was rolled back"
        description: "csm node moves says why."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/proof-fails.md
- name: CSMFrozenLong
  interval: 1m
  input_series:
  - series: "csm_freeze_active{scope=\"system\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 25h
    alertname: CSMFrozenLong
    exp_alerts:
    - exp_labels: {severity: warning, scope: "system", instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "system is frozen for more than a day"
        description: "Under a freeze certificates run out."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/frozen-too-long.md
- name: CSMFrozenAndEnding
  interval: 1m
  input_series:
  - series: "csm_freeze_active{scope=\"system\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  - series: "csm_certificates_expiring{cluster=\"prod\", window=\"21d\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMFrozenAndEnding
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "Certificates run out while something is frozen"
        description: "Lift the freeze, or decide what is worse."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/frozen-too-long.md
- name: CSMGraceGiven
  interval: 1m
  input_series:
  - series: "csm_renewal_grace_until_timestamp_seconds{instance=\"csm1:9644\", job=\"csm\"}"
    values: "86400x1600"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMGraceGiven
    exp_alerts:
    - exp_labels: {severity: info}
      exp_annotations:
        summary: "A grace is in force: long expired identities may be renewed"
        description: "csm system grace --end when all are back."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/long-absence.md
- name: CSMBackupOld
  interval: 1m
  input_series:
  - series: "csm_backup_last_verified_timestamp_seconds{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x120 7200x1600" # an old backup was verified again
  - series: "csm_backup_last_created_timestamp_seconds{instance=\"csm1:9644\", job=\"csm\"}"
    values: "-90000x120 7200x1600"
  - series: "csm_backup_last_created_timestamp_seconds{instance=\"csm2:9644\", job=\"csm\"}"
    values: "-90000x1721"
  alert_rule_test:
  - eval_time: 20m
    alertname: CSMBackupOld
  - eval_time: 1h
    alertname: CSMBackupOld
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "No backup was made and read back whole for a day"
        description: "csm backup list says why; what is lost with all controllers is lost back to the last good one."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/backup-old.md
  - eval_time: 3h
    alertname: CSMBackupOld
- name: CSMBackupSilent
  interval: 1m
  input_series: []
  alert_rule_test:
  - eval_time: 11m
    alertname: CSMBackupSilent
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "No controller says when a backup was last read back"
        description: "Silence here hides that there is none."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/backup-old.md
- name: CSMDrill
  interval: 1m
  input_series:
  - series: "csm_drill_problems{type=\"drill-failed\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x10 1x20 0x60"
  - series: "csm_drill_problems{type=\"drill-failed\", instance=\"csm2:9644\", job=\"csm\"}"
    values: "0x10 1x20 0x60"
  - series: "csm_drill_problems{type=\"drill-runs\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x90"
  alert_rule_test:
  - eval_time: 10m
    alertname: CSMDrill
  - eval_time: 20m
    alertname: CSMDrill
    exp_alerts:
    - exp_labels: {severity: warning, type: drill-failed}
      exp_annotations:
        summary: "The failover drills report drill-failed"
        description: "The last drill failed, writes recovered more slowly than before, or a scheduled drill does not run. csm doctor says which."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/drill-failed.md
  - eval_time: 50m
    alertname: CSMDrill
- name: CSMIssuingFails
  interval: 1m
  input_series:
  - series: "csm_issue_requests_total{result=\"issued\", reason=\"\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+1x1600"
  - series: "csm_issue_requests_total{result=\"refused\", reason=\"x\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+2x100"
  alert_rule_test:
  - eval_time: 20m
    alertname: CSMIssuingFails
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "More than ten requests for certificates were refused in 15 minutes"
        description: "csm audit search shows who asks for what."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/proof-fails.md
- name: CSMNothingSigned
  interval: 1m
  input_series:
  - series: "csm_authorities_not_signing{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x1600"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMNothingSigned
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "A CA signs no certificates"
        description: "csm doctor names the CA and the cause."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/ca-expired.md
- name: CSMCommitSlow
  interval: 1m
  input_series:
  - series: "csm_raft_commit_duration_seconds_bucket{le=\"1\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x100"
  - series: "csm_raft_commit_duration_seconds_bucket{le=\"2\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+10x100"
  - series: "csm_raft_commit_duration_seconds_bucket{le=\"+Inf\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+10x100"
  alert_rule_test:
  - eval_time: 25m
    alertname: CSMCommitSlow
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644"}
      exp_annotations:
        summary: "Commands take more than a second on csm1:9644"
        description: "Look at disk and network of the controllers."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
- name: CSMSeriousAlert
  interval: 1m
  input_series:
  - series: "csm_open_alerts{type=\"channel-failing\", severity=\"high\", silenced=\"false\"}"
    values: "1x5"
  - series: "csm_open_alerts{type=\"held\", severity=\"high\", silenced=\"true\"}"
    values: "1x5"
  alert_rule_test:
  - eval_time: 1m
    alertname: CSMSeriousAlert
    exp_alerts:
    - exp_labels: {severity: critical, type: channel-failing}
      exp_annotations:
        summary: "CSM has an open alert: channel-failing"
        description: "csm notify alerts and csm doctor name the resources and the next step."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/README.md
- name: CSMNodeBroken
  interval: 1m
  input_series:
  - series: "csm_node_conditions{cluster=\"prod\", type=\"store-failed\", severity=\"error\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "_x5 2x20"
  alert_rule_test:
  - eval_time: 5m
    alertname: CSMNodeBroken
  - eval_time: 10m
    alertname: CSMNodeBroken
    exp_alerts:
    - exp_labels: {severity: critical, cluster: prod, type: store-failed}
      exp_annotations:
        summary: "2 nodes of prod: store-failed"
        description: "csm doctor names the nodes and the next step for each."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/README.md
- name: CSMNodeWarning
  interval: 1m
  input_series:
  - series: "csm_node_conditions{cluster=\"prod\", type=\"agent-away\", severity=\"warning\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x30"
  alert_rule_test:
  - eval_time: 9m
    alertname: CSMNodeWarning
  - eval_time: 11m
    alertname: CSMNodeWarning
    exp_alerts:
    - exp_labels: {severity: warning, cluster: prod, type: agent-away}
      exp_annotations:
        summary: "1 nodes of prod: agent-away"
        description: "csm doctor names the nodes and the next step for each."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/README.md
- name: CSMSystemKeyOut
  interval: 1m
  input_series:
  - series: "csm_system_key_failing{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x5 1x30"
  alert_rule_test:
  - eval_time: 9m
    alertname: CSMSystemKeyOut
  - eval_time: 12m
    alertname: CSMSystemKeyOut
    exp_alerts:
    - exp_labels: {severity: critical, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "csm1:9644 cannot sign with the key of the system CA"
        description: "No identity is issued or renewed there, and the first ones expire in 9 days. csm status says why."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/system-key-lost.md
- name: CSMVaultOut
  interval: 1m
  input_series:
  - series: "csm_vault_ready{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x5 0x30"
  - series: "csm_vault_ready{instance=\"csm2:9644\", job=\"csm\"}"
    values: "1x35"
  alert_rule_test:
  - eval_time: 9m
    alertname: CSMVaultOut
  - eval_time: 12m
    alertname: CSMVaultOut
    exp_alerts:
    - exp_labels: {severity: warning, instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "csm1:9644 cannot use Vault"
        description: "csm key vault status says why. Do not restart a controller that Vault seals."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/vault-out.md
- name: CSMVaultOutEverywhere
  interval: 1m
  input_series:
  - series: "csm_vault_ready{instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x30"
  - series: "csm_vault_ready{instance=\"csm2:9644\", job=\"csm\"}"
    values: "1x5 0x25"
  alert_rule_test:
  - eval_time: 5m
    alertname: CSMVaultOutEverywhere
  - eval_time: 9m
    alertname: CSMVaultOutEverywhere
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "No controller can use Vault: CAs whose keys are in Vault may sign nothing"
        description: "Nodes keep their certificates. csm key vault status says why."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/vault-out.md
- name: CSMVaultSilent
  interval: 1m
  input_series:
  - series: "csm_vault_ready{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x5 stale"
  alert_rule_test:
  - eval_time: 5m
    alertname: CSMVaultSilent
  - eval_time: 12m
    alertname: CSMVaultSilent
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "No controller reports on Vault, although one did within a day"
        description: "The controllers are down, wait for Vault at their start, or lack vault.address in controller.yaml."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/vault-out.md
- name: CSMTokenOut
  interval: 1m
  input_series:
  - series: "csm_hsm_token_ready{token=\"rack-a\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x5 0x30"
  - series: "csm_hsm_token_ready{token=\"rack-b\", instance=\"csm2:9644\", job=\"csm\"}"
    values: "1x35"
  alert_rule_test:
  - eval_time: 9m
    alertname: CSMTokenOut
  - eval_time: 12m
    alertname: CSMTokenOut
    exp_alerts:
    - exp_labels: {severity: warning, token: "rack-a", instance: "csm1:9644", job: "csm"}
      exp_annotations:
        summary: "csm1:9644 cannot use its HSM token rack-a"
        description: "Other tokens that hold the same keys sign meanwhile. csm key hsm list says why."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/hsm-token-lost.md
  - eval_time: 12m
    alertname: CSMTokensOut
- name: CSMTokensOut
  interval: 1m
  input_series:
  - series: "csm_hsm_token_ready{token=\"rack-a\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0x30"
  - series: "csm_hsm_token_ready{token=\"rack-b\", instance=\"csm2:9644\", job=\"csm\"}"
    values: "1x5 0x25"
  alert_rule_test:
  - eval_time: 5m
    alertname: CSMTokensOut
  - eval_time: 8m
    alertname: CSMTokensOut
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "No HSM token works on any controller: CAs whose keys are in HSMs sign nothing"
        description: "Nodes keep their certificates. csm key hsm list says why each token is out of use."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/hsm-token-lost.md
- name: CSMTokensSilent
  interval: 1m
  input_series:
  - series: "csm_hsm_token_ready{token=\"rack-a\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x5 stale"
  alert_rule_test:
  - eval_time: 5m
    alertname: CSMTokensSilent
  - eval_time: 12m
    alertname: CSMTokensSilent
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "No controller reports an HSM token, although one did within a day"
        description: "The controllers with HSMs are down, or hsm.tokens is missing in their controller.yaml."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/hsm-token-lost.md
  - eval_time: 25h
    alertname: CSMTokensSilent
- name: a system without HSMs raises nothing about them
  interval: 1m
  input_series:
  - series: "csm_raft_has_leader{instance=\"csm1:9644\", job=\"csm\"}"
    values: "1x60"
  alert_rule_test:
  - {eval_time: 1h, alertname: CSMTokenOut, exp_alerts: []}
  - {eval_time: 1h, alertname: CSMTokensOut, exp_alerts: []}
  - {eval_time: 1h, alertname: CSMTokensSilent, exp_alerts: []}
  - {eval_time: 1h, alertname: CSMTokenFails, exp_alerts: []}
- name: CSMTokenFails
  interval: 1m
  input_series:
  - series: "csm_hsm_operations_total{token=\"rack-a\", operation=\"sign\", result=\"done\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+9x100"
  - series: "csm_hsm_operations_total{token=\"rack-a\", operation=\"sign\", result=\"failed\", instance=\"csm1:9644\", job=\"csm\"}"
    values: "0+1x100"
  - series: "csm_hsm_operations_total{token=\"rack-b\", operation=\"sign\", result=\"done\", instance=\"csm2:9644\", job=\"csm\"}"
    values: "0+1x100"
  - series: "csm_hsm_operations_total{token=\"rack-b\", operation=\"sign\", result=\"failed\", instance=\"csm2:9644\", job=\"csm\"}"
    values: "0x10 8x90"
  alert_rule_test:
  - eval_time: 40m
    alertname: CSMTokenFails
    exp_alerts:
    - exp_labels: {severity: warning, token: "rack-a", instance: "csm1:9644"}
      exp_annotations:
        summary: "More than 5 % of the operations of HSM token rack-a on csm1:9644 fail"
        description: "Another token may have done them. The log of the controller has the error codes of the HSM."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/hsm-token-lost.md
  - eval_time: 24m
    alertname: CSMTokenFails
    exp_alerts:
    - exp_labels: {severity: warning, token: "rack-a", instance: "csm1:9644"}
      exp_annotations:
        summary: "More than 5 % of the operations of HSM token rack-a on csm1:9644 fail"
        description: "Another token may have done them. The log of the controller has the error codes of the HSM."
        runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/hsm-token-lost.md
