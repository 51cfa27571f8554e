//go:build !benchmark

package server

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

// Only a build with the benchmark tag allows P-256 and unlimited load.
const (
	benchmark = false
	hourlyCap = 0
)

var apiLimits = rest.Limits{}
