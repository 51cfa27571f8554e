# Alert rules of CSM. Tests: promtool test rules deploy/prometheus/csm.test.yaml. Silence of a figure that hides danger has an alert of its own.
groups:
- name: csm
  rules:
  - alert: CSMNoQuorum
    expr: "max(csm_raft_has_leader) == 0"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "The controllers have no quorum: nothing is issued and nothing changes"
      description: "Start csm-controller on the members that are down. Nodes keep what they have: do not restart Cassandra where a certificate is about to end."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/no-quorum.md
  - alert: CSMNoMetrics
    expr: "absent(csm_raft_has_leader)"
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: "No controller gives metrics"
      description: "All controllers are down, or the scrape is broken."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/all-controllers-lost.md
  - alert: CSMControllerDown
    expr: "csm_raft_healthy_voters < csm_raft_voters"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} reaches fewer voters than there are"
      description: "One more loss may cost the quorum."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMLeaderUnstable
    expr: "increase(csm_raft_leader_changes_total[15m]) > 5"
    labels:
      severity: warning
    annotations:
      summary: "The leader changed more than five times in 15 minutes"
      description: "Look at the network and the disks between controllers."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/no-quorum.md
  - alert: CSMStateBehind
    expr: "csm_state_applied_lag > 10000 or csm_state_age_seconds > 60"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "The state of {{ $labels.instance }} is behind"
      description: "It catches up by itself, or is cut off."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMKeyringSealed
    expr: "csm_keyring_sealed == 1"
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: "{{ $labels.instance }} cannot use its keys"
      description: "Look at seal in controller.yaml."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMKeyringSilent
    expr: "absent(csm_keyring_sealed)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "No controller says whether its keys are open"
      description: "Silence here hides a sealed keyring."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMSealBroken
    expr: "csm_seal_restart_fails == 1"
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: "{{ $labels.instance }} would stay sealed after a restart"
      description: "Do not restart it. csm doctor names the cause."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMSealUntested
    expr: "csm_keyring_sealed == 0 unless csm_seal_restart_fails"
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} does not say whether its seals work"
      description: "Silence here hides a broken seal."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMStateDiffers
    expr: "max(csm_state_checksum_mismatch) > 0"
    labels:
      severity: critical
    annotations:
      summary: "Controllers hold different states"
      description: "csm status --verify names them; remove the one that differs and let it join again."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMStateRolledBack
    expr: "max(csm_state_agents_ahead) > 0"
    labels:
      severity: critical
    annotations:
      summary: "Agents have seen a later state than the controllers have"
      description: "The controllers were put back from a disk snapshot. Later revocations are lost, and these agents renew nothing."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/state-rolled-back.md
  - alert: CSMFormerControllers
    expr: "max(csm_former_controllers) > 0"
    labels:
      severity: critical
    annotations:
      summary: "Controllers from before a recovery or restore run again"
      description: "They may have formed a second system. csm doctor names them; stop them, and find what they have issued."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/no-quorum.md
  - alert: CSMStateNotVerified
    expr: "time() - max(csm_state_checksum_last_verified_timestamp_seconds) > 172800"
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: "The states of the controllers were not proved equal for two days"
      description: "A controller that does not answer keeps the proof from being made."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMStateNotVerifiedSilent
    expr: "absent(csm_state_checksum_last_verified_timestamp_seconds)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "No controller says when the states were last compared"
      description: "Silence here hides states that differ."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMClockOff
    expr: "abs(csm_clock_offset_seconds) > 60"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "The clock of {{ $labels.peer }} is off by {{ $value }} s against {{ $labels.instance }}"
      description: "From 10 minutes on it may not lead."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/clock-wrong.md
  - alert: CSMClockOfStateAhead
    expr: "csm_state_clock_ahead_seconds > 600"
    labels:
      severity: critical
    annotations:
      summary: "The clock of the state is ahead: an earlier leader dated writes in the future"
      description: "Tokens last too long until that clock steps back. Check the clocks of all controllers."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/clock-wrong.md
  - alert: CSMDiskLow
    expr: "csm_disk_free_ratio < 0.15"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "The disk of {{ $labels.instance }} has less than 15 % free"
      description: "Free space under data_dir before it refuses writes."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
  - alert: CSMDiskFull
    expr: "csm_disk_free_ratio < 0.05"
    labels:
      severity: critical
    annotations:
      summary: "The disk of {{ $labels.instance }} has less than 5 % free: it may refuse writes"
      description: "Free space under data_dir."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
  - alert: CSMDiskSilent
    expr: "absent(csm_disk_free_ratio)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "No controller says how full its disk is"
      description: "Silence here hides a full disk."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
  - alert: CSMAuthorityEnds
    expr: "min by (authority, issuer) (csm_authority_not_after_timestamp_seconds) - time() < 60 * 86400"
    for: 1h
    labels:
      severity: critical
    annotations:
      summary: "{{ $labels.authority }}/{{ $labels.issuer }} ends within 60 days"
      description: "No certificate outlives its issuer: make a new issuer now."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
  - alert: CSMAuthoritySilent
    expr: "absent(csm_authority_not_after_timestamp_seconds)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "No controller says when its CAs end"
      description: "Silence here hides a CA that ends."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
  - alert: CSMRevocationListOld
    expr: "max by (authority, issuer) (csm_crl_next_update_timestamp_seconds) - time() < 86400"
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: "A revocation list of {{ $labels.issuer }} ends within a day"
      description: "No controller can sign it: its keys are sealed everywhere."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
  - alert: CSMRevocationListSilent
    expr: "absent(csm_crl_next_update_timestamp_seconds)"
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: "No revocation list can be made"
      description: "Clients that check revocation will refuse every certificate."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
  - alert: CSMRevocationListBehind
    expr: "min by (instance, authority, issuer) (csm_crl_next_update_timestamp_seconds) - time() < 60 * 3600"
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} cannot renew a revocation list of {{ $labels.issuer }}"
      description: "Clients that ask this controller get an old list, and none once it ends."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
  - alert: CSMDeltaListOld
    expr: "max by (authority, issuer) (csm_crl_delta_next_update_timestamp_seconds) - time() < 6 * 3600"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "A delta revocation list of {{ $labels.issuer }} was not renewed"
      description: "Clients that use delta lists learn of new revocations late."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
  - alert: CSMOCSPSignerEnds
    expr: "max by (authority, issuer) (csm_ocsp_signer_not_after_timestamp_seconds) - time() < 60 * 3600"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "The OCSP signer of {{ $labels.issuer }} was not renewed"
      description: "When it ends, OCSP requests are answered with tryLater."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
  - alert: CSMRevocationSilent
    expr: "absent(csm_crl_delta_next_update_timestamp_seconds) or absent(csm_ocsp_signer_not_after_timestamp_seconds)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "No controller says whether delta lists and OCSP signers are renewed"
      description: "Silence here hides revocations that clients do not learn of."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/revocation-late.md
  - alert: CSMIdentityEnds
    expr: "csm_system_identity_not_after_timestamp_seconds - time() < 5 * 86400"
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: "The identity of {{ $labels.instance }} ends within 5 days and was not renewed"
      description: "It is renewed at two thirds of its life; look at its log."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/controller-lost.md
  - alert: CSMCertificateExpired
    expr: "max by (cluster) (csm_certificates_expiring{window=\"expired\"}) > 0"
    labels:
      severity: critical
    annotations:
      summary: "Certificates of nodes of {{ $labels.cluster }} have expired: do NOT restart Cassandra there"
      description: "Links outlive certificates. csm doctor names the nodes."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
  - alert: CSMCertificateEnds
    expr: "max by (cluster) (csm_certificates_expiring{window=~\"24h|7d\"}) > 0"
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: "Certificates of nodes of {{ $labels.cluster }} end within a week"
      description: "They should have been renewed weeks ago: csm doctor says why they were not."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
  - alert: CSMCertificateLate
    expr: "max by (cluster) (csm_certificates_expiring{window=\"21d\"}) > 0"
    for: 6h
    labels:
      severity: warning
    annotations:
      summary: "Certificates of nodes of {{ $labels.cluster }} are below the repair floor of 21 days"
      description: "csm doctor says why they were not renewed."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/certificate-expired.md
  - alert: CSMStateUnreadable
    expr: "csm_state_readable == 0"
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: "{{ $labels.instance }} cannot read its own state: the figures of the fleet are missing"
      description: "Look at its log and its disk."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
  - alert: CSMFiguresSilent
    expr: "absent(csm_state_readable)"
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: "No controller gives the figures of the fleet: expiring certificates would not be seen"
      description: "Certificates may end without an alert."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/all-controllers-lost.md
  - alert: CSMAgentsUnheard
    expr: "max by (cluster) (csm_agents{state=\"disconnected\"}) > 0"
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: "Agents of {{ $labels.cluster }} are not heard"
      description: "Their certificates are not renewed meanwhile."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/agent-not-heard.md
  - alert: CSMAgentSuspended
    expr: "max by (cluster) (csm_agents{state=\"suspended\"}) > 0"
    labels:
      severity: critical
    annotations:
      summary: "An agent of {{ $labels.cluster }} is suspended"
      description: "Its state folder may have been copied."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/identity-conflict.md
  - alert: CSMIdentityConflict
    expr: "increase(csm_agent_identity_conflicts_total[1h]) > 0"
    labels:
      severity: critical
    annotations:
      summary: "An identity or a token was used twice"
      description: "Somebody cloned a machine, or holds a stolen token."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/identity-conflict.md
  - alert: CSMProofsFail
    expr: "increase(csm_agent_proof_failures_total[1h]) > 3"
    labels:
      severity: warning
    annotations:
      summary: "Proofs of {{ $labels.cluster }} fail on {{ $labels.port }}: {{ $labels.reason }}"
      description: "Stores are rolled back; look at the truststores."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/proof-fails.md
  - alert: CSMRollback
    expr: "increase(csm_agent_rollbacks_total[1h]) > 0"
    labels:
      severity: warning
    annotations:
      summary: "An install in {{ $labels.cluster }} was rolled back"
      description: "csm node moves says why."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/proof-fails.md
  - alert: CSMSeriousAlert
    expr: "max by (type) (csm_open_alerts{severity=~\"high|critical\", silenced=\"false\"}) > 0"
    labels:
      severity: critical
    annotations:
      summary: "CSM has an open alert: {{ $labels.type }}"
      description: "csm notify alerts and csm doctor name the resources and the next step."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/README.md
  - alert: CSMNodeBroken
    expr: "max by (cluster, type) (csm_node_conditions{severity=\"error\"}) > 0"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "{{ $value }} nodes of {{ $labels.cluster }}: {{ $labels.type }}"
      description: "csm doctor names the nodes and the next step for each."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/README.md
  - alert: CSMNodeWarning
    expr: "max by (cluster, type) (csm_node_conditions{severity=\"warning\"}) > 0"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "{{ $value }} nodes of {{ $labels.cluster }}: {{ $labels.type }}"
      description: "csm doctor names the nodes and the next step for each."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/README.md
  - alert: CSMFrozenLong
    expr: "min_over_time(csm_freeze_active[24h]) == 1 and csm_freeze_active offset 24h == 1"
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.scope }} is frozen for more than a day"
      description: "Under a freeze certificates run out."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/frozen-too-long.md
  - alert: CSMFrozenAndEnding
    expr: "(max(csm_freeze_active) > 0) and on() (max(csm_certificates_expiring) > 0)"
    labels:
      severity: critical
    annotations:
      summary: "Certificates run out while something is frozen"
      description: "Lift the freeze, or decide what is worse."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/frozen-too-long.md
  - alert: CSMGraceGiven
    expr: "max(csm_renewal_grace_until_timestamp_seconds) > time()"
    labels:
      severity: info
    annotations:
      summary: "A grace is in force: long expired identities may be renewed"
      description: "csm system grace --end when all are back."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/long-absence.md
  - alert: CSMBackupOld
    expr: "time() - max(csm_backup_last_created_timestamp_seconds) > 86400"
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: "No backup was made and read back whole for a day"
      description: "csm backup list says why; what is lost with all controllers is lost back to the last good one."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/backup-old.md
  - alert: CSMBackupSilent
    expr: "absent(csm_backup_last_verified_timestamp_seconds)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "No controller says when a backup was last read back"
      description: "Silence here hides that there is none."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/backup-old.md
  - alert: CSMDrill
    expr: "max by (type) (csm_drill_problems{type!=\"drill-runs\"}) > 0"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "The failover drills report {{ $labels.type }}"
      description: "The last drill failed, writes recovered more slowly than before, or a scheduled drill does not run. csm doctor says which."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/drill-failed.md
  - alert: CSMIssuingFails
    expr: "sum(increase(csm_issue_requests_total{result=\"refused\"}[15m])) > 10"
    labels:
      severity: warning
    annotations:
      summary: "More than ten requests for certificates were refused in 15 minutes"
      description: "csm audit search shows who asks for what."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/proof-fails.md
  - alert: CSMNothingSigned
    expr: "max(csm_authorities_not_signing) > 0"
    labels:
      severity: critical
    annotations:
      summary: "A CA signs no certificates"
      description: "csm doctor names the CA and the cause."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/ca-expired.md
  - alert: CSMCommitSlow
    expr: "histogram_quantile(0.99, sum by (le, instance) (rate(csm_raft_commit_duration_seconds_bucket[10m]))) > 1"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "Commands take more than a second on {{ $labels.instance }}"
      description: "Look at disk and network of the controllers."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/disk-full.md
  - alert: CSMSystemKeyOut
    expr: "csm_system_key_failing == 1"
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: "{{ $labels.instance }} cannot sign with the key of the system CA"
      description: "No identity is issued or renewed there, and the first ones expire in 9 days. csm status says why."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/system-key-lost.md
  - alert: CSMVaultOut
    expr: "csm_vault_ready == 0"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} cannot use Vault"
      description: "csm key vault status says why. Do not restart a controller that Vault seals."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/vault-out.md
  - alert: CSMVaultOutEverywhere
    expr: "max(csm_vault_ready) == 0"
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: "No controller can use Vault: CAs whose keys are in Vault may sign nothing"
      description: "Nodes keep their certificates. csm key vault status says why."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/vault-out.md
  - alert: CSMVaultSilent
    expr: "absent(csm_vault_ready) and on() max_over_time(csm_vault_ready[1d])"
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: "No controller reports on Vault, although one did within a day"
      description: "The controllers are down, wait for Vault at their start, or lack vault.address in controller.yaml."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/vault-out.md
  - alert: CSMTokenOut
    expr: "csm_hsm_token_ready == 0"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} cannot use its HSM token {{ $labels.token }}"
      description: "Other tokens that hold the same keys sign meanwhile. csm key hsm list says why."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/hsm-token-lost.md
  - alert: CSMTokensOut
    expr: "max(csm_hsm_token_ready) == 0"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "No HSM token works on any controller: CAs whose keys are in HSMs sign nothing"
      description: "Nodes keep their certificates. csm key hsm list says why each token is out of use."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/hsm-token-lost.md
  - alert: CSMTokensSilent
    expr: "absent(csm_hsm_token_ready) and on() max_over_time(csm_hsm_token_ready[1d])"
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: "No controller reports an HSM token, although one did within a day"
      description: "The controllers with HSMs are down, or hsm.tokens is missing in their controller.yaml."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/hsm-token-lost.md
  - alert: CSMTokenFails
    expr: "sum by (instance, token) (rate(csm_hsm_operations_total{result=\"failed\"}[10m])) / sum by (instance, token) (rate(csm_hsm_operations_total[10m])) > 0.05"
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: "More than 5 % of the operations of HSM token {{ $labels.token }} on {{ $labels.instance }} fail"
      description: "Another token may have done them. The log of the controller has the error codes of the HSM."
      runbook_url: https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/hsm-token-lost.md
