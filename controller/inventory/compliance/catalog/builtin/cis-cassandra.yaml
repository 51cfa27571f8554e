title: CIS Apache Cassandra benchmark
note: Numbered as in version 1.1.0 for Cassandra 4.0. CSM does not assess the host's sudoers.
controls:
  - id: "1.1"
    title: Cassandra has a user and group of its own
    rules: [node-own-account]
  - id: "1.2"
    title: Java is at most six months old
    rules: [node-java-current]
  - id: "1.3"
    title: Python is current
    manual: The agent does not report the version of Python.
  - id: "1.4"
    title: Cassandra is current
    rules: [node-version]
    manual: CSM does not know the newest patch release.
  - id: "1.5"
    title: Cassandra does not run as root
    rules: [node-not-root]
  - id: "1.6"
    title: The nodes' clocks are synchronised
    manual: The agent does not report the time service.
  - id: "2.1"
    title: Clients must log in
    rules: [node-authentication]
  - id: "2.2"
    title: Permissions are checked
    rules: [node-authorization]
  - id: "3.1"
    title: The role cassandra is not a superuser
    rules: [ring-default-superuser]
  - id: "3.2"
    title: The role cassandra has a new password
    rules: [ring-default-password]
  - id: "3.3"
    title: Roles have no needless rights
    rules: [ring-role-rights]
    manual: CSM does not know which rights each role needs.
  - id: "3.4"
    title: Cassandra's process has no privileges on the host
    rules: [node-unprivileged]
  - id: "3.5"
    title: Cassandra listens only where it should
    manual: CSM does not know which interfaces you intend.
  - id: "3.6"
    title: Datacenter authorization is on
    rules: [node-network-authorization]
  - id: "3.7"
    title: User-defined roles are reviewed
    rules: [ring-inherited-superusers]
    manual: CSM does not know which roles you intend.
  - id: "3.8"
    title: Superusers are reviewed
    rules: [ring-own-superuser]
    manual: CSM does not know who should be a superuser.
  - id: "4.1"
    title: Logging is on
    rules: [node-logging]
  - id: "4.2"
    title: Audit logging is on
    rules: [node-audit-log]
  - id: "5.1"
    title: Internode traffic is encrypted
    rules: [node-internode-encrypted]
  - id: "5.2"
    title: Client traffic is encrypted
    rules: [node-client-encrypted]
