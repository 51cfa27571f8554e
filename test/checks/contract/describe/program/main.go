//go:build contract

// This file is laid over the package of csm-controller, whose commands no other package can reach (test/checks/contract/run.go).
package main

import "github.com/cassandra-security-manager/csm/test/checks/contract/describe"

// init describes the contract and ends the program before its main begins.
func init() { describe.Main(root()) }
