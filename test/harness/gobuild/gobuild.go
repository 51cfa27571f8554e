// Package gobuild lets tests build programs as the Makefile does, so that all share one build cache.
package gobuild

import "os"

// Env returns the environment for the go command.
func Env() []string {
	return append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-trimpath -gcflags=all=-dwarf=false", "GOGC=400")
}
