package cassandra

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/shared/host/paths"
)

// Process is a running Cassandra as the process table or its JVM describes it.
type Process struct {
	// PID is 0 if the process table does not show it.
	PID int
	// Started is when its JVM started; zero when that is not known.
	Started time.Time
	// ID differs after each restart, even if the PID does not. It is empty if Started is zero.
	ID string
	// LogFile is system.log in the folder that the command line names; empty if it names none.
	LogFile string
	// WorkDir is its working directory; empty if this user cannot see it.
	WorkDir string
	// Version comes from the name of its jar, or from JMX; empty if unknown.
	Version string
	JMX     JMX
}

// JVM is what a running Cassandra says of itself over JMX. It stands in for the process table in another container.
type JVM struct {
	Release string
	Started time.Time
	// Options are those of the command line. They may hold passwords.
	Options []string
}

// process has no WorkDir, because the JVM may see other mounts than the agent.
func (j *JVM) process() Process {
	return Process{Started: j.Started, ID: "jvm/" + strconv.FormatInt(j.Started.UnixMilli(), 10), Version: j.Release,
		LogFile: logFile(j.Options, ""), JMX: readJMX(j.Options)}
}

const daemon = "org.apache.cassandra.service.CassandraDaemon"

var jar = regexp.MustCompile(`(?:apache-cassandra|cassandra-all)-(\d[0-9A-Za-z.\-]*)\.jar`)

// findProcess finds the Cassandra that was started with this configuration. If several match, it finds none.
func findProcess(all []procfs.Process, config string) (_ procfs.Process, found bool) {
	matches := slices.DeleteFunc(slices.Clone(all), func(p procfs.Process) bool {
		return !p.IsCassandra() || !startedWith(p.Args, p.Link("cwd"), config)
	})
	if len(matches) != 1 {
		return procfs.Process{}, false
	}
	return matches[0], true
}

// process describes the running Cassandra, from the process table or else by its own words.
func (r *reader) process() {
	p, found := findProcess(r.processes, r.inst.ConfigPath)
	if !found {
		if r.o.JVM != nil {
			r.inst.Process, r.args = r.o.JVM.process(), r.o.JVM.Options
		}
		return
	}

	r.args = optionsOf(p)
	started, id := p.JVMStart()
	if last := r.o.Last; id != "" && last != nil && last.Process.ID == id {
		r.inst.Process = last.Process // an upgrade may have replaced its jars since
		r.inst.Process.Started = started
		return
	}

	work := p.Link("cwd")
	r.inst.Process = Process{PID: p.PID, Started: started, ID: id, WorkDir: work, LogFile: logFile(r.args, work),
		Version: versionOf(r.args, work), JMX: readJMX(r.args)}
}

// optionsOf returns the command line of a JVM with the options from its environment, in the order in which it reads them.
func optionsOf(p procfs.Process) []string {
	environment := p.Environment()
	from := func(variable string) []string { return strings.Fields(lastValue(environment, variable)) }
	return slices.Concat(p.Args[:1], from("JAVA_TOOL_OPTIONS"), from("JDK_JAVA_OPTIONS"), p.Args[1:], from("_JAVA_OPTIONS"))
}

func logFile(args []string, work string) (path string) {
	for _, a := range args {
		if dir, ok := strings.CutPrefix(a, "-Dcassandra.logdir="); ok {
			path = from(work, filepath.Join(dir, "system.log"))
		}
	}
	return path
}

// versionOf reads the release from the name of Cassandra's jar, on the command line or in a wildcard folder of the
// class path.
func versionOf(args []string, work string) string {
	for _, a := range args {
		if m := jar.FindStringSubmatch(a); m != nil {
			return m[1]
		}
	}
	for _, e := range filepath.SplitList(classPath(args)) {
		dir, every := strings.CutSuffix(e, "*")
		if !every {
			continue
		}
		files, _ := os.ReadDir(from(work, dir))
		for _, f := range files {
			if m := jar.FindStringSubmatch(f.Name()); m != nil {
				return m[1]
			}
		}
	}
	return ""
}

// classPath returns the class path from a JVM's command line.
func classPath(args []string) (path string) {
	for n, a := range args {
		switch {
		case (a == "-cp" || a == "-classpath" || a == "--class-path") && n+1 < len(args):
			path = args[n+1]
		case strings.HasPrefix(a, "--class-path="):
			path = strings.TrimPrefix(a, "--class-path=")
		}
	}
	return path
}

// startedWith reports whether a JVM's command line runs Cassandra with this configuration. cassandra.config is a URL or
// a file name, by default cassandra.yaml, that is looked up in the class path
// (YamlConfigurationLoader.getStorageConfigURL). Relative paths start at work, which is empty if unknown.
func startedWith(args []string, work, config string) bool {
	main, name := false, "cassandra.yaml"
	for _, a := range args {
		switch {
		case a == daemon:
			main = true
		case strings.HasPrefix(a, "-Dcassandra.config="):
			name = strings.TrimPrefix(a, "-Dcassandra.config=")
		}
	}
	if !main {
		return false
	}
	if path, url := strings.CutPrefix(name, "file:"); url || filepath.IsAbs(name) {
		if strings.HasPrefix(path, "//") {
			path = "/" + strings.TrimLeft(path, "/")
		}
		return paths.SameFile(from(work, path), config)
	}
	for _, e := range filepath.SplitList(classPath(args)) {
		path := from(work, filepath.Join(e, name))
		if paths.SameFile(path, config) {
			return true
		}
		if _, err := os.Stat(path); err == nil && path != "" {
			return false // another file comes first in the class path
		}
	}
	return false
}

// from resolves path against work. It returns "" if path is relative and work is empty.
func from(work, path string) string {
	switch {
	case filepath.IsAbs(path):
		return filepath.Clean(path)
	case work == "":
		return ""
	}
	return filepath.Join(work, path)
}
