package joining

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The default and the maximum lifetime of a token.
const (
	DefaultTokenTTL = time.Hour
	MaxTokenTTL     = 30 * 24 * time.Hour
)

const tokenPrefix = "csmt_"

// tokenBytes is the length of the random part of a token.
const tokenBytes = 32

// TokenSpec describes a join token to create. Node is the short name of the node that the token is bound to. Names are
// the names of that node's certificates. A new node needs them. For an existing node they must be empty or equal the
// recorded ones.
type TokenSpec struct {
	Node  string
	Names nodenames.Names
	// TTL defaults to DefaultTokenTTL, and Uses to 1.
	TTL  time.Duration
	Uses int
	// Rejoin lets a node that has joined before join again. That starts its next incarnation and revokes the old
	// identity.
	Rejoin bool
	// Scope takes the place of Node and Names in a token for many hosts.
	Scope
}

// Token describes a join token. It never contains the secret.
type Token struct {
	Name   string          `json:"name"`
	Node   string          `json:"node"`
	Method string          `json:"method"`
	Names  nodenames.Names `json:"names"`
	Uses   int             `json:"uses"`
	Used   int             `json:"used"`
	State  string          `json:"state" enum:"open,used,expired,revoked"`
	Rejoin bool            `json:"rejoin,omitempty"`
	// Confirmed explains how the addresses of the token's latest join were confirmed.
	Confirmed string    `json:"confirmed,omitempty" doc:"how the addresses of who joined by it were confirmed: by the gossip of peers, by a person, or by the token alone, and why"`
	Creator   string    `json:"creator"`
	Created   time.Time `json:"createTime"`
	Expires   time.Time `json:"expireTime"`
	Scope
}

// CreateToken creates a join token for a node of the cluster, and the node itself if it is new. The secret is returned
// only here; the state keeps only its SHA-256.
func (j *Joining) CreateToken(ctx context.Context, cluster string, spec TokenSpec, actor string) (secret string, t Token, err error) {
	if len(spec.Networks) > 0 || spec.Domain != "" {
		return j.createNetworkToken(ctx, cluster, spec, actor)
	}
	if err := resource.CheckID("node", spec.Node); err != nil {
		return "", Token{}, err
	}
	names, err := spec.Names.Normalise()
	if err != nil {
		return "", Token{}, err
	}
	spec.Names = names
	secret, c, err := j.tokenCommand(cluster, spec)
	if err != nil {
		return "", Token{}, err
	}
	res, err := j.propose(ctx, cluster, actor, "", c)
	if err != nil {
		return "", Token{}, err
	}
	t, err = j.readCreated(ctx, c, res, actor)
	return secret, t, err
}

// readCreated returns the token that a command has made. A repeated request has made none, and the secret of its first attempt is lost.
func (j *Joining) readCreated(ctx context.Context, c *clusterv1.CreateNodeToken, res state.Result, actor string) (Token, error) {
	t, err := j.GetToken(ctx, resource.JoinToken(c.Cluster, c.Id))
	if !res.Repeated || !fault.Is(err, fault.NotFound) {
		return t, err
	}

	first, err := state.Read(ctx, j.read, func(ctx context.Context, q state.Querier) ([]Token, error) {
		return j.readTokens(ctx, q, `t.cluster = ? AND t.creator = ? AND t.created_ms = ?`, c.Cluster, actor, res.Time.UnixMilli())
	})
	if err != nil {
		return Token{}, fmt.Errorf("find the token of the first attempt: %w", err)
	}

	cluster := resource.Last(c.Cluster) + " -T " + resource.Segment(c.Cluster, "tenants")
	if len(first) != 1 {
		return Token{}, fault.New(fault.Conflict, "token-shown", "this request made a token at %s, and a token is shown once",
			res.Time.UTC().Format(time.RFC3339)).Do("find it with `csm cluster join-tokens %s`, "+
			"revoke it with `csm cluster revoke-token TOKEN -c %[1]s`, and repeat the request with a new Idempotency-Key", cluster)
	}

	id := resource.Last(first[0].Name)
	return Token{}, fault.New(fault.Conflict, "token-shown", "this request made the token %s before, and a token is shown once", id).
		Do("revoke it with `csm cluster revoke-token %s -c %s`, and repeat the request with a new Idempotency-Key", id, cluster)
}

// RevokeToken invalidates a token. Nodes that joined with it stay.
func (j *Joining) RevokeToken(ctx context.Context, name, actor string) error {
	_, err := j.propose(ctx, name, actor, "", &clusterv1.RevokeNodeToken{Name: name})
	return err
}

// RevokeTokensOf revokes the usable tokens that a node's disk may hold: those made for it, and those with which it has joined.
func (j *Joining) RevokeTokensOf(ctx context.Context, node, actor string) error {
	names, err := state.Read(ctx, j.read, func(ctx context.Context, q state.Querier) ([]string, error) {
		return state.Collect(ctx, q, state.Text, `SELECT name FROM node_tokens WHERE cluster = ?1 AND expires_ms > ?3 AND revoked = 0 AND used < uses
			AND (node = ?2 OR name IN (SELECT token FROM node_token_uses JOIN nodes n USING (uid) WHERE n.name = ?2)) ORDER BY name`,
			resource.Parent(node), node, j.clock.Now().UnixMilli())
	})
	if err != nil {
		return fmt.Errorf("find the join tokens of %s: %w", node, err)
	}

	for _, name := range names {
		// The list shrinks, so a retried request must not get the recorded outcome of another token.
		p := state.Proposal{ID: rand.Text(), Actor: actor, Tenant: resource.Segment(node, "tenants"), Command: &clusterv1.RevokeNodeToken{Name: name}}
		if _, err := j.log.Propose(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

// HashToken returns the SHA-256 under which the state stores a token. It refuses a malformed token.
func HashToken(secret string) ([sha256.Size]byte, error) {
	body, ok := strings.CutPrefix(secret, tokenPrefix)
	raw, err := base64.RawURLEncoding.Strict().DecodeString(body)
	if !ok || err != nil || len(raw) != tokenBytes {
		return [sha256.Size]byte{}, fault.New(fault.Unauthenticated, "token-malformed", "this is not a join token").
			Do("a join token begins with %s and has %d characters; make one with `csm cluster join-command`", tokenPrefix,
				len(tokenPrefix)+base64.RawURLEncoding.EncodedLen(tokenBytes))
	}
	return sha256.Sum256([]byte(secret)), nil
}

// GetToken reads one token.
func (j *Joining) GetToken(ctx context.Context, name string) (Token, error) {
	return state.Read(ctx, j.read, func(ctx context.Context, q state.Querier) (Token, error) {
		ts, err := j.readTokens(ctx, q, `t.name = ?`, name)
		if err != nil {
			return Token{}, err
		}
		if len(ts) == 0 {
			return Token{}, errNoToken(name)
		}
		return ts[0], nil
	})
}

// ListTokens reads the tokens of a cluster, newest first.
func (j *Joining) ListTokens(ctx context.Context, cluster string) ([]Token, error) {
	return state.Read(ctx, j.read, func(ctx context.Context, q state.Querier) ([]Token, error) {
		return j.readTokens(ctx, q, `t.cluster = ?`, cluster)
	})
}

func (j *Joining) readTokens(ctx context.Context, q state.Querier, where string, args ...any) ([]Token, error) {
	now := j.clock.Now().UnixMilli()
	tokens, err := state.Collect(ctx, q, func(r state.Scanner) (t Token, err error) {
		var names string
		var revoked, rejoin bool
		var expires, created int64
		if err := r.Scan(&t.Name, &t.Node, &t.Method, &names, &t.Uses, &t.Used, &rejoin, &revoked, &expires, &t.Creator,
			&created, &t.Confirmed); err != nil {
			return t, err
		}
		t.Rejoin, t.Created, t.Expires, t.State = rejoin, state.Time(created), state.Time(expires), "open"
		switch {
		case revoked:
			t.State = "revoked"
		case t.Used >= t.Uses:
			t.State = "used"
		case expires <= now:
			t.State = "expired"
		}
		t.Names, err = nodenames.FromColumn(names)
		return t, err
	}, `SELECT t.name, t.node, t.method, coalesce(n.names, '{}'), t.uses, t.used, t.rejoin, t.revoked, t.expires_ms, t.creator, t.created_ms,
			coalesce((SELECT u.confirmed FROM node_token_uses u WHERE u.token = t.name ORDER BY u.used_ms DESC, u.key_sha256 LIMIT 1), '')
		FROM node_tokens t LEFT JOIN nodes n ON n.name = t.node WHERE `+where+` ORDER BY t.created_ms DESC, t.name`, args...)

	for i, t := range tokens {
		if err == nil && t.Method == MethodNetwork {
			tokens[i].Scope, err = readScope(ctx, q, t.Name)
		}
	}
	return tokens, err
}

// TokenKnown reports whether this controller's state has the token, so that callers can refuse an unknown one without a
// command.
func (j *Joining) TokenKnown(ctx context.Context, sum [sha256.Size]byte) (bool, error) {
	return state.Read(ctx, j.read, func(ctx context.Context, q state.Querier) (bool, error) {
		var n int
		err := q.QueryRowContext(ctx, `SELECT count(*) FROM node_tokens WHERE sha256 = ?`, sum[:]).Scan(&n)
		return n > 0, err
	})
}

const makeNewToken = "make a new token with `csm cluster join-command`"

func errTokenRevoked() error {
	return fault.New(fault.Refused, "token-revoked", "this join token was revoked").Do(makeNewToken)
}

func (t tokenRow) errExpired() error {
	return fault.New(fault.Refused, "token-expired", "this join token expired at %s", state.Time(t.expires).Format(time.RFC3339)).
		Do(makeNewToken)
}

func errNoToken(name string) error {
	return fault.New(fault.NotFound, "no-token", "there is no join token %.300q", name)
}

// maxTokens bounds the join tokens of one cluster that can still be used.
const maxTokens = 10_000

var tokenLimit = state.Alteration{Number: 9457,
	SQL: `CREATE INDEX node_tokens_usable ON node_tokens (cluster, expires_ms) WHERE revoked = 0 AND used < uses`}

func checkTokenLimit(a *state.Apply, cluster string) error {
	var n int
	err := a.QueryRow(`SELECT count(*) FROM node_tokens WHERE cluster = ? AND expires_ms > ? AND revoked = 0 AND used < uses`,
		cluster, a.Now.UnixMilli()).Scan(&n)
	if err == nil && n >= maxTokens {
		return fault.New(fault.Exhausted, "too-many-tokens", "%s has %d usable join tokens, which is the limit", resource.Short(cluster), n).
			Do("revoke some, or wait until they expire")
	}
	return err
}

func checkNewToken(a *state.Apply, cluster string) error {
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM clusters WHERE name = ?`, cluster).Scan(&n); err != nil {
		return err
	}
	if n == 0 {
		return fleetdb.NoCluster(cluster)
	}
	return checkTokenLimit(a, cluster)
}

func applyCreateNodeToken(a *state.Apply, c *clusterv1.CreateNodeToken) (*clusterv1.Empty, error) {
	if err := checkNewToken(a, c.Cluster); err != nil {
		return nil, err
	}
	node := c.Cluster + "/nodes/" + c.Node
	if err := restriction.Suspension.Check(a, node); err != nil {
		return nil, err
	}
	if err := ensureTokenNode(a, c, node); err != nil {
		return nil, err
	}
	return insertToken(a, c, node)
}

func insertToken(a *state.Apply, c *clusterv1.CreateNodeToken, node string) (*clusterv1.Empty, error) {
	name, now := resource.JoinToken(c.Cluster, c.Id), a.Now.UnixMilli()
	if _, err := a.Exec(`INSERT INTO node_tokens (name, cluster, node, sha256, method, uses, used, rejoin, revoked, expires_ms, creator, created_ms, revision)
		VALUES (?,?,?,?,?,?,0,?,0,?,?,?,?)`, name, c.Cluster, node, c.Sha256, c.Method, c.Uses, state.Flag(c.Rejoin),
		now+c.TtlMs, a.Envelope.GetActor(), now, a.Index); err != nil {
		return nil, err
	}
	// Delete a few tokens that expired long ago.
	if _, err := a.Exec(`DELETE FROM node_tokens WHERE name IN (SELECT name FROM node_tokens WHERE expires_ms < ? ORDER BY expires_ms, name LIMIT 10)`,
		a.SteadyNow().Add(-fleetdb.HistoryKept).UnixMilli()); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`DELETE FROM node_token_uses WHERE token NOT IN (SELECT name FROM node_tokens) AND used_ms < ?`,
		a.SteadyNow().Add(-fleetdb.HistoryKept).UnixMilli()); err != nil {
		return nil, err
	}
	a.Touch(state.Created, name)
	return &clusterv1.Empty{}, nil
}

// ensureTokenNode creates the token's node, or checks that the existing node may get a token.
func ensureTokenNode(a *state.Apply, c *clusterv1.CreateNodeToken, node string) error {
	names := nodenames.FromWire(c.Names)
	column, err := names.Column()
	if err != nil {
		return err
	}
	var held string
	var incarnation uint64
	known, err := state.Found(a.QueryRow(`SELECT names, incarnation FROM nodes WHERE name = ?`, node).Scan(&held, &incarnation))
	switch {
	case err != nil:
		return err
	case !known && names.Empty():
		return fault.New(fault.Invalid, "no-names", "the new node %s needs the names that its certificates may carry",
			resource.Short(node)).
			Do("give its addresses and host names with --ip and --dns; `csm-agent inspect` on the node lists them")
	case !known:
		now := a.Now.UnixMilli()
		_, err := a.Exec(`INSERT INTO nodes (name, cluster, uid, incarnation, names, running, changed, created_ms, updated_ms, revision)
			VALUES (?,?,?,0,?,0,?,?,?,?)`, node, c.Cluster, c.NodeUid, column, a.Index, now, now, a.Index)
		a.Touch(state.Created, node)
		return err
	case !names.Empty() && held != column:
		return fault.New(fault.Conflict, "names-differ", "the node %s exists with other names", resource.Short(node)).
			Do("leave the names out, or change them first with `csm node set-names %s`", resource.Short(node))
	case incarnation > 0 && !c.Rejoin:
		return fault.New(fault.Conflict, "node-joined", "the node %s has joined already", resource.Short(node)).
			Do("use `csm cluster join-command %s --rejoin` if its host was replaced or lost its state: the old identity is revoked when the new one joins",
				resource.Short(node))
	}
	return nil
}

// RevokeToken revokes a join token within another command.
func RevokeToken(a *state.Apply, name string) error {
	_, err := applyRevokeNodeToken(a, &clusterv1.RevokeNodeToken{Name: name})
	return err
}

func applyRevokeNodeToken(a *state.Apply, c *clusterv1.RevokeNodeToken) (*clusterv1.Empty, error) {
	res, err := a.Exec(`UPDATE node_tokens SET revoked = 1, revision = ? WHERE name = ?`, a.Index, c.Name)
	if err != nil {
		return nil, err
	}
	if n, err := res.RowsAffected(); err != nil || n == 0 {
		if err != nil {
			return nil, err
		}
		return nil, errNoToken(c.Name)
	}
	a.Touch(state.Updated, c.Name)
	return &clusterv1.Empty{}, nil
}
