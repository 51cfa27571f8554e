package database

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// prepareLimit leaves the agent's call time for its answer, even after a last dial that times out.
const prepareLimit = 3 * time.Second

// recheckEvery is how soon the leader notices that the agents have an earlier password again.
const recheckEvery = 30 * time.Second

var agentsPasswordKnown = health.Define(health.Kind{Type: "agents-password-known", Scope: health.Cluster, Severity: health.Warning,
	Check: health.CheckSafety, Advice: true, Exposes: true, NeedsCassandra: true, Observer: health.Witness,
	Doc: "A former node may know the agents' CQL password, and CSM cannot change it."})

// AgentLogin returns the login that the agents of a ring share, and makes the ring accept it. With the identity of a node,
// it maps that to the role and returns no password.
func (s *Service) AgentLogin(ctx context.Context, cluster, identity string) (role string, password []byte, err error) {
	isCurrent := s.isCaughtUp(ctx) // a controller that is behind would set a password that a former node knows
	r, err := s.open(ctx, cluster)
	if err != nil {
		return "", nil, err
	}
	role = roles.AgentRole(r.Role)
	var hash string
	if identity == "" {
		if password, hash, err = s.agentPassword(ctx, r.Connection); err != nil {
			return "", nil, err
		}
	}
	if !isCurrent {
		return role, password, nil
	}
	if held, err := restored.IsHeld(ctx, s.Store); err != nil || held {
		return role, password, err
	}

	ctx, cancel := context.WithTimeout(ctx, prepareLimit)
	defer cancel()
	err = s.prepareAgentRole(ctx, r, identity, password, hash)
	if fault.HasReason(err, noAgentRole) {
		return "", nil, err
	} else if err != nil { // the ring may have the password already, and the agent reaches its node when we do not
		s.Logger.InfoContext(ctx, "failed to check the agents' role", "cluster", cluster, "error", err)
	}
	return role, password, nil
}

func (s *Service) isCaughtUp(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // without a quorum, the agents still need their login
	defer cancel()
	return s.Quorum.Linearize(ctx) == nil
}

const noAgentRole = "no-agent-role"

// prepareAgentRole maps the identity to the agents' role. Without one, it gives that role the password, unless it has it.
func (s *Service) prepareAgentRole(ctx context.Context, r *ring, identity string, password []byte, hash string) error {
	role := roles.AgentRole(r.Role)
	return r.Any(ctx, r.contactPoints, func(c *ringdb.Conn) error {
		switch actual, err := c.Login(ctx, role); {
		case err != nil:
			return err
		case !actual.Login || actual.Superuser || len(actual.MemberOf) > 0:
			return fault.New(fault.NotFound, noAgentRole, "the cluster lacks the role %q as CSM sets it up", role).
				Do("run `csm db connect -c %s`", resource.Last(r.Cluster))
		case identity != "":
			return c.Exec(ctx, roles.MapIdentity(role, identity))
		case actual.PasswordHash == "":
			return c.Exec(ctx, roles.SetPassword(role, hash))
		case bcrypt.CompareHashAndPassword([]byte(actual.PasswordHash), password) != nil:
			// The record comes first, because no later attempt could tell that the password has changed.
			if err := s.endSessions(ctx, r.Cluster, []string{role}, s.Clock.Now().Add(prepareLimit)); err != nil {
				return err
			}
			return c.Exec(ctx, roles.SetPassword(role, hash))
		}
		return nil
	})
}

// An agentsCheck is the leader's last attempt to give a ring the agents' password of an epoch.
type agentsCheck struct {
	epoch string
	time  time.Time
	// isSet is true once the ring has had that password. err is why the last attempt failed.
	isSet bool
	err   error
}

// ChangeAgentPasswords gives the agents' role its new password after a node's access has ended. An agent asks for it when Cassandra
// refuses the previous one. The leader runs it.
func (s *Service) ChangeAgentPasswords(ctx context.Context) error {
	connections, err := s.Connections(ctx)
	if err != nil {
		return fmt.Errorf("list the connected clusters: %w", err)
	}

	var g panics.ErrGroup // a dead ring must not delay the others
	for _, c := range connections {
		if tenantscope.Covers(ctx, c.Cluster) {
			g.Go(func() error { return s.checkAgentPassword(ctx, c.Cluster) })
		}
	}
	return g.Wait()
}

func (s *Service) checkAgentPassword(ctx context.Context, cluster string) error {
	epoch, err := s.agentsEpoch(ctx, cluster)
	if err != nil || epoch == "" {
		return err
	}

	stored, _ := s.agentsChecks.Load(cluster)
	last, _ := stored.(agentsCheck)
	wasSet := last.epoch == epoch && last.isSet
	if wasSet && s.Clock.Since(last.time) < recheckEvery {
		return nil
	}

	err = s.setAgentPassword(ctx, cluster)
	s.agentsChecks.Store(cluster, agentsCheck{epoch: epoch, time: s.Clock.Now(), isSet: wasSet || err == nil, err: err})
	return nil
}

func (s *Service) setAgentPassword(ctx context.Context, cluster string) error {
	ctx, cancel := context.WithTimeout(ctx, prepareLimit)
	defer cancel()

	instances, err := s.instances(ctx, cluster)
	if err != nil && !fault.Is(err, fault.NotFound) {
		return err
	}
	if !slices.ContainsFunc(instances, takesPasswords) {
		return nil
	}

	r, err := s.open(ctx, cluster)
	if err != nil {
		return err
	}
	password, hash, err := s.agentPassword(ctx, r.Connection)
	if err != nil {
		return err
	}
	defer clear(password)

	if err := s.prepareAgentRole(ctx, r, "", password, hash); !fault.HasReason(err, noAgentRole) { // then no agent has got a password
		return err
	}
	return nil
}

// agentsPasswordConditions reports what this controller has failed to do. A former leader stops trying, so its failure expires.
func (s *Service) agentsPasswordConditions(cluster string) []health.Condition {
	stored, _ := s.agentsChecks.Load(cluster)
	last, _ := stored.(agentsCheck)
	if last.err == nil || last.isSet || s.Clock.Since(last.time) > recheckEvery {
		return nil
	}

	return []health.Condition{agentsPasswordKnown.On(cluster, "a removed, replaced or stolen node may still log in with the agents' password: %s",
		describe(last.err)).Do("CSM keeps trying to change it; make the ring reachable for the controllers")}
}

func (s *Service) agentsEpoch(ctx context.Context, cluster string) (string, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (string, error) { return removal.Epoch(ctx, q, cluster) })
}

// agentPassword derives the agents' password from the controllers' own, which it does not reveal, and from the ends of nodes.
func (s *Service) agentPassword(ctx context.Context, c Connection) (password []byte, hash string, err error) {
	epoch, err := s.agentsEpoch(ctx, c.Cluster)
	if err != nil {
		return nil, "", fmt.Errorf("read the ended nodes of %s: %w", c.Cluster, err)
	}

	own, err := s.deps.Keyring.Open(ctx, Name(c.Cluster), c.sealedPassword)
	if err != nil {
		return nil, "", err
	}
	defer own.Zero()
	key, err := hkdf.Key(sha256.New, own.Reveal(), nil, "csm agents"+epoch, 24)
	if err != nil {
		return nil, "", err
	}
	password = hex.AppendEncode(nil, key)
	hashed, err := bcrypt.GenerateFromPassword(password, bcrypt.MinCost) // a random password needs no slow hash
	return password, string(hashed), err
}
