package setup

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/shared/host/paths"
)

const defaultJMXPort = 7199

// setLayout starts a file that configured no agent yet.
func (h *Host) setLayout() {
	d, l := h.doc, layoutOf(h.request.Path)
	d.set(d.top(), "controllers", h.request.Controllers)
	if h.request.Path == config.DefaultPath {
		return
	}
	for _, x := range []struct {
		key   string
		value any
	}{{"state_dir", l.stateDir}, {"hold_file", l.holdFile}, {"log", map[string]string{"format": "text"}}} {
		if child(d.top(), x.key) == nil {
			d.set(d.top(), x.key, x.value)
		}
	}
}

// setInstance writes the entry of this Cassandra. What an operator added to it stays.
func (h *Host) setInstance() {
	d, known := h.doc, h.knownInstance()
	if known.Config == "" {
		d.set(d.top(), "cassandra", []map[string]string{{"config": h.Located.Config}})
	}
	entry := child(d.top(), "cassandra").Content[0]
	if !paths.SameFile(known.Config, h.Located.Config) {
		d.set(entry, "config", h.Located.Config)
	}
	if h.request.WorkDir != "" {
		d.set(entry, "work_dir", h.request.WorkDir)
	}
	if h.moves && known.WorkDir != "" && h.request.WorkDir == "" {
		d.set(entry, "work_dir", cmp.Or(h.Cassandra.Process.WorkDir, known.WorkDir))
	}
	roots := h.keptRoots()
	for _, dir := range h.StoreFolders() {
		dir = throughLinks(filepath.Dir(h.Located.Config), dir)
		if !slices.ContainsFunc(append(slices.Clone(roots), cassandra.DefaultRoot), func(root string) bool { return inside(root, dir) }) {
			roots = append(roots, dir)
		}
	}
	if len(roots)+len(known.StoreRoots) > 0 {
		d.set(entry, "store_roots", roots)
	}
	if port := jmxPort(h.Cassandra); port != defaultJMXPort && child(entry, "jmx") == nil {
		d.set(entry, "jmx", map[string]int{"port": port})
	}
}

// setJoin writes which controllers the agent joins, how, and what it may do.
func (h *Host) setJoin() {
	d, r := h.doc, h.request
	switch {
	case r.Rejoin && len(d.config.Controllers) > 0: // a rejoin keeps the host's mode
	case r.Mode != "":
		d.set(d.top(), "mode", r.Mode)
	case h.Identity == nil && !r.fromFile:
		d.set(d.top(), "mode", config.DefaultMode)
	}
	if r.fromFile {
		return
	}
	d.set(d.top(), "controllers", r.Controllers)
	d.set(d.top(), "pin", r.Pin)
	d.set(d.top(), "cluster", r.Cluster)
	if h.Identity == nil {
		join := map[string]string{"method": r.Method}
		if r.Method == "token" {
			join["file"] = cmp.Or(d.config.Join.File, layoutOf(r.Path).tokenFile)
		}
		if node := cmp.Or(r.Node, d.config.Join.Node); node != "" {
			join["node"] = node
		}
		d.set(d.top(), "join", join)
	}
}

// StoreFolders are the folders of the stores. For a Cassandra without TLS it is the folder tls beside cassandra.yaml.
func StoreFolders(i *cassandra.Instance) (out []string) {
	for _, s := range i.Stores {
		for _, file := range []string{s.KeystorePath, s.TruststorePath} {
			if dir := filepath.Dir(file); file != "" && !slices.Contains(out, dir) {
				out = append(out, dir)
			}
		}
	}
	if len(i.Stores) == 0 {
		out = append(out, filepath.Join(filepath.Dir(i.ConfigPath), "tls"))
	}
	return out
}

func inside(root, dir string) bool {
	rel, err := filepath.Rel(realPath(root), realPath(dir))
	return err == nil && filepath.IsLocal(rel)
}

// realPath follows the links in the part of a path that exists.
func realPath(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(realPath(parent), filepath.Base(path))
	}
	return path
}

// throughLinks names a folder below conf by that path, so that it stays right when a link is switched to the next release.
func throughLinks(conf, dir string) string {
	if rel, err := filepath.Rel(realPath(conf), realPath(dir)); err == nil && filepath.IsLocal(rel) {
		return filepath.Join(conf, rel)
	}
	return dir
}

var jmxPortLine = regexp.MustCompile(`(?m)^(?:JMX_PORT=["']?|[^#\n]*-Dcassandra\.jmx\.(?:local|remote)\.port=)(\d{1,5})\b`)

// jmxPort is the port of the running Cassandra or of cassandra.yaml, else the one that cassandra-env.sh sets.
func jmxPort(i *cassandra.Instance) int {
	if i.JMX.Port != 0 {
		return int(i.JMX.Port)
	}
	text, _ := readBounded(filepath.Join(filepath.Dir(i.ConfigPath), "cassandra-env.sh"), cassandra.MaxConfig)
	if all := jmxPortLine.FindAllSubmatch(text, -1); len(all) > 0 {
		port, _ := strconv.Atoi(string(all[len(all)-1][1]))
		return port
	}
	return defaultJMXPort
}
