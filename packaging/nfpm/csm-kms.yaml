name: csm-kms
arch: ${PACKAGE_ARCH}
version: ${PACKAGE_VERSION}
version_schema: none
section: admin
maintainer: Cassandra Security Manager <packages@cassandra-security-manager.example>
homepage: https://github.com/cassandra-security-manager/csm
license: Apache-2.0
description: |
  Seal a controller of Cassandra Security Manager with a cloud KMS
  csm-kms wraps the key of a controller's seal with AWS KMS, Google Cloud KMS or Azure Key Vault.
deb: {compression: xz}
rpm: {compression: xz, group: Applications/System}
contents:
  - {src: build/packages/stage/bin/csm-kms, dst: /usr/bin/csm-kms, file_info: {mode: 0755}}
  - {src: LICENSE, dst: /usr/share/doc/csm-kms/copyright, file_info: {mode: 0644}}
  - {src: build/packages/stage/csm-kms.notices, dst: /usr/share/doc/csm-kms/NOTICES.txt, file_info: {mode: 0644}}
