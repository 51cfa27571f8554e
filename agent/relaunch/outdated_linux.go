package relaunch

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

// cassandraJar matches the jar of the release. The JVM skips any other entry of the class path that is missing.
var cassandraJar = regexp.MustCompile(`(?:^|/)(?:apache-cassandra|cassandra-all)-\d[^/]*\.jar$`)

// dropOneStartOptions also covers the environment, where JVM_OPTS and its like carry options.
func (l *launch) dropOneStartOptions() {
	l.Args = slices.DeleteFunc(l.Args, func(arg string) bool { return arg != "" && cassandra.WithoutOneStartOptions(arg) == "" })

	for i, entry := range l.Env {
		l.Env[i] = cassandra.WithoutOneStartOptions(entry)
	}
}

// checkFiles refuses a command line whose Java or Cassandra an upgrade has removed since the start.
func (l launch) checkFiles() error {
	needed := []string{l.Path, l.Dir}
	for _, arg := range l.Args {
		if agent, found := strings.CutPrefix(arg, "-javaagent:"); found {
			jar, _, _ := strings.Cut(agent, "=")
			needed = append(needed, jar)
			continue
		}

		for _, entry := range filepath.SplitList(arg) {
			if cassandraJar.MatchString(entry) && !strings.HasPrefix(arg, "-") {
				needed = append(needed, entry)
			}
		}
	}

	for _, path := range needed {
		if _, err := os.Stat(l.absolute(path)); err != nil {
			return fmt.Errorf("its command line is outdated, so restart it yourself once: %w", err)
		}
	}
	return nil
}
