package renewalsim

import (
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// faults plants each kind of fault. None is repaired.
var faults = map[string]func(*node){
	"agent-dies":      func(n *node) { n.stop() },
	"agent-held":      func(n *node) { n.Agent.Agent.Hold = "maintenance"; n.report() },
	"agent-observes":  func(n *node) { n.Agent.Agent.Mode = agentv1.Mode_MODE_OBSERVE; n.report() },
	"agent-suspended": func(n *node) { n.s.must(n.s.Fleet.Suspend(n.s.Context(), n.Node, "suspicious", "test")) },
	"freeze":          func(n *node) { n.freezeNode(time.Time{}) },
	"long-freeze":     func(n *node) { n.freezeNode(n.due.Add(5 * day)) },
	"policy":          func(n *node) { n.refuse("true") },
	"policy-by-date": func(n *node) {
		n.refuse(fmt.Sprintf("now > timestamp(%q)", n.due.Add(-time.Hour).UTC().Format(time.RFC3339)))
	},
	"ca-expires": func(*node) {}, // join gave it a CA that expires before the second renewal
	"issuer-retired": func(n *node) {
		n.s.must(n.s.authorities.SetState(n.s.Context(), n.issuer, authority.Retired, "test", "retired by mistake"))
	},
	"store-blocked":  func(n *node) { n.breakStore("store-unwritable", true) },
	"disk-full":      func(n *node) { n.breakStore("store-disk-full", false) },
	"installs-fail":  func(n *node) { n.broken = true; n.rollBack(); n.rollBack() },
	"sudden-crash":   func(n *node) { n.stop() },
	"sudden-failure": func(n *node) { n.broken = true },
}

// Sudden reports whether a kind of fault leaves no trace before the renewal, so that no forecast can name it.
func Sudden(fault string) bool { return strings.HasPrefix(fault, "sudden-") }

// node is a simulated agent.
type node struct {
	*resttest.Agent
	s                 *simulation
	authority, issuer string
	due, notAfter     time.Time
	// outages counts the reasons why the agent is stopped. While broken, every install is rolled back.
	outages int
	broken  bool
	stream  string
}

func (s *simulation) join(ring, fault string) *node {
	ctx := s.Context()
	n := &node{s: s, authority: resource.Authority("default", "internal")}
	if fault == "ca-expires" || fault == "issuer-retired" {
		options := authority.CreateOptions{Actor: "test"}
		if fault == "ca-expires" {
			options.Validity = 88 * day
		}
		a, err := s.authorities.CreateRoot(ctx, "default", ring, options)
		s.must(err)
		i, err := s.authorities.CreateIssuer(ctx, a.Name, "eu", "test")
		s.must(err)
		n.authority, n.issuer = a.Name, i.Name
	}
	c, err := s.Fleet.CreateCluster(ctx, fleet.ClusterSpec{Name: resource.Cluster("default", ring), Authority: n.authority}, "test")
	s.must(err)
	n.Agent = s.Join(c.Name, ring)
	n.connect()
	issued, err := n.install(agentv1.MoveKind_MOVE_KIND_FIRST, false)
	s.must(err)
	n.due, n.notAfter = issued.RenewAt, issued.NotAfter
	return n
}

func (n *node) connect() {
	r, err := fleet.Report{UID: n.UID, Incarnation: n.Incarnation, Agent: n.Agent.Agent, Instance: n.Instance,
		Stores: []*agentv1.StoreFacts{n.Store}}.Encode()
	n.s.must(err)
	n.stream = rand.Text()
	_ = n.s.Fleet.Connected(n.s.Context(), r, "csm1", n.stream) // a suspended agent is refused, and stays away
}

func (n *node) stop() {
	if n.outages++; n.outages == 1 {
		n.s.must(n.s.Fleet.Disconnected(n.s.Context(), n.UID, n.Incarnation, n.stream))
	}
}

func (n *node) start() {
	n.outages--
	n.report()
}

// report sends the facts on a new stream, unless the agent is stopped.
func (n *node) report() {
	if n.outages == 0 {
		n.connect()
	}
}

func (n *node) freeze(until time.Time) {
	n.s.must(n.s.Fleet.Freeze(n.s.Context(), resource.Parent(n.Node), "release", until, "test"))
}

func (n *node) freezeNode(until time.Time) {
	n.s.must(n.s.Fleet.Freeze(n.s.Context(), n.Node, "incident", until, "test"))
}

func (n *node) refuse(condition string) {
	s := n.s
	s.refused = append(s.refused, fmt.Sprintf("node.name == %q && %s", resource.Last(n.Node), condition))
	text := fmt.Sprintf("rules:\n  - name: planted\n    message: refused\n    deny: '%s'\n", strings.Join(s.refused, " || "))
	var err error
	s.version, err = s.Issue.SetRules(s.Context(), issuance.Draft{Tenant: "default", Kind: rules.Policies, Name: "planted",
		Text: text, After: s.version, Force: true, Actor: "test"})
	s.must(err)
}

func (n *node) breakStore(code string, blocks bool) {
	n.broken = true
	n.Instance.Findings = []*agentv1.Finding{{Code: code, Severity: "error", Store: "node", Blocks: blocks, Message: code}}
	n.report()
}

// rollBack fails one install, unless the agent is stopped or a gate refuses it.
func (n *node) rollBack() {
	if n.outages == 0 {
		_, _ = n.install(agentv1.MoveKind_MOVE_KIND_RENEW, true)
	}
}

// renew reports whether the node got a certificate that is valid for longer.
func (n *node) renew() bool {
	if n.outages > 0 {
		return false
	}
	issued, err := n.install(agentv1.MoveKind_MOVE_KIND_RENEW, n.broken)
	return err == nil && !n.broken && issued.NotAfter.After(n.notAfter)
}

// install claims, requests and reports a certificate. The error is the controller's refusal.
func (n *node) install(kind agentv1.MoveKind, rollBack bool) (*issuance.Issued, error) {
	s, ctx := n.s, n.s.Context()
	view, err := s.Fleet.GetNode(ctx, n.Node)
	s.must(err)
	claim, _, err := s.Fleet.Claim(ctx, n.UID, &agentv1.ClaimMoveRequest{Node: n.Node, Incarnation: n.Incarnation, Store: "node",
		Generation: view.Stores[0].Generation, Kind: kind, RequestId: rand.Text(),
		KeystoreSha256: n.Store.KeystoreSha256, TruststoreSha256: n.Store.TruststoreSha256})
	if err != nil {
		return nil, err
	}
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	s.must(err)
	names, err := view.Names.Certificate()
	s.must(err)
	csr, err := certificate.NewRequest(key, names)
	s.must(err)
	issued, err := s.Issue.Issue(ctx, issuance.Request{RequestID: rand.Text(), Actor: "agent", Tenant: "default", Authority: n.authority,
		Template: fleet.TemplateNode, CSR: csr, Names: names, Node: n.Node, Incarnation: n.Incarnation, Store: "node", Claim: claim})
	report := &agentv1.ReportMoveRequest{Claim: claim, Store: n.Store}
	switch {
	case err != nil:
		report.Outcome, report.Detail = agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, "no certificate"
	case rollBack:
		report.Outcome, report.Detail = agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK, "the reload failed"
	default:
		leaf := certificate.Fingerprint(issued.Leaf())
		n.Store.LeafSha256, n.Store.KeystoreSha256, n.Store.TruststoreSha256 = leaf[:], leaf[:], leaf[:]
		n.Store.State, n.Store.NotAfter = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN, timestamppb.New(issued.NotAfter)
		report.Outcome = agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN
	}
	report.AfterSha256 = n.Store.LeafSha256
	s.must(s.Fleet.Complete(ctx, n.UID, n.Incarnation, report))
	return issued, err
}
