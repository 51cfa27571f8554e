package cassandra

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/agent/supervisor"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/paths"
)

const configName = "cassandra.yaml"

// UsualFolders hold cassandra.yaml after an installation from Apache's deb, rpm and tarball, or by Homebrew.
var UsualFolders = []string{"/etc/cassandra", "/etc/cassandra/conf", "/opt/cassandra/conf", "/usr/local/etc/cassandra",
	"/opt/homebrew/etc/cassandra"}

// Search says where Locate looks for cassandra.yaml.
type Search struct {
	// Named is the file or folder that the operator gave. If it is set, Locate looks nowhere else.
	Named string
	// Env looks up CASSANDRA_CONF and CASSANDRA_HOME. Dir is the working directory.
	Env func(string) string
	Dir string
	// Proc is the process table, usually /proc. Folders are tried in order when nothing else names a file.
	Proc    string
	Folders []string
}

// Located is one Cassandra on this host.
type Located struct {
	// Config is the absolute path of cassandra.yaml. Source says how it was found.
	Config, Source string
	// PID and UID are those of the running Cassandra. PID is 0 if none runs with this file.
	PID, UID int
}

// Locate finds the cassandra.yaml that the operator means. It refuses to choose between several.
func (s Search) Locate() (Located, error) {
	running, hidden := runningCassandras(s.Proc)
	withProcess := func(l Located) Located {
		if i := slices.IndexFunc(running, func(r Located) bool { return paths.SameFile(r.Config, l.Config) }); i >= 0 {
			l.PID, l.UID = running[i].PID, running[i].UID
		}
		return l
	}
	if s.Named != "" {
		path := configAt(from(s.Dir, s.Named))
		if path == "" {
			return Located{}, fault.New(fault.NotFound, "no-cassandra-yaml", "found no readable %s at %s", configName, s.Named).
				Do("check the path, and that this user may read it")
		}
		return withProcess(Located{Config: path, Source: "as named"}), nil
	}
	candidates := running
	if hint, ok := s.hint(); ok {
		if hint = withProcess(hint); hint.PID != 0 {
			return hint, nil
		}
		candidates = append(slices.Clone(running), hint)
	}
	switch len(candidates) {
	case 0:
		return s.usual(hidden)
	case 1:
		return candidates[0], nil
	}
	var list []string
	for _, c := range candidates {
		list = append(list, fmt.Sprintf("%s (%s)", c.Config, c.Source))
	}
	return Located{}, fault.New(fault.Invalid, "several-cassandras", "found several Cassandras: %s", strings.Join(list, ", ")).
		Do("choose one with --cassandra FILE")
}

// hint is the file that the operator's shell points to.
func (s Search) hint() (Located, bool) {
	for _, name := range []string{"CASSANDRA_CONF", "CASSANDRA_HOME"} {
		if dir := s.Env(name); dir != "" {
			if path := configAt(from(s.Dir, dir)); path != "" {
				return Located{Config: path, Source: "from " + name}, true
			}
		}
	}
	path := configAt(s.Dir)
	return Located{Config: path, Source: "in the working directory"}, path != ""
}

func (s Search) usual(hidden int) (Located, error) {
	for _, dir := range s.Folders {
		if path := configAt(dir); path != "" {
			return Located{Config: path, Source: "in a usual folder"}, nil
		}
	}
	if hidden != 0 && procfs.Table(s.Proc).Process(hidden).Status().InOtherPIDNamespace() {
		return Located{}, fault.New(fault.NotFound, "no-cassandra-yaml",
			"Cassandra runs in a container (process %d), where this agent cannot manage it", hidden).Do("%s", supervisor.ContainerRecipe)
	}
	if hidden != 0 {
		return Located{}, fault.New(fault.NotFound, "no-cassandra-yaml",
			"Cassandra runs as process %d, but this user cannot see its %s", hidden, configName).
			Do("run the command with sudo")
	}
	return Located{}, fault.New(fault.NotFound, "no-cassandra-yaml", "no Cassandra runs, and no usual folder has a %s", configName).
		Do("name the file with --cassandra FILE; if Cassandra runs in a container, %s", supervisor.ContainerRecipe)
}

// configAt accepts the file, its folder, or the top folder of a tarball. It returns "" if there is no such file.
func configAt(path string) string {
	if path == "" {
		return ""
	}
	for _, p := range []string{path, filepath.Join(path, configName), filepath.Join(path, "conf", configName)} {
		if st, err := os.Stat(p); err == nil && st.Mode().IsRegular() {
			return p
		}
	}
	return ""
}

// runningCassandras lists the Cassandras in the process table. hidden is the PID of one whose configuration this user
// cannot see.
func runningCassandras(proc string) (found []Located, hidden int) {
	for _, p := range procfs.Table(proc).Processes() {
		if !p.IsCassandra() {
			continue
		}

		config := configOf(p.Args, p.Link("cwd"))
		uid, ok := p.Status().UID()
		if config == "" || !ok || inContainer(p, config) {
			hidden = p.PID
			continue
		}
		found = append(found, Located{Config: config, Source: fmt.Sprintf("used by process %d", p.PID), PID: p.PID, UID: uid})
	}
	return found, hidden
}

// configOf returns the existing file for which startedWith is true.
func configOf(args []string, work string) string {
	names := []string{configName}
	for _, a := range args {
		if name, ok := strings.CutPrefix(a, "-Dcassandra.config="); ok {
			names = append(names, strings.TrimPrefix(name, "file:"))
		}
	}
	name := names[len(names)-1]
	candidates := []string{from(work, name)}
	for _, dir := range filepath.SplitList(classPath(args)) {
		candidates = append(candidates, from(work, filepath.Join(dir, name)))
	}
	for _, p := range candidates {
		if _, err := os.Stat(p); err == nil && startedWith(args, work, p) {
			return p
		}
	}
	return ""
}

// inContainer reports whether the process sees another file at this path than we do.
func inContainer(p procfs.Process, config string) bool {
	root := p.Path("root")
	if _, err := os.Stat(root); err != nil {
		return false
	}
	real, err := filepath.EvalSymlinks(config) // an absolute link below root would lead back to this host
	return err == nil && !paths.SameFile(filepath.Join(root, real), real)
}
