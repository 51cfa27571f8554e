apiVersion: v2
name: csm
description: The controllers of Cassandra Security Manager
version: 1.2.0
appVersion: dev
kubeVersion: ">=1.29.0-0"
