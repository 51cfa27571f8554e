// Package readiness assesses whether CSM can manage a ring. It reports expiry dates, shared keys, missing names,
// untrusted certificates, and stores that a rename cannot replace. It is pure: facts and certificates go in, and
// findings come out. `csm cluster readiness` and `csm-agent inspect` both use it.
//
// It never guesses. Anything that was not or could not be checked is listed as unseen, with the reason, and does not
// affect the result.
package readiness

import (
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"slices"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Severity is the severity of a finding.
type Severity string

// The severities, most severe first.
const (
	// Blocker: CSM cannot manage the node as it is, or the next restart, reload or reconnect breaks it.
	Blocker Severity = "blocker"
	// Error: a security hole today.
	Error Severity = "error"
	// Warning: will cause a security hole or an outage, or makes one more likely.
	Warning Severity = "warning"
	// Info: worth knowing.
	Info Severity = "info"
)

var rank = map[Severity]int{Blocker: 0, Error: 1, Warning: 2, Info: 3}

// Soon is the remaining lifetime below which a certificate is an error: the repair floor, 21 days.
const Soon = 21 * 24 * time.Hour

// Parsed is a parsed certificate, shared by all the places where it was found.
type Parsed struct {
	SHA256, SPKI [sha256.Size]byte
	X            *x509.Certificate
}

// Parse reads DER.
func Parse(der []byte) (*Parsed, error) {
	c, err := certificate.Parse(der)
	if err != nil {
		return nil, err
	}
	return &Parsed{SHA256: sha256.Sum256(der), SPKI: sha256.Sum256(c.RawSubjectPublicKeyInfo), X: c}, nil
}

// Found is a certificate in a file or store of a node.
type Found struct {
	*Parsed
	Path, Entry   string
	HasPrivateKey bool
	Mode          uint32
}

// Node is everything known of one node.
type Node struct {
	Name string
	// State and StateReason describe the agent's identity, as the controllers record it. They are empty in a node's
	// local report.
	State, StateReason string
	Connected          bool
	// Since is when it connected or was last seen.
	Since time.Time
	// Scanned says that the agent has sent an inventory.
	Scanned  bool
	Agent    *agentv1.AgentFacts
	Instance *agentv1.InstanceFacts
	Stores   []*agentv1.StoreFacts
	Found    []Found
	// File holds the settings in cassandra.yaml, for a report that has no observation of the running node.
	File *agentv1.SecuritySettings
	// Names are those that the node's next certificate carries; nil where they are not known.
	Names *HostNames
	// AllowedKeys are the kinds of key that its template allows; empty allows all.
	AllowedKeys []algorithm.Key
}

// Concern is one finding, with its evidence and remedy.
type Concern struct {
	Severity Severity `json:"severity" enum:"blocker,error,warning,info"`
	Code     string   `json:"code" doc:"stable word"`
	Store    string   `json:"store,omitempty" doc:"store it concerns; empty: the whole node"`
	Message  string   `json:"message"`
	Evidence string   `json:"evidence,omitempty" doc:"what shows it"`
	Remedy   string   `json:"remedy,omitempty"`
}

// Expiry is the expiry date of one certificate that Cassandra uses.
type Expiry struct {
	Store    string    `json:"store"`
	Kind     string    `json:"kind" enum:"leaf,issuer,anchor"`
	Subject  string    `json:"subject"`
	SHA256   string    `json:"sha256"`
	NotAfter time.Time `json:"notAfter"`
	Path     string    `json:"path"`
}

// Unseen is something that was not or could not be checked.
type Unseen struct {
	What   string `json:"what"`
	Why    string `json:"why"`
	Remedy string `json:"remedy,omitempty"`
}

// NodeReport is the readiness of one node.
type NodeReport struct {
	Node      string    `json:"node"`
	Ready     bool      `json:"ready" doc:"no blocker"`
	Mode      string    `json:"mode,omitempty"`
	Version   string    `json:"version,omitempty" doc:"of Cassandra"`
	HotReload string    `json:"hotReload" enum:"yes,limited,no,unknown"`
	Findings  []Concern `json:"findings"`
	Expires   []Expiry  `json:"expires,omitempty" doc:"the nearest first"`
	Unseen    []Unseen  `json:"unseen,omitempty"`
	// MissingNames is nil when nothing is missing.
	MissingNames *HostNames `json:"missingNames,omitempty" doc:"names that the node has or needs today and that its next certificate would lack"`
}

// Report is the readiness of a cluster.
type Report struct {
	Time     time.Time    `json:"time"`
	Total    int          `json:"total" doc:"nodes"`
	Ready    int          `json:"ready" doc:"nodes without a blocker"`
	Blockers int          `json:"blockers"`
	Errors   int          `json:"errors"`
	Warnings int          `json:"warnings"`
	First    time.Time    `json:"firstExpiry,omitzero" doc:"when the first leaf in use expires"`
	Nodes    []NodeReport `json:"nodes"`
}

// Judge reports on the nodes of one cluster, in the order given. Shared keys and trust are checked across these nodes.
func Judge(nodes []Node, now time.Time) Report {
	r := newRing(nodes)
	out := Report{Time: now, Total: len(nodes), Nodes: make([]NodeReport, 0, len(nodes))}
	for i := range nodes {
		j := &judge{node: &nodes[i], ring: r, now: now,
			report: NodeReport{Node: nodes[i].Name, HotReload: "unknown", Findings: []Concern{}}}
		for _, c := range j.checks() {
			c(j)
		}
		out.take(j.finish())
	}
	return out
}

func (r *Report) take(n NodeReport) {
	for _, f := range n.Findings {
		switch f.Severity {
		case Blocker:
			r.Blockers++
		case Error:
			r.Errors++
		case Warning:
			r.Warnings++
		}
	}
	if n.Ready {
		r.Ready++
	}
	for _, e := range n.Expires {
		if e.Kind == "leaf" && (r.First.IsZero() || e.NotAfter.Before(r.First)) {
			r.First = e.NotAfter
		}
	}
	r.Nodes = append(r.Nodes, n)
}

// judge holds the state for assessing one node.
type judge struct {
	node   *Node
	ring   *ring
	now    time.Time
	report NodeReport
}

// check examines one aspect of a node.
type check func(*judge)

// checks lists all checks. Findings of equal severity are reported in this order.
var checks = []check{(*judge).membership, (*judge).configuration, (*judge).version, (*judge).jmx, (*judge).clients, (*judge).stores,
	(*judge).running, (*judge).logins, (*judge).nextNames, (*judge).nextKey, (*judge).otherFiles}

func (j *judge) add(f Concern) { j.report.Findings = append(j.report.Findings, f) }

func (j *judge) unseen(what, why, remedy string) {
	j.report.Unseen = append(j.report.Unseen, Unseen{what, why, remedy})
}

func (j *judge) finish() NodeReport {
	slices.SortStableFunc(j.report.Findings, func(a, b Concern) int { return rank[a.Severity] - rank[b.Severity] })
	slices.SortStableFunc(j.report.Expires, func(a, b Expiry) int { return cmp.Compare(a.NotAfter.Unix(), b.NotAfter.Unix()) })
	j.report.Ready = len(j.report.Findings) == 0 || j.report.Findings[0].Severity != Blocker
	return j.report
}
