package cassandra

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/agent/externalca"
	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// DefaultRoot is the store folder that an agent may write by default.
const DefaultRoot = "/etc/cassandra/tls"

// MaxConfig bounds cassandra.yaml and each file it names, in bytes.
const MaxConfig = 1 << 20

// Options of reading. The zero value is what an agent uses without configuration.
type Options struct {
	// Roots are the only folders in which a store is manageable; empty is DefaultRoot.
	Roots []string
	// WorkDir is the working directory of the Cassandra process, against which it resolves relative paths. Empty: taken
	// from the running process where it can be seen, else a relative path is a finding.
	WorkDir string
	// LastWorkDir is the last known working directory. It applies while no process is visible.
	LastWorkDir string
	// Identity is the SPIFFE ID that CSM gives this node; empty before the agent has joined.
	Identity string
	// ExternalCA is the agent's file for a CQL port that another CA signs for. It may be empty.
	ExternalCA externalca.File
	// Resolve turns a host name into addresses; nil asks the system. Hostname is this host's name; nil asks the system.
	Resolve  func(ctx context.Context, host string) ([]netip.Addr, error)
	Hostname func() (string, error)
	// Interface gives the addresses of a network interface; nil asks the system.
	Interface func(name string) ([]net.Addr, error)
	// Proc is the process table's folder; empty is /proc.
	Proc string
	// JVM, if not nil, describes a Cassandra that the process table does not show.
	JVM *JVM
	// Last is the previous reading of the same file, or nil. What has not changed is not parsed again, and a process that
	// still runs keeps its addresses.
	Last *Instance

	// findsMove is false for content that is not on disk.
	findsMove bool
}

// Read reads cassandra.yaml with the zero Options. It returns a fault only if the file cannot be read or parsed at all.
// Lesser problems are findings, which are also in the Instance.
func Read(configPath string) (*Instance, []Finding, error) { return Options{}.Read(configPath) }

// Read reads cassandra.yaml and the files beside it.
func (o Options) Read(configPath string) (*Instance, []Finding, error) {
	path, err := filepath.Abs(configPath)
	if err != nil {
		return nil, nil, fault.Wrap(err, fault.Invalid, "bad-path", "%s", configPath)
	}
	data, err := readBounded(path)
	if os.IsNotExist(err) {
		if moved := o.whyGone(path); moved != nil {
			return nil, nil, moved
		}
	}
	if err != nil {
		return nil, nil, fault.Wrap(err, fault.NotFound, "no-cassandra-yaml", "cannot read %s", path).
			Do("name Cassandra's configuration with `csm-agent join --start --cassandra FILE`, or in agent.yaml under " +
				"cassandra: [{config: ...}], and let the agent's user read it")
	}
	o.findsMove = true
	i, findings, err := o.parse(path, data)
	if err == nil {
		i.UseExternalCA(o.ExternalCA)
	}
	return i, findings, err
}

func (o Options) fill() Options {
	if len(o.Roots) == 0 {
		o.Roots = []string{DefaultRoot}
	}
	if o.Resolve == nil {
		o.Resolve = func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
	}
	if o.Hostname == nil {
		o.Hostname = os.Hostname
	}
	if o.Interface == nil {
		o.Interface = func(name string) ([]net.Addr, error) {
			i, err := net.InterfaceByName(name)
			if err != nil {
				return nil, err
			}
			return i.Addrs()
		}
	}
	return o
}

// reader holds the state of one Read.
type reader struct {
	o    Options
	inst *Instance
	dir  string   // the folder of cassandra.yaml
	args []string // the command line of the running Cassandra

	processes []procfs.Process
}

// document is a parsed cassandra.yaml.
type document struct {
	sum [sha256.Size]byte
	top *snakeyaml.Mapping
}

func (o Options) parseDocument(path string, data []byte) (d document, err error) {
	d.sum = sha256.Sum256(data)
	if o.Last != nil && o.Last.document.sum == d.sum {
		return o.Last.document, nil
	}

	d.top, err = snakeyaml.Parse(path, data)
	return d, err
}

func (o Options) parse(path string, data []byte) (*Instance, []Finding, error) {
	d, err := o.parseDocument(path, data)
	if err != nil {
		return nil, nil, err
	}
	top, table := d.top, procfs.Table(o.Proc)
	r := &reader{o: o.fill(), inst: &Instance{ConfigPath: path, Table: table, document: d}, dir: filepath.Dir(path),
		processes: table.Processes()}
	r.process()
	r.o.WorkDir = cmp.Or(r.o.WorkDir, r.inst.Process.WorkDir, r.o.LastWorkDir)
	r.inst.WorkDir = r.o.WorkDir
	for _, d := range top.Duplicates {
		r.doubled(d)
	}
	r.inst.ClusterName = top.Text("cluster_name", "Test Cluster") // Config.java
	product, evidence, line := r.relative(top)
	r.inst.Product = product
	r.inst.JMX = r.jmx(top)
	r.inst.RequestTimeout = requestTimeout(top)
	r.authenticators(top)
	r.inst.options = readOptions(top)
	r.chooseFamily()
	r.addresses(top)
	r.portProperties()
	r.hostNames(top)
	r.runningAddresses()
	r.auditOptions(top)
	r.hintsDir(top)
	r.guardrails(top)
	r.snitch(top)
	r.section(top, true)
	r.section(top, false)
	r.security(top)
	r.launch()
	r.oneStartOptions()
	r.otherPorts(top)
	r.stores()
	r.peers(top)
	r.weak(top)
	r.suites(top)
	r.readers(top)
	if product != "" {
		r.otherProduct(evidence, line)
	}
	r.findMove()
	r.finish()
	return r.inst, r.inst.Findings, nil
}

// authenticators reads the authenticator classes for clients and peers.
func (r *reader) authenticators(top *snakeyaml.Mapping) {
	i := r.inst
	client, _, _ := top.Class("authenticator")
	peer, _, _ := top.Class("internode_authenticator")
	i.Authenticator, i.InternodeAuthenticator = strings.TrimPrefix(client, authPackage), strings.TrimPrefix(peer, authPackage)
	var ok bool
	if i.OldProtocols, ok = top.Boolean("native_transport_allow_older_protocols", true); !ok {
		r.notUnderstood(top, "native_transport_allow_older_protocols", "")
	}
	if !i.OldProtocols {
		r.add(Finding{Code: "cql-newer-only", Severity: Info, Line: top.LineOf("native_transport_allow_older_protocols"),
			Message: "CQL protocols before version 5 are refused, so the agent does not read connected clients and ranges; proofs of the port work",
			Remedy:  "`csm cluster secure` and `csm db` need native_transport_allow_older_protocols: true"})
	}
}

const authPackage = "org.apache.cassandra.auth."

// doubled reports a duplicate key. Cassandra accepts duplicates, so the finding blocks nothing.
func (r *reader) doubled(d snakeyaml.Duplicate) {
	r.add(Finding{Code: "duplicate-key", Severity: Warning, Line: d.Line,
		Message: fmt.Sprintf("the key %s stands in line %d and again in line %d: Cassandra takes the last", d.Key, d.First, d.Line),
		Remedy:  "remove the line that is not meant"})
}

func (r *reader) add(f Finding) { r.inst.Findings = append(r.inst.Findings, f) }

// finish decides what is manageable and puts the findings in order.
func (r *reader) finish() {
	for _, s := range r.inst.Stores {
		s.Manageable = !slices.ContainsFunc(r.inst.Findings, func(f Finding) bool {
			return f.Blocks && (f.Store == "" || f.Store == s.Name)
		})
	}
	r.inst.Findings = once(r.inst.Findings)
	rank := map[Severity]int{Error: 0, Warning: 1, Info: 2}
	slices.SortStableFunc(r.inst.Findings, func(a, b Finding) int { return rank[a.Severity] - rank[b.Severity] })
}

// once removes duplicate findings. Both sections may name the same bad file.
func once(all []Finding) (out []Finding) {
	type said struct{ code, store, message string }
	seen := map[said]bool{}
	for _, f := range all {
		if k := (said{f.Code, f.Store, f.Message}); !seen[k] {
			seen[k] = true
			out = append(out, f)
		}
	}
	return out
}

// absolute resolves a path as Cassandra does, against its working directory; empty when that is not known.
func (r *reader) absolute(p string) string {
	switch {
	case filepath.IsAbs(p):
		return filepath.Clean(p)
	case r.o.WorkDir != "":
		return filepath.Join(r.o.WorkDir, p)
	}
	return ""
}

func readBounded(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if st, err := f.Stat(); err == nil && !st.Mode().IsRegular() {
		return nil, fault.New(fault.Invalid, "not-a-file", "%s is not a regular file", path)
	}
	b, err := io.ReadAll(io.LimitReader(f, MaxConfig+1))
	if err == nil && len(b) > MaxConfig {
		err = fault.New(fault.Invalid, "too-large", "%s has more than %d bytes", path, MaxConfig)
	}
	return b, err
}

func within(path string, roots []string) bool {
	for _, root := range roots {
		if real, err := filepath.EvalSymlinks(root); err == nil {
			root = real
		}
		rel, err := filepath.Rel(root, path)
		if err == nil && rel != ".." && !strings.HasPrefix(rel, ".."+string(filepath.Separator)) {
			return true
		}
	}
	return false
}
