package reload

import (
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/agent/procfs"
)

// running returns the Java programs of Cassandras that run as our user. It ignores other users, who could fake a
// Cassandra process to get their program run.
func running() (out []string) {
	for _, p := range procfs.Host.Processes() {
		if !p.IsCassandra() || !p.Status().BelongsTo(os.Getuid()) {
			continue
		}
		if program := p.Link("exe"); filepath.Base(program) == "java" {
			out = append(out, program)
		}
	}
	return out
}
