package rotation

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/wording"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// This file words the gates' own sentences for readers.

const startPeers = "start Cassandra and its agent on the nodes where `csm node list` shows them missing"

// worded returns the gates' reasons as readers see them.
func (v View) worded(cluster string, reasons []Reason) []Reason {
	members := make(map[string]Member, len(v.Members))
	for _, m := range v.Members {
		members[m.Name] = m
	}

	out := slices.Clone(reasons)
	for i := range out {
		r := &out[i]
		switch r.Code {
		case "canary", "seen", "clients", "bundles", "bundle-trust":
			v.wordClient(r)
		case "one-at-a-time":
			r.Remedy = "wait until it ends, or roll it back: `csm rotation rollback --reason ...`. " +
				"`csm rotation explain` shows how to end its waits"
		case "released":
			r.Shown.Code = wording.Released
		case "nothing-to-do":
			r.Shown.Code = wording.NothingToRotate
			r.Remedy = "first create the authority to move to: `csm ca create NEW --region REGION`"
		case "ring-known":
			if len(v.Doubts) > 0 || r.Shown.Code != wording.AsStored {
				r.Remedy = startPeers + "; remove a member that is lost with `nodetool removenode`"
			}
		case "signer":
			r.Remedy = "if the CA only lacks an issuer, run `csm ca create-issuer NAME --region REGION`; otherwise use another CA"
		case "paused":
			r.Remedy = "`csm rotation resume --reason ...`"
		case "by-hand":
			r.Shown.Code, r.Remedy = wording.AwaitsRetire, "`csm rotation retire --dry-run`"
		default:
			if m, found := members[r.Node]; found {
				m.word(r, v)
			}
		}
	}
	v.addWaysOn(out, members)
	showLinkObstaclesFirst(out)
	return rollout.Worded(cluster, out)
}

// showLinkObstaclesFirst puts the members that need an operator before those that only wait for their turn.
func showLinkObstaclesFirst(reasons []Reason) {
	next := slices.IndexFunc(reasons, func(r Reason) bool { return r.Code == "links" })
	for i, r := range reasons {
		if r.Code == "links" && r.Obstacle != "" {
			reasons[next], reasons[i] = r, reasons[next]
			next++
		}
	}
}

func (m Member) word(r *Reason, v View) {
	switch r.Code {
	case "enrolled":
		r.Shown.Code = wording.AgentPassive
		switch {
		case m.Node == "":
			r.Shown.Code = wording.NoAgent
		case m.isRevoked:
			r.Shown.Code, r.Message = wording.AsStored, "is still up in the ring, and has no agent that could install the new CA"
			r.Remedy = "if the host is yours, run `csm node rejoin " + resource.Short(m.Node) + "`, or stop its Cassandra. " +
				"To cut it off now, which costs the ring that replica: `csm rotation set-aside " + m.Name + " --reason ...`"
		default:
			r.Remedy = m.seeWhy()
		}
	case "up":
		r.Shown.Code = wording.Down
		r.Remedy = "if it is stopped, start it, or continue without it: `csm rotation set-aside " + m.Name + " --reason ...`"
		if m.State == "unknown" {
			r.Shown.Code = wording.NotSeenUp
		}
		if m.State == "unknown" && m.Liveness == nodehealth.Running {
			r.Shown.Code, r.Remedy = wording.RunsUnconfirmed, startPeers
		}
	case "settled":
		if m.State == "unknown" {
			r.Shown.Code, r.Remedy = wording.RingStateUnknown, startPeers
		}
	case "started":
		r.Shown.Code = wording.NeverStarted
	case "kept":
		r.Except = keepLeafException(m)
		r.Remedy = "finish the take-over, or let the node keep CSM's certificate: add --except " + r.Except +
			" to the rollback, or to resume if the rollback has begun"
	case "trusted-before":
		r.Remedy = m.seeWhy()
		if r.Shown.Code == wording.LacksPreviousCA {
			r.Remedy = "add that CA to its truststore, remove the node from the ring, or finish the take-over"
		}
	case "links":
		m.wordLinks(r, v)
	case "installed", "still", "trust-proved", "leaf-proved", "leaf-back":
		r.Shown.Code = wording.NoStores
		if i := slices.IndexFunc(m.Stores, func(s Store) bool { return s.Name == r.Shown.Store }); i >= 0 {
			r.Shown.Code, r.Shown.Port = m.Stores[i].explain(r.Code)
		}
		if m.Node != "" {
			r.Remedy = m.seeWhy()
		}
	}
}

// The obstacles of the gate links.
const (
	linksFailed    = "links-not-closed"
	linksByRestart = "links-need-restart"
	linksAgentAway = "links-agent-away"
)

func (m Member) wordLinks(r *Reason, v View) {
	r.Shown = wording.Message{Code: wording.OldLinks, Count: m.OldLinks, Detail: m.Links}
	if m.OldLinks <= 0 {
		r.Shown.Code = wording.LinksUnknown
	} else if v.Phase == phases.Reissued && m.closing.followsOrders && !v.ByRestart && !m.closing.isUncuttable {
		r.Shown.Code = wording.NotRedialled
	}

	switch {
	case m.OldLinks < 0:
		r.Except = exceptLinks
		r.Remedy = "restart Cassandra there, or skip this check: `" + waiveCommand(v.Phase, exceptLinks) + "`"
	case m.Cycling && m.Liveness == nodehealth.Unreachable:
		r.Obstacle, r.Shown.Detail = linksAgentAway, "its agent is not connected"
		r.Remedy = "start its agent, because the other nodes wait for it. If the host is lost, set it aside"
	case !m.Up:
		r.Remedy = "start Cassandra there, or set the node aside"
	case v.ByRestart:
		r.Obstacle, r.Remedy = linksByRestart, "you chose a rolling restart: in phase reissued, restart Cassandra on one node at a time"
	case m.closing.isUncuttable:
		r.Obstacle, r.Remedy = linksByRestart, "restart Cassandra there, or delete its pod; one node at a time"
	case m.closing.hasFailed:
		r.Obstacle, r.Remedy = linksFailed, "correct the cause and run `csm rotation resume --reason ...`, or restart Cassandra there"
	case m.Links != "" && !m.Cycling:
		r.Obstacle = linksFailed
		r.Remedy = "correct the cause and run `csm node cycle-links " + m.Name + "`, or restart Cassandra there"
	default:
		r.Remedy = "wait: the nodes take turns"
	}
}

func (m Member) seeWhy() string { return "see `csm why " + resource.Short(m.Node) + "`" }

// explain says why the store closes a gate.
func (s Store) explain(gate string) (code wording.Code, port string) {
	switch {
	case gate == "installed":
		return wording.StoreBehind, ""
	case gate == "still":
		return wording.StoreChanging, ""
	case gate == "trust-proved":
		return s.explainTrust()
	case s.Leaf == phases.Unknown:
		return wording.LeafUnverified, ""
	case gate == "leaf-back":
		return wording.LeafNotRestored, ""
	}
	return wording.LeafNotNew, ""
}

func (s Store) explainTrust() (code wording.Code, port string) {
	switch i := slices.IndexFunc(s.Ports, func(p Port) bool { return !p.Trusts && p.Exempt == "" }); {
	case s.Lacks || i < 0:
		return wording.LacksNewCA, ""
	case s.Ports[i].Marker || s.Ports[i].ByReload:
		return wording.ReloadUnverified, s.Ports[i].Name
	default:
		return wording.TrustUnverified, s.Ports[i].Name
	}
}

func (v View) wordClient(r *Reason) {
	if r.Except = cmp.Or(r.Except, r.Node); r.Except == "" {
		r.Shown.Code = wording.NoCanary
		return
	}

	waive := "`" + waiveCommand(v.Phase, r.Except) + "`"
	switch {
	case r.Except == exceptUnseen:
		r.Remedy = strings.Replace(unknownClientsRemedy, "{}", waive, 1)
	case r.Code == "canary" || r.Code == "seen":
		r.Remedy = "make the client reconnect, or accept that it may lose access: " + waive
	case r.Code == "clients":
		r.Remedy = "give it a certificate of the CA that stays, or accept that it loses access: " + waive
	}
}

// unknownClientsRemedy has {} in place of the command.
const unknownClientsRemedy = "let the agents list clients (`cql` in agent.yaml). Or make sure that every application trusts the new CA, " +
	"and give up this check for all of them: {}"

// waiveCommand returns the command that stops the wait for a client.
func waiveCommand(phase phases.Phase, client string) string {
	if phase == phases.Reissued {
		return "csm rotation retire --except " + client + " --reason ..."
	}
	return resumeCommand(client)
}

func resumeCommand(exception string) string {
	return "csm rotation resume --except " + exception + " --reason ..."
}

// whyUnknown explains a node's incomplete list of clients.
func whyUnknown(l ring.Look) wording.Message {
	if l.Time.IsZero() {
		return wording.Message{Code: wording.ClientsUnknown, Detail: "no report has arrived yet"}
	}
	if l.Unseen == "" && !l.Truncated {
		return wording.Message{Code: wording.ConnectTimesUnknown, Detail: l.FreshUnseen}
	}
	return wording.Message{Code: wording.ClientsUnknown, Detail: cmp.Or(l.Unseen, "there are more than an agent can report")}
}

func (c Client) describe() string { return c.shown.Or(c.Detail) }

// atRisk is the message of a gate that waits for the client.
func (c Client) atRisk() wording.Message {
	if c.Name == exceptUnseen {
		return wording.Message{Code: wording.AllMayLoseAccess, Detail: c.describe()}
	}
	return wording.Message{Code: wording.MayLoseAccess, Detail: c.describe()}
}

// wordClients must run after the plan's hash is computed, which covers the stored details.
func wordClients(clients []PlanClient) {
	for i, c := range clients {
		clients[i].Detail = c.shown.Or(c.Detail)
	}
}

// refusal is explainGates in the readers' words.
func (v View) refusal(cluster string, reasons []Reason) error {
	return explainGates(v.worded(cluster, reasons))
}

// DescribeExceptions says what an operator gives up with these exceptions, for the plan that they confirm.
func DescribeExceptions(names []string) (effects []string) {
	var clients []string
	for _, name := range names {
		switch name {
		case exceptUnseen:
			effects = append(effects, "the check is given up for all clients that CSM cannot see, however many there are: "+
				"each one that does not trust the new CA loses access")
		case exceptSeen:
			effects = append(effects, "all unregistered clients may lose access, including those that CSM sees later")
		case exceptMore:
			effects = append(effects, "an unknown number of further applications with certificates of the outgoing CA may lose access")
		case exceptLinks:
			effects = append(effects, "internode connections that use previous certificates are not checked, and may fail when they reopen; "+
				"an emergency then closes none after the retire")
		case rollout.WaiveStreams:
			effects = append(effects, "nodes change while members stream, join, leave or move: a failed change can end that operation, "+
				"and so does an emergency when it closes old connections")
		case rollout.WaiveHealth:
			effects = append(effects, "nodes change although quorum reads fail or the ring's health is unknown: a failed change can cause an outage")
		case ExceptClosing:
			effects = append(effects, "CSM closes no internode connection: the retire waits for your rolling restart")
		default:
			clients = append(clients, name)
		}
	}

	if len(clients) > 0 {
		effects = append(effects, "these clients may lose access: "+strings.Join(clients, ", "))
	}
	return effects
}
