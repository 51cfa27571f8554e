package handovercli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// handover is what the next owner of a ring must know. It holds no secret: keys and passwords stay on the nodes.
type handover struct {
	Cluster string    `json:"cluster"`
	Written time.Time `json:"writeTime"`
	Reason  string    `json:"reason"`
	// IsComplete is false in the file of a command that has not finished or that lacks a node's files. The next one continues it.
	IsComplete bool              `json:"complete"`
	Next       []string          `json:"next"`
	Nodes      []json.RawMessage `json:"nodes"`
	Anchors    []handoverAnchor  `json:"anchors"`
	Expiries   []storeExpiry     `json:"expiries"`
	// OtherExpiries are those of the CAs, bundles, gateways and applications.
	OtherExpiries []api.ClusterExpiry `json:"otherExpiries"`
	Bundles       []bundleVersion     `json:"bundles"`
	Roles         api.HandedOverRoles `json:"roles"`
	Files         []nodeFile          `json:"files"`
	// Unaware are the nodes whose agents have not confirmed the release. Files lacks theirs.
	Unaware []string `json:"unawareNodes"`
}

// handoverAnchor is an api.Anchor with the keys that hand-over files have, which begin with capitals.
type handoverAnchor struct {
	Name, Kind, SHA256, Subject, State, Owner, Reason, Creator, PEM string
	NotAfter, ExpireTime, CreateTime                                time.Time
	Rule                                                            *struct {
		DNS, Networks []string
		FirstNodes    int
		AnySource     bool
	}
	Revision uint64
}

type storeExpiry struct {
	NotAfter   time.Time `json:"notAfter"`
	Node       string    `json:"node"`
	Store      string    `json:"store"`
	State      string    `json:"state"`
	Leaf       string    `json:"leafSha256"`
	Keystore   string    `json:"keystore"`
	Truststore string    `json:"truststore"`
	// Ports are "cql", "internode", both, or none if Cassandra no longer uses the store.
	Ports []string `json:"ports"`
}

type bundleVersion struct {
	Bundle   string    `json:"bundle"`
	Version  int       `json:"version"`
	Owner    string    `json:"owner"`
	Role     string    `json:"role"`
	Identity string    `json:"identity"`
	NotAfter time.Time `json:"notAfter"`
	// File is set if the command has written this version, and the application does not have it yet.
	File string `json:"file,omitempty"`
}

type nodeFile struct {
	Node string `json:"node"`
	api.KeptFile
}

var nextSteps = []string{
	"move the nodes and their clients to another CA before the first notAfter: docs/start/hand-over.md has the steps",
	"keep the anchors, and the pem of each peer CA in otherExpiries, in the truststores until no certificate chains to them",
	"give each application the file that bundles names for it, before its present version expires",
	"stop `csm app refresh` for these bundles, and let clients of a gateway connect to the nodes; then delete the gateway",
	"stop and remove csm-agent on each node, first on the unawareNodes; then delete the files whose purpose is agent or note",
}

// checkFile refuses a path that cannot be written, or that holds anything but an unfinished hand-over of this cluster.
func (x *release) checkFile() error {
	refusal := fault.New(fault.Refused, "no-handover", "the hand-over file %s cannot be written, so nothing was changed", x.out).
		Do("name a new file with --out, in a folder that you may write")

	data, err := os.ReadFile(x.out)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return refusal
	}
	if err == nil {
		earlier := handover{IsComplete: true}
		if json.Unmarshal(data, &earlier) != nil || earlier.Cluster != x.cluster {
			return fault.New(fault.Refused, "no-handover", "%s exists already, so nothing was changed", x.out).Do("name a new file with --out")
		}
		if earlier.IsComplete {
			return fault.New(fault.Refused, "no-handover", "%s is the finished hand-over of %s", x.out, cli.Short(x.cluster)).
				Do("give it to the new owner; --out writes another, without the bundles and roles")
		}
		x.unfinished = &earlier
	}

	probe, err := os.CreateTemp(filepath.Dir(x.out), ".csm")
	if err != nil {
		return refusal
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}

func (x *release) writeFile(h handover) error {
	data, err := json.MarshalIndent(h, "", "  ")
	if err == nil {
		err = atomicfile.Replace(x.out, append(data, '\n'), 0o600)
	}
	if err != nil {
		return fault.Wrap(err, fault.Refused, "no-handover", "cannot write the hand-over file %s", x.out).Do("name another file with --out")
	}
	return nil
}

func (x *release) beginFile(roles api.HandedOverRoles) (*handover, error) {
	h, err := x.readHandover(roles)
	if err != nil {
		return nil, err
	}
	return &h, x.writeFile(h)
}

func (x *release) readHandover(roles api.HandedOverRoles) (handover, error) {
	h := handover{Cluster: x.cluster, Written: x.Now().UTC(), Reason: x.Reason, Next: nextSteps, Roles: roles, Bundles: []bundleVersion{}}

	others, _, err := cli.Get(x.Session, op.GetClusterExpiries(x.cluster))
	if err != nil {
		return h, err
	}
	h.OtherExpiries = append([]api.ClusterExpiry{}, others.Expiries...)

	cluster, _, err := cli.Get(x.Session, op.GetCluster(x.cluster))
	if err != nil {
		return h, err
	}
	domain, _, err := cli.Get(x.Session, op.As[struct{ Anchors []handoverAnchor }](op.GetTrustDomain(cluster.TrustDomain)))
	if err != nil {
		return h, err
	}
	h.Anchors = domain.Anchors

	bundles, err := x.readBundles()
	if err != nil {
		return h, err
	}
	for _, b := range bundles {
		h.Bundles = append(h.Bundles, x.versionsOf(b)...)
	}
	return h, x.readNodes(&h)
}

// versionsOf returns the versions that stay. A person's temporary bundle has none.
func (x *release) versionsOf(b api.Bundle) (out []bundleVersion) {
	for _, v := range b.Versions {
		if v.State != "active" || b.Application == "" && !x.isOfNode(b) {
			continue
		}

		version := bundleVersion{Bundle: b.Name, Version: v.Number, Owner: b.Owner, Role: v.Role, Identity: v.Identity, NotAfter: v.ExpireTime}
		if _, err := os.Stat(x.fileOf(b.Name)); err == nil && v.Number == b.Version {
			version.File = x.fileOf(b.Name)
		}
		out = append(out, version)
	}
	return out
}

func (x *release) isOfNode(b api.Bundle) bool { return strings.HasPrefix(b.Owner, x.cluster+"/nodes/") }

func isUnaware(n api.Node) bool {
	return n.State != "revoked" && n.Incarnation > 0 && len(n.Instance.KeptFiles) == 0
}

func (x *release) readNodes(h *handover) error {
	nodes, raws, _, err := cli.List(x.Session, op.ListNodes(x.cluster), 0)
	if err != nil {
		return err
	}

	h.Nodes, h.Expiries, h.Files, h.Unaware = []json.RawMessage{}, []storeExpiry{}, []nodeFile{}, []string{}
	for i, n := range nodes {
		h.Nodes = append(h.Nodes, raws[i].(json.RawMessage))
		if isUnaware(n) {
			h.Unaware = append(h.Unaware, n.Name)
		}
		for _, file := range n.Instance.KeptFiles {
			h.Files = append(h.Files, nodeFile{n.Name, file})
		}

		for _, store := range n.Stores {
			if !store.NotAfter.IsZero() && n.State != "revoked" {
				h.Expiries = append(h.Expiries, expiryOf(n, store))
			}
		}
	}
	return nil
}

func expiryOf(n api.Node, s api.Store) storeExpiry {
	e := storeExpiry{NotAfter: s.NotAfter, Node: n.Name, Store: resource.Last(s.Name), State: s.State, Leaf: s.LeafSHA256,
		Keystore: s.KeystorePath, Truststore: s.TruststorePath, Ports: []string{}}
	for _, port := range s.Ports {
		e.Ports = append(e.Ports, port.Kind)
	}
	return e
}

// summary names the first date of each kind, and what the operator must still do.
func (h handover) summary(path string) string {
	lines := []string{fmt.Sprintf("%s is handed over; give %s to its new owner", cli.Short(h.Cluster), path)}
	add := func(format string, args ...any) { lines = append(lines, "  "+fmt.Sprintf(format, args...)) }

	if len(h.Expiries) > 0 {
		first := slices.MinFunc(h.Expiries, func(a, b storeExpiry) int { return a.NotAfter.Compare(b.NotAfter) })
		add("the first certificate of a node expires on %s", day(first.NotAfter))
	}
	if len(h.Bundles) > 0 {
		first := slices.MinFunc(h.Bundles, func(a, b bundleVersion) int { return a.NotAfter.Compare(b.NotAfter) })
		add("the first bundle expires on %s: version %d of %s", day(first.NotAfter), first.Version, resource.Last(first.Bundle))
	}
	for _, v := range h.Bundles {
		if v.File != "" {
			add("deploy %s, which lasts until %s", v.File, day(v.NotAfter))
		}
	}

	if len(h.Roles.Left) > 0 {
		add("as a superuser, drop these roles of CSM: %s", strings.Join(h.Roles.Left, ", "))
	}
	for _, node := range h.Unaware {
		add("the agent of %s has not confirmed the release; repeat this command when it is back, or stop it before you change its files", cli.Short(node))
	}
	return strings.Join(lines, "\n") + "\n"
}

func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }

func sortedNames(m map[string]time.Time) []string { return slices.Sorted(maps.Keys(m)) }
