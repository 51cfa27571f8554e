name: SoftHSM
vendor: OpenDNSSEC
sessions: 4
timeout: 2s
notes:
  - text: Keys lie in files that the user of the controller can read. Use it for tests, not for a production CA.
    source: https://github.com/softhsm/SoftHSMv2
  - text: SoftHSM writes its token anew at each login. A process that is killed at that moment can destroy it, so keep a copy of its folder.
    source: https://github.com/softhsm/SoftHSMv2
