//go:build !unix

package restart

import (
	"os/exec"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const noFollow = 0

func unsupported() error {
	return fault.New(fault.Refused, "helper-refused", "manage_yaml and hooks need a Unix host").Do("remove them from agent.yaml")
}

// Trusted refuses every file: this system has no owner and mode to check.
func Trusted(string) (string, error) { return "", unsupported() }

func resolve(string) (string, error) { return "", unsupported() }

func rewrite(string, []byte, []byte) error { return unsupported() }

func ownGroup(*exec.Cmd) {}

func tryRewrite(string) error { return unsupported() }

func describeAccess(string) string { return "" }

func inodeOf(string) uint64 { return 0 }
