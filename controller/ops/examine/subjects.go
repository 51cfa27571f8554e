package examine

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/facts"
	"github.com/cassandra-security-manager/csm/controller/inventory/served"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const needsHost = "only an agent on the node sees these"

// subject is one thing that rules test.
type subject struct {
	kind, label string
	// node is nil for the cluster. port is zero unless the subject belongs to one.
	node  *Node
	port  Port
	facts catalog.Facts
	// missing says why a fact is absent, and otherwise is the reason for the facts that it does not list.
	missing   map[string]string
	otherwise string
	// gap marks a stand-in for what was not examined. It has no facts, so it keeps the rules of its kind from being met.
	gap bool
}

// settingFacts names the fact of a node that each setting decides.
var settingFacts = map[string]string{
	"authenticator": "authenticator", "authorizer": "authorizer", "network_authorizer": "network_authorizer",
	auditSetting: "audit_log",

	cql.ServerOptions + "internode_encryption":          "internode_encryption",
	cql.ServerOptions + "optional":                      "internode_optional",
	cql.ServerOptions + "require_client_auth":           "internode_client_auth",
	cql.ServerOptions + "require_endpoint_verification": "endpoint_verification",
	cql.ClientOptions + "enabled":                       "client_encryption",
	cql.ClientOptions + "optional":                      "client_optional",
}

func (c *Cluster) subjects(ctx context.Context, now time.Time) []subject {
	all := []subject{c.ringSubject()}
	addGap := func(label, why string, kinds ...string) {
		for _, kind := range append(kinds, catalog.Endpoint, catalog.Chain, catalog.Certificate) {
			all = append(all, subject{kind: kind, label: label, otherwise: why, gap: true})
		}
	}

	validator, sharing := served.NewValidator(now, certificate.Raw(c.anchors)), c.nodesSharingKeys()
	for _, n := range c.Nodes {
		if len(n.Ports) == 0 {
			addGap(n.Name, strings.Join(n.obstacles, "; "), catalog.Node)
			continue
		}
		if n.whyNoInternode != "" || n.port(probe.CQL).Address == "" {
			addGap("a port of "+n.Name, cmp.Or(n.whyNoInternode, n.whyNoSession))
		}

		s := n.subject(now)
		if sharing[n] {
			s.facts["key_shared"] = true
		}
		all = append(all, s)
		for _, p := range n.Ports {
			all = append(all, c.portSubjects(ctx, validator, n, p, now)...)
		}
	}

	for _, name := range c.Skipped {
		addGap(name, "--no-peers leaves it out", catalog.Node)
	}
	if c.datacenters == nil {
		addGap("further nodes", "no node listed the cluster's members", catalog.Node)
	}
	return all
}

func (c *Cluster) ringSubject() subject {
	s := subject{kind: catalog.Ring, label: cmp.Or(c.Name, "the cluster"), facts: catalog.Facts{},
		otherwise: cmp.Or(c.whyNoRoles, c.reached()[0].whyNoSession)}
	if s.otherwise == needsLogin {
		s.missing = map[string]string{"default_password": "--try-default-password makes one login attempt"}
	}

	if c.Roles != nil {
		facts.AddRoles(s.facts, *c.Roles)
	}
	if c.DefaultLogin != nil {
		s.facts["default_password"] = *c.DefaultLogin
	}
	return s
}

// subject describes the node as its agent would. Of a setting and a handshake that disagree, the worse one counts.
func (n *Node) subject(now time.Time) subject {
	s := subject{kind: catalog.Node, label: n.Name, node: n, facts: catalog.Facts{}, otherwise: needsHost,
		missing: map[string]string{"jmx_protected": n.whyNoJMX, "login_required": n.whyNoSession, "major_version": n.whyNoSession}}

	for setting, fact := range settingFacts {
		switch value := n.Settings[setting]; value {
		case "":
			s.missing[fact] = cmp.Or(n.whyNoSession, n.whyNoSettings)
		case "true", "false", "optional":
			s.facts[fact] = value == "true"
		default:
			s.facts[fact] = value
		}
	}
	if n.before(4) { // 4.0 added both
		s.facts["audit_log"], s.facts["network_authorizer"] = false, cql.DefaultClasses["network_authorizer"]
	}
	if n.isAnonymous() && n.Settings == nil { // Cassandra does not start with an authorizer and no authenticator
		s.facts["authorizer"] = cql.DefaultClasses["authorizer"]
	}

	if n.logsNothing {
		s.facts["audit_log"] = false
	}

	known := safety.Facts(s.facts)
	if n.tlsOnlyPort != 0 {
		known.Note("client_optional", true)
	}
	if class := n.Settings["authenticator"]; class != "" {
		known.Note("login_required", class != cql.DefaultClasses["authenticator"])
	}

	o := &agentv1.Observation{AnonymousSession: n.Anonymous}
	for _, p := range n.Ports {
		o.Ports = append(o.Ports, &agentv1.ObservedPort{Address: p.Address, Result: probe.Pack(p.Result)})
	}
	instance := &agentv1.InstanceFacts{CassandraVersion: n.Version, Jmx: n.jmx, Observation: o}
	report := readiness.Judge([]readiness.Node{{Name: n.Name, Instance: instance}}, now).Nodes[0]
	report.Unseen = append(report.Unseen, readiness.Unseen{What: "certificates", Why: needsHost})
	for fact, value := range facts.OfNode(instance, &report, now) {
		known.Note(fact, value)
	}

	n.letsAnyoneIn = known.LetsAnyoneIn()
	return s
}

func (n *Node) isAnonymous() bool { return n.Anonymous != nil && *n.Anonymous }

// portSubjects returns a port, its chain and its certificates.
func (c *Cluster) portSubjects(ctx context.Context, v *served.Validator, n *Node, p Port, now time.Time) []subject {
	if p.Service == probe.JMX && p.Encryption == probe.Plaintext {
		return nil // the port may be local, or only a registry for sessions with TLS; node-jmx-protected decides
	}

	s := subject{kind: catalog.Endpoint, label: p.target.String(), node: n, port: p, facts: facts.OfEndpoint(p.Address, p.Result),
		otherwise: cmp.Or(p.Problem, "the port did not show that")}
	all := []subject{s}
	if len(p.Chain) == 0 {
		return all
	}

	result := v.Validate(ctx, p.target.Host, p.Chains())
	s.kind, s.facts = catalog.Chain, facts.OfChain(p.target.Host, &result)
	s.missing = map[string]string{"name_problems": "the certificate lacks the address; give each host by the name that clients use",
		"trust_problems": "add the CA of each port to --ca-file", "revocation_checked": "examine fetches no revocation lists"}
	// A private CA is no fault. The CAs that a user gives are those of clients, and the other ports may have their own.
	if len(result.Untrusted) > 0 && (len(c.anchors) == 0 || p.Service != probe.CQL) {
		delete(s.facts, "trust_problems")
	}
	if n.isForwarded() {
		delete(s.facts, "name_problems")
		s.missing["name_problems"] = "behind a port forward, the name that clients use is not known"
	}
	all = append(all, s)

	for _, leaf := range p.leaves {
		s.kind, s.facts = catalog.Certificate, catalog.Facts{"in_use": true, "served": true, "ca": false, "managed": false, "revoked": false}
		facts.AddCertificate(s.facts, leaf, now)
		all = append(all, s)
	}
	return all
}

// nodesSharingKeys returns the nodes that serve a key which another node serves too.
func (c *Cluster) nodesSharingKeys() map[*Node]bool {
	holders, sharing := map[string]*Node{}, map[*Node]bool{}
	for _, n := range c.Nodes {
		for _, p := range n.Ports {
			for _, leaf := range p.leaves {
				key := string(leaf.RawSubjectPublicKeyInfo)
				if other := holders[key]; other != nil && other != n {
					sharing[n], sharing[other] = true, true
				}
				holders[key] = n
			}
		}
	}
	return sharing
}
