---
namespace: csm
name: deploy
version: 1.2.0
description: Install the controllers and agents of Cassandra Security Manager
readme: README.md
authors: [The CSM authors]
license: [Apache-2.0]
tags: [database, security, cassandra]
repository: https://github.com/cassandra-security-manager/csm
