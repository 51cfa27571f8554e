package database

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"

	"golang.org/x/crypto/bcrypt"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Connection is how the controllers log in to a ring, and what they last saw there.
type Connection struct {
	Cluster, Role, Authority string
	Groups                   []roles.Group
	GroupProblems            []GroupProblem
	Status                   Status

	sealedPassword                []byte
	passwordHash                  string
	loginRevision, groupsRevision uint64
}

// Status is the result of the latest survey. It is zero before the first one.
type Status struct {
	Capabilities
	// Broad names the roles that may use all keyspaces.
	Broad       string     `json:"broad,omitempty"`
	Mismatches  []Mismatch `json:"mismatches,omitempty"`
	Replication Weakness   `json:"replication,omitzero"`
	// RepairPercent is how far the leader has come with a repair of system_auth. It is nil if none is under way.
	RepairPercent *int `json:"repairPercent,omitempty"`
	// MayReplicate is set if CSM's role may alter and repair system_auth.
	MayReplicate bool `json:"mayReplicate,omitempty"`
	// DefaultPassword is set if the role cassandra has it, and no agent is trying it.
	DefaultPassword bool `json:"defaultPassword,omitempty"`
	// Passwords are those of the roles that `csm cluster secure` creates, by role.
	Passwords map[string]SeenPassword `json:"passwords,omitempty"`
	// HasSuperuser is set if CSM can log in as its own superuser.
	HasSuperuser bool `json:"hasSuperuser,omitempty"`
	// Lacks and UnknownLogins are set only for a secured cluster.
	Lacks         Lacks          `json:"lacks,omitzero"`
	UnknownLogins []UnknownLogin `json:"unknownLogins,omitempty"`
	// UnknownSuperusers are the first of the logins with a superuser's rights that CSM does not know.
	UnknownSuperusers []string `json:"unknownSuperusers,omitempty"`
	// Undropped are the first logins of others that an access review has revoked, and that the ring still has.
	Undropped []string `json:"undropped,omitempty"`
	// Problem says why the survey failed. bundle.ReadUses reads it by its JSON name.
	Problem string `json:"problem,omitempty"`
	// LoginRefused is set if the survey failed because the ring does not know CSM's own password.
	LoginRefused bool `json:"loginRefused,omitempty"`
}

// NotConnected is the reason of the fault for a cluster without a connection.
const NotConnected = "database-not-connected"

const selectConnections = `SELECT cluster, role, authority, sealed_password, password_hash, login_revision, groups, groups_revision,
  group_problems, status FROM databases `

func scanConnection(row state.Scanner) (c Connection, err error) {
	var groups, problems, status []byte
	if err := row.Scan(&c.Cluster, &c.Role, &c.Authority, &c.sealedPassword, &c.passwordHash, &c.loginRevision, &groups,
		&c.groupsRevision, &problems, &status); err != nil {
		return c, err
	}
	return c, errors.Join(json.Unmarshal(groups, &c.Groups), json.Unmarshal(problems, &c.GroupProblems), json.Unmarshal(status, &c.Status))
}

// ReadConnection returns the connection of a cluster.
func ReadConnection(ctx context.Context, q state.Querier, cluster string) (Connection, error) {
	c, err := scanConnection(q.QueryRowContext(ctx, selectConnections+`WHERE cluster = ?`, cluster))
	if found, err := state.Found(err); err == nil && !found {
		id := resource.Last(cluster)
		return c, fault.New(fault.NotFound, NotConnected, "CSM has no login to the ring of the cluster %.63s", id).
			Do("run `csm db connect -c %.63s`", id)
	}
	return c, err
}

// Connection is ReadConnection on this controller's state.
func (s *Service) Connection(ctx context.Context, cluster string) (Connection, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (Connection, error) {
		c, err := ReadConnection(ctx, q, cluster)
		if fault.HasReason(err, NotConnected) && fault.HasReason(trust.CheckManaged(ctx, q, cluster), "cluster-released") {
			err = fault.From(err).Do("the cluster was released, so ask its new owner")
		}
		return c, err
	})
}

// Connections returns the connections of all clusters.
func (s *Service) Connections(ctx context.Context) ([]Connection, error) {
	return state.Select(ctx, s.Store, scanConnection, selectConnections+`ORDER BY cluster`)
}

// Connect stores the login of a cluster. It keeps the present password unless newPassword is set. No person ever sees
// the password: Statements shows only its hash.
func (s *Service) Connect(ctx context.Context, cluster, role, authority string, newPassword bool, actor string) error {
	if problem := roles.NameProblem(role); problem != "" {
		return fault.New(fault.Invalid, "bad-role", "%.60q: %s", role, problem).Do("choose another name")
	}
	if _, err := s.instances(ctx, cluster); err != nil {
		return err
	}
	password := []byte(rand.Text())
	hash, err := bcrypt.GenerateFromPassword(password, bcrypt.DefaultCost)
	if err != nil {
		return err
	}
	sealed, err := s.deps.Keyring.SealFor(ctx, cluster, Name(cluster), keyring.NewSecret(password))
	if err != nil {
		return err
	}
	return s.propose(ctx, cluster, actor, &clusterv1.ConnectDatabase{Cluster: cluster, Role: role, Authority: authority,
		SealedPassword: sealed, PasswordHash: string(hash), NewPassword: newPassword})
}

// Disconnect makes CSM forget a ring's roles. It sends no statement.
func (s *Service) Disconnect(ctx context.Context, cluster, actor string) error {
	useless, err := s.UselessBundles(ctx, cluster)
	if err != nil {
		return err
	}

	for _, name := range useless {
		if err := s.propose(ctx, cluster, actor, &clusterv1.RevokeBundle{Name: name}); err != nil {
			return fmt.Errorf("revoke %s: %w", name, err)
		}
	}

	err = s.propose(ctx, cluster, actor, &clusterv1.DisconnectDatabase{Cluster: cluster})
	if fault.HasReason(err, "database-in-use") {
		return fault.From(err).Do("revoke the bundles of the cluster first, or hand them over with `csm cluster release %s --reason TEXT`", resource.Last(cluster))
	}
	return err
}

// UselessBundles returns the live bundles that must not keep a cluster connected: those with a login, if no node asks for one or is
// about to. A rollback of securing leaves those.
func (s *Service) UselessBundles(ctx context.Context, cluster string) ([]string, error) {
	instances, err := s.instances(ctx, cluster)
	if err != nil && !fault.Is(err, fault.NotFound) {
		return nil, err
	}
	next, err := s.upcoming(ctx, cluster)
	if err != nil || next.Logins {
		return nil, err
	}
	if len(instances) == 0 || !allowsAll(instances) {
		return nil, nil
	}

	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (names []string, err error) {
		all, err := bundle.OfCluster(ctx, q, cluster)
		for _, b := range all {
			hasLogin := slices.ContainsFunc(b.Live(), func(v bundle.Version) bool { return v.Login != LoginNone })
			if hasLogin {
				names = append(names, b.Name)
			}
		}
		return names, err
	})
}

// identity returns the SPIFFE ID of the controllers on a ring. Issuance gives it to no request of a user.
func (s *Service) identity(ctx context.Context, cluster string) (string, error) {
	domain, err := s.deps.TrustDomain(ctx)
	return "spiffe://" + domain + "/database/" + resource.Segment(cluster, "tenants") + "/" + resource.Last(cluster), err
}

func allowsAll(instances []instance) bool {
	return !slices.ContainsFunc(instances, func(i instance) bool { return i.Authenticator != allowAllAuthenticator })
}

// An instance is what the agent of a node reports about its Cassandra.
type instance struct {
	*agentv1.InstanceFacts
	node string
	// isConnected is false if the facts may be old.
	isConnected bool
}

// instances returns what the active agents of a cluster report about their Cassandra. It refuses a cluster without any.
func (s *Service) instances(ctx context.Context, cluster string) ([]instance, error) {
	all, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]instance, error) {
		return state.Collect(ctx, q, func(row state.Scanner) (instance, error) {
			i := instance{InstanceFacts: &agentv1.InstanceFacts{}}
			var encoded []byte
			if err := row.Scan(&i.node, &i.isConnected, &encoded); err != nil {
				return i, err
			}
			return i, proto.Unmarshal(encoded, i.InstanceFacts)
		}, `SELECT n.name, g.connected, n.instance FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
			WHERE n.cluster = ? AND g.state = 'active' AND length(n.instance) > 0 ORDER BY n.running DESC, n.name`, cluster)
	})
	if err == nil && len(all) == 0 {
		err = fault.New(fault.NotFound, "no-nodes", "no agent reports a node of the cluster %.63s", resource.Last(cluster)).
			Do("check the name with `csm cluster list`, and let an agent join")
	}
	return all, err
}

// contactPoint returns where a node serves CQL, by the order in which Cassandra chooses its own address.
func contactPoint(i instance) ringdb.Node {
	rpc := i.RpcAddress
	if net.ParseIP(rpc).IsUnspecified() {
		rpc = ""
	}
	host := cmp.Or(i.BroadcastRpcAddress, rpc, i.BroadcastAddress, i.ListenAddress)
	return ringdb.Node{Name: i.node, HostID: i.HostId, Datacenter: i.Datacenter,
		Address: net.JoinHostPort(host, strconv.Itoa(int(i.NativePort)))}
}
