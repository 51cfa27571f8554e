package migration

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// reportedNode holds what a node's agent last reported.
type reportedNode struct {
	name  string
	names nodenames.Names
	*agentv1.InstanceFacts
}

// laterBlockers returns the blockers that would appear only after a pass. Apply does not use them: Start checks them before it
// proposes.
func laterBlockers(ctx context.Context, q state.Querier, s Spec) (out []Reason, err error) {
	if out, err = unseenSinceRestore(ctx, q, s.Cluster); err != nil || len(out) > 0 {
		return out, err
	}
	if slices.Contains(s.Skip, StageCertificates) {
		return nil, nil
	}
	nodes, err := readReportedNodes(ctx, q, s.Cluster)
	if s.Goal == Restart {
		for _, n := range nodes {
			out = append(out, n.blockers("restart-fails")...)
		}
		return out, err
	}

	if err != nil {
		return nil, err
	}
	if out, err = sharedStoreBlockers(ctx, q, s, nodes); err != nil {
		return nil, err
	}
	declared, err := protection.Read(ctx, q, s.Cluster)

	for _, n := range nodes {
		out = slices.Concat(out, missingNames(n), n.blockers("migration-blocker"), n.blockers("address-changes"))
		if !declared.Requires(tlschange.ClientTLS) { // the last pass removes the option, and no gate waits for the clients of that port
			out = append(out, n.blockers("native-port-ssl")...)
		}
	}
	return slices.Concat(out, missingHostNames(s, nodes), keyConflicts(nodes)), err
}

// blockers returns the node's findings with this code, unless the plan names a problem of the node already.
func (n reportedNode) blockers(code string) (out []Reason) {
	for _, f := range n.Findings {
		if f.Code == code && n.Migration.GetProblem() == "" {
			out = append(out, Reason{Code: "node-problem", Node: n.name, Message: resource.Last(n.name) + ": " + f.Message, Remedy: f.Remedy})
		}
	}
	return out
}

// unseenSinceRestore blocks the nodes that count as connected only because the backup says so. Their settings may have changed since.
func unseenSinceRestore(ctx context.Context, q state.Querier, cluster string) (out []Reason, err error) {
	status, err := restored.Read(ctx, q)
	if err != nil || status.Index == 0 {
		return nil, err
	}
	nodes, err := state.Collect(ctx, q, state.Text, `SELECT n.name FROM nodes n
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE n.cluster = ? AND g.connected = 1 AND g.transition_ms < ? ORDER BY n.name`, cluster, status.Time.UnixMilli())
	for _, node := range nodes {
		out = append(out, Reason{Code: "agent", Node: node, Remedy: "wait for it, or restart csm-agent on the node",
			Message: resource.Last(node) + ": its agent has not connected since the restore"})
	}
	return out, err
}

func scanReportedNode(r state.Scanner) (reportedNode, error) {
	n := reportedNode{InstanceFacts: &agentv1.InstanceFacts{}}
	var encoded []byte
	var names string
	err := r.Scan(&n.name, &names, &encoded)
	if err == nil {
		n.names, err = nodenames.FromColumn(names)
	}
	if err != nil {
		return n, err
	}
	return n, proto.Unmarshal(encoded, n.InstanceFacts)
}

// missingNames blocks a node whose agent would refuse the first certificate of a port, because it lacks the port's address.
func missingNames(n reportedNode) []Reason {
	var needed, missing []string
	file := tlschange.FromProto(n.Migration.GetFile())
	if file != nil && !file.Internode.AcceptsTLS() {
		needed = append(needed, n.ListenAddress, n.BroadcastAddress)
	}
	if file != nil && !file.Client.AcceptsTLS() {
		needed = append(needed, n.RpcAddress, n.BroadcastRpcAddress)
	}
	for _, text := range needed {
		a, err := netip.ParseAddr(text)
		ip := a.Unmap().WithZone("").String()
		if err == nil && !a.IsUnspecified() && !slices.Contains(n.names.IPs, ip) && !slices.Contains(missing, ip) {
			missing = append(missing, ip)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	command := n.host().Command(nodenames.Names{IPs: missing})
	return []Reason{{Code: "names-required", Node: n.name, Remedy: "run `" + command + "`",
		Message: resource.Last(n.name) + ": its certificate would lack addresses from cassandra.yaml: " + strings.Join(missing, ", ")}}
}

// keyConflicts names the nodes that will dial with RSA-only suites, if another node gets an elliptic-curve key.
func keyConflicts(nodes []reportedNode) (out []Reason) {
	getsRSA := func(f *agentv1.Finding) bool { return f.Code == "rsa-only-suites" && f.Store != "client" }
	other := slices.IndexFunc(nodes, func(n reportedNode) bool {
		return n.Internode != nil && !n.Internode.RsaOnly && !slices.ContainsFunc(n.Findings, getsRSA)
	})
	for _, n := range nodes {
		if other >= 0 && n.Internode.GetRsaOnly() && n.Internode.Mode != "all" {
			out = append(out, Reason{Code: "peer-needs-rsa", Node: n.name,
				Message: fmt.Sprintf("encrypting the links would cut off %s: its cipher_suites need peers with RSA keys, "+
					"and %s gets an elliptic-curve key",
					resource.Last(n.name), resource.Last(nodes[other].name)),
				Remedy: "use the same cipher_suites in server_encryption_options on all nodes, or remove the option"})
		}
	}
	return out
}

func readReportedNodes(ctx context.Context, q state.Querier, cluster string) ([]reportedNode, error) {
	return state.Collect(ctx, q, scanReportedNode, `SELECT n.name, n.names, n.instance FROM nodes n
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE n.cluster = ? AND g.state <> ? ORDER BY n.name`,
		cluster, record.Revoked)
}
