package joining

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// MethodNetwork marks a token for many hosts. Agents present it like any other token.
const MethodNetwork = "network"

const maxNetworkUses = 10_000

// Only rows of MethodNetwork use the column.
var networkTokens = state.Alteration{Number: 9950,
	SQL: `ALTER TABLE node_tokens ADD COLUMN scope TEXT NOT NULL DEFAULT '{}'`}

// NetworkTokenCreated is the audit event of a new network token.
var NetworkTokenCreated = events.Type{Name: "join-token.create-for-network", Severity: events.Low,
	Doc: "A join token for the hosts of some networks was created."}

func registerNetworkTokens(r *state.Registry) {
	state.Handle(r, applyCreateNetworkToken)
	r.Audit(&clusterv1.CreateNetworkToken{}, NetworkTokenCreated)
	state.Describe(r, func(c *clusterv1.CreateNetworkToken, e events.Event) []events.Event {
		return []events.Event{e.With("networks", strings.Join(c.Networks, ",")).With("domain", c.Domain)}
	})
}

// Scope says which hosts a network token admits. Apply stores its JSON.
type Scope struct {
	Networks []string `json:"networks,omitempty" maxItems:"64" doc:"with an empty node, admit new hosts that connect from these networks"`
	Domain   string   `json:"domain,omitempty" maxLength:"189" doc:"with networks: each host gets NODE.DOMAIN, which must resolve to it"`
}

func (s Scope) check() error {
	for _, network := range s.Networks {
		if p, err := netip.ParsePrefix(network); err != nil || p.Bits() == 0 || p != p.Masked() || p.Addr().Is4In6() {
			return fault.New(fault.Invalid, "bad-network", "%.80q is not a network that can bound a token", network).
				Do("write the first address and the length, such as 10.0.0.0/24")
		}
	}
	if s.Domain == "" {
		return nil
	}

	_, err := nodenames.Names{DNS: []string{"node." + s.Domain}}.Normalise()
	return err
}

func readScope(ctx context.Context, q state.Querier, token string) (s Scope, err error) {
	if err := q.QueryRowContext(ctx, `SELECT scope FROM node_tokens WHERE name = ?`, token).Scan(state.JSON(&s)); err != nil {
		return s, fmt.Errorf("read the networks of %s: %w", token, err)
	}
	return s, nil
}

func (j *Joining) createNetworkToken(ctx context.Context, cluster string, spec TokenSpec, actor string) (string, Token, error) {
	if len(spec.Networks) == 0 || spec.Node != "" || !spec.Names.Empty() || spec.Rejoin {
		return "", Token{}, fault.New(fault.Invalid, "bad-token-scope", "a token is either for one node, or for new hosts of networks").
			Do("give a node with its names, or networks with an optional domain")
	}
	if err := spec.check(); err != nil {
		return "", Token{}, err
	}

	secret, token, err := j.tokenCommand(cluster, spec)
	if err != nil {
		return "", Token{}, err
	}
	c := &clusterv1.CreateNetworkToken{Token: token, Networks: spec.Networks, Domain: spec.Domain}
	res, err := j.propose(ctx, cluster, actor, "", c)
	if err != nil {
		return "", Token{}, err
	}

	t, err := j.readCreated(ctx, token, res, actor)
	return secret, t, err
}

func applyCreateNetworkToken(a *state.Apply, c *clusterv1.CreateNetworkToken) (*clusterv1.Empty, error) {
	if c.Token == nil {
		return nil, fleetdb.NoCluster("")
	}
	if err := checkNewToken(a, c.Token.Cluster); err != nil {
		return nil, err
	}
	scope, err := json.Marshal(Scope{c.Networks, c.Domain})
	if err != nil {
		return nil, fmt.Errorf("encode the networks: %w", err)
	}

	if _, err := insertToken(a, c.Token, ""); err != nil {
		return nil, err
	}
	_, err = a.Exec(`UPDATE node_tokens SET method = ?, scope = ?, rejoin = 0 WHERE sha256 = ?`, MethodNetwork, string(scope), c.Token.Sha256)
	return &clusterv1.Empty{}, err
}

// nodeOfKey returns the node that a network token has created for this key, or "".
func nodeOfKey(ctx context.Context, q state.Querier, t tokenRow, key []byte) (node string, err error) {
	_, err = state.Found(q.QueryRowContext(ctx, `
		SELECT n.name FROM node_token_uses u JOIN nodes n ON n.uid = u.uid WHERE u.token = ?1 AND u.key_sha256 = ?2
		UNION SELECT r.node FROM join_requests r JOIN node_tokens t ON t.name = r.token
			WHERE r.key_sha256 = ?2 AND r.cluster = ?3 AND t.method = ?4
		ORDER BY 1 LIMIT 1`, t.name, key, t.cluster, MethodNetwork).Scan(&node))
	return node, err
}

// createHostNode creates the node of a host that presents a network token. A later refusal of the join undoes that.
func createHostNode(a *state.Apply, c *clusterv1.JoinNode, t tokenRow) (string, error) {
	var waiting int
	if err := a.QueryRow(`SELECT count(*) FROM join_requests WHERE token = ? AND state IN (?, ?, ?)`,
		t.name, requestPending, requestApproved, requestDenied).Scan(&waiting); err != nil {
		return "", fmt.Errorf("count the requests of %s: %w", t.name, err)
	}
	if err := t.checkOpen(a.Now.UnixMilli(), waiting); err != nil {
		return "", err
	}

	node := t.cluster + "/nodes/" + c.Node
	if err := checkUnclaimed(a, node, c); err != nil {
		return "", err
	}
	return node, ensureTokenNode(a, &clusterv1.CreateNodeToken{Cluster: t.cluster, NodeUid: c.NodeUid, Names: c.Names}, node)
}

// checkOpen refuses a network token that admits no further host.
func (t tokenRow) checkOpen(nowMs int64, waiting int) error {
	switch {
	case t.revoked:
		return errTokenRevoked()
	case t.expires <= nowMs:
		return t.errExpired()
	case t.used+waiting >= t.uses:
		return fault.New(fault.Refused, "token-used", "this join token has reached its number of hosts (%d)", t.uses).Do(makeNewToken)
	}
	return nil
}

// checkUnclaimed refuses a host if a node of the cluster has its name, its address or its DNS name.
func checkUnclaimed(a *state.Apply, node string, c *clusterv1.JoinNode) error {
	for _, name := range append([]string{c.Peer}, c.Names.GetDns()...) {
		var other string
		found, err := state.Found(a.QueryRow(`SELECT name FROM nodes WHERE cluster = ? AND (name = ? OR instr(names, ?) > 0)
			ORDER BY name LIMIT 1`, resource.Parent(node), node, `"`+name+`"`).Scan(&other))
		if err != nil {
			return fmt.Errorf("look for a node with %s: %w", name, err)
		}

		if !found {
			continue
		}

		// agent.yaml keeps the name of an earlier attempt, so the operator may not know which name the host has asked for.
		what, remedy := name, "give this host another address"
		if other == node {
			what, remedy = "the name "+c.Node, "give this host another name with --node"
		}
		return fault.New(fault.Refused, "node-exists", "this host asks for %s, which the node %s already has", what, resource.Short(other)).
			Do("%s; only if this host is that node, use `csm cluster join-command %s --rejoin`", remedy, resource.Short(other))
	}
	return nil
}
