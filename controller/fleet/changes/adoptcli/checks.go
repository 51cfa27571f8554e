package adoptcli

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// restartFinding blocks the take-over but not the step before it: the restart must load the truststore with both CAs.
const restartFinding = "jmx-restart-needed"

// riskFindings are the warnings that adoption itself makes true. The others stay in `csm cluster readiness`.
var riskFindings = []string{"names-not-keepable", "rsa-only-suites", "store-read-at-start", "jmx-node-keystore",
	"jmx-node-truststore", restartFinding}

// unprovableFindings are no blockers for a running cluster. But an agent changes no store that has one.
var unprovableFindings = []string{"own-ca-untrusted", "wrong-usage"}

// missingFacts lists what agents report within seconds of their start. A plan without it would be incomplete.
func missingFacts(r ring) (out []reason) {
	for _, n := range r.Nodes {
		if n.State == "active" && !n.Agent.Connected && n.Agent.Pushed {
			out = append(out, reason{"agent-away", resource.Last(n.Name), "its agent runs only during a push",
				"keep the agents running: `csm node push run -c " + cli.Short(r.Cluster.Name) + " --stay 2h`"})
		} else if n.State == "active" && !n.Agent.Connected {
			out = append(out, reason{"agent-away", resource.Last(n.Name), "its agent is not connected",
				"on the node: `csm-agent join --start`; `csm-agent status` shows why an agent cannot connect"})
		}
	}
	// An empty inventory looks like a missing one, so only a ring with certificates to take over waits for it.
	noInventory := func(u api.Unseen) bool { return u.What == "certificates" }
	for _, n := range r.Report.Nodes {
		if len(out) == 0 && r.takeover() && slices.ContainsFunc(n.Unseen, noInventory) && !anyAbsent(r) {
			out = append(out, reason{"no-inventory", resource.Last(n.Node), "its agent has not reported its certificates",
				"see the agent's log"})
		}
	}
	if len(out) > 0 || !r.takeover() || !slices.ContainsFunc(r.Nodes, func(n api.Node) bool { return n.Instance.Running }) {
		return out
	}
	for _, x := range planReasons(r.Plan.Holds, r.Plan.Blockers) {
		if x.Code == "ring-known" && !slices.Contains(out, x) {
			out = append(out, x)
		}
	}
	return out
}

func anyAbsent(r ring) bool {
	return slices.ContainsFunc(r.Nodes, func(n api.Node) bool { return hasStore(n, isAbsent) })
}

// blockers lists what an operator must correct before adopt changes anything.
func blockers(r ring) []reason {
	id := cli.Short(r.Cluster.Name)
	switch {
	case r.Cluster.State == "released":
		return []reason{{Code: "released", Message: "the cluster was released", Remedy: "create a cluster with another name"}}
	case len(r.Nodes) == 0:
		return []reason{{Code: "no-nodes", Message: "the cluster has no nodes",
			Remedy: "for each node: `csm cluster join-command " + id + "/NODE --ip ADDRESS`"}}
	}
	out := findings(r, func(f api.Concern) bool {
		if r.takeover() && slices.Contains(unprovableFindings, f.Code) {
			return true
		}
		return f.Severity == string(readiness.Blocker) && f.Code != "not-joined" && !endsDuringAdoption(f.Code)
	})
	for _, n := range r.Nodes {
		if x := nodeBlocker(r, n); x.Code != "" {
			x.Node = resource.Last(n.Name)
			out = append(out, x)
		}
	}
	if len(out) == 0 && r.takeover() {
		out = takeoverBlockers(r)
	} else if len(out) == 0 {
		out = withCode(planReasons(r.Plan.Blockers), cqlStoreShared)
	}
	if len(out) == 0 {
		return missingFacts(r)
	}
	return out
}

func endsDuringAdoption(code string) bool {
	return code == restartFinding || slices.Contains(nameFindings, code)
}

func nodeBlocker(r ring, n api.Node) reason {
	switch {
	case n.State == "pending":
		return reason{Code: "not-joined", Message: "no agent has joined",
			Remedy: "run its join command on the node; `csm cluster join-command " + cli.Short(n.Name) + "` prints a new one"}
	case !n.Agent.Connected:
		return reason{} // its facts may be old; missingFacts reports it
	case len(n.Stores) == 0 && r.takeover():
		return plaintextBlocker(r, n)
	case len(n.Stores) == 0 && n.Instance.Running:
		return reason{Code: "no-tls", Message: "Cassandra runs in plaintext",
			Remedy: "run `csm cluster secure " + cli.Short(r.Cluster.Name) + "`; or, for mutual TLS alone, " +
				"`csm migration plan -c " + cli.Short(r.Cluster.Name) + "`"}
	case len(n.Stores) == 0:
		return reason{Code: "no-tls", Message: "its cassandra.yaml names no keystore in use, and adopt does not edit that file",
			Remedy: "start Cassandra and run `csm cluster secure " + cli.Short(r.Cluster.Name) + "`; " +
				"or turn on TLS as docs/reference/configuration.md shows, and run this command again"}
	case r.takeover() && hasStore(n, isAbsent):
		return reason{Code: "mixed-stores", Message: "it has no stores, so it would not trust the CA that the other nodes use",
			Remedy: "give it stores like those of its peers, or remove it (`csm node remove`) and add it after the adoption"}
	case r.takeover() && !n.Instance.Running:
		return reason{Code: "not-running", Message: "Cassandra is not running, so no change of its stores can be proved",
			Remedy: "start Cassandra"}
	}
	return reason{}
}

// plaintextBlocker says why a take-over cannot pass over a node without TLS. Securing gives that node its stores afterwards.
func plaintextBlocker(r ring, n api.Node) reason {
	isPassedOver := func(m api.PlanMember) bool { return m.Node == n.Name && m.InternodeProof == "plaintext" }
	switch {
	case !n.Instance.Running:
		return reason{Code: "not-running", Message: "Cassandra is not running", Remedy: "start Cassandra"}
	case len(missingFacts(r)) > 0, slices.ContainsFunc(r.Plan.Members, isPassedOver):
		return reason{}
	}
	return reason{Code: "no-tls", Message: "it has no stores, but its agent does not report that TLS is off on both ports",
		Remedy: "check its cassandra.yaml with `csm-agent inspect` on the node"}
}

func takeoverBlockers(r ring) (out []reason) {
	for _, m := range r.Plan.Members {
		switch {
		case m.Node == "":
			out = append(out, reason{"enrolled", m.Name, "this member of the ring has no agent",
				"`csm cluster join-command " + cli.Short(r.Cluster.Name) + "/NODE --ip ADDRESS`"})
		case !m.Up:
			out = append(out, reason{"up", m.Name, "the ring reports it as down", "start it, or remove it from the ring"})
		}
	}
	for _, x := range planReasons(r.Plan.Blockers) {
		// missingFacts reports ring-known.
		if x.Code != "ring-known" && !endsDuringAdoption(x.Code) {
			out = append(out, x)
		}
	}
	return out
}

// withoutClientAuth lists the nodes with another CA's certificate whose internode port asks for no certificate.
func withoutClientAuth(r ring) (names []string) {
	for _, n := range r.Nodes {
		if n.Instance.InternodeTLS == "one-way" && hasStore(n, isForeign) {
			names = append(names, resource.Last(n.Name))
		}
	}
	return names
}

// findings returns the chosen readiness findings.
func findings(r ring, choose func(api.Concern) bool) (out []reason) {
	for _, n := range r.Report.Nodes {
		for _, f := range n.Findings {
			x := reason{f.Code, resource.Last(n.Node), f.Message, f.Remedy}
			if choose(f) && !slices.Contains(out, x) {
				out = append(out, x)
			}
		}
	}
	return out
}

// risks lists what the operator should weigh before confirming.
func risks(r ring) []reason {
	out := findings(r, func(f api.Concern) bool { return slices.Contains(riskFindings, f.Code) })
	out = append(out, closedPaths(r)...)
	if len(r.Plan.Members) > 1 {
		for _, name := range withoutClientAuth(r) {
			out = append(out, reason{"trust-by-reload", name,
				"the internode port asks for no certificate, so CSM verifies the truststore and its reload, but no handshake proves them",
				"if the take-over halts, correct the cause or roll back at once; for a full proof, set require_client_auth: true first"})
		}
	}
	for _, n := range r.Nodes {
		if n.Instance.Running && hasStore(n, isAbsent) {
			out = append(out, reason{"running-without-stores", resource.Last(n.Name),
				"Cassandra runs although its stores do not exist; if it started without TLS, the install is rolled back",
				"stop Cassandra, and start it when this command tells you to"})
		}
	}
	return out
}

// closedPaths takes the closed internode paths from the rotation's plan, which limits their number.
func closedPaths(r ring) (out []reason) {
	for _, x := range r.Plan.Risks {
		if x.Code != "peer-unreachable" {
			continue
		}

		if len(x.Nodes) == 0 {
			out = append(out, reason{x.Code, "", x.Message, x.Remedy})
		}
		for _, node := range x.Nodes {
			out = append(out, reason{x.Code, resource.Last(node), x.Message, x.Remedy})
		}
	}
	return out
}
