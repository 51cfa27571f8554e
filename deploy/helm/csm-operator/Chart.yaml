apiVersion: v2
name: csm-operator
description: Keeps certificates and bundles of Cassandra Security Manager in the Secrets of one namespace
version: 1.2.0
appVersion: dev
kubeVersion: ">=1.29.0-0"
