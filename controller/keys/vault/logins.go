package vault

import (
	"context"
	"errors"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Lease is a temporary Cassandra login from the database engine.
type Lease struct {
	// ID is Vault's lease ID. It is empty for a static role, whose password Vault replaces after Lasts.
	ID string
	// Username and Password are empty if an existing lease was extended.
	Username string
	Password keyring.Secret
	// Lasts is the remaining lifetime.
	Lasts time.Duration
}

const (
	// loginsAtOnce limits this controller's concurrent requests for logins of one role. Vault's plugin creates them one
	// by one for all controllers, and each must finish within its time limit.
	loginsAtOnce = 1
	// loginWait is how long a caller waits for its turn.
	loginWait = 10 * time.Second
	// loginPause is how long a caller should wait before retrying if it got no turn.
	loginPause = 15 * time.Second
)

// loginRole is the role that issues a cluster's logins.
type loginRole struct {
	path  string
	turns chan struct{}
}

func loginRoles(all []CassandraLogin) map[string]loginRole {
	out := map[string]loginRole{}
	for _, l := range all {
		out[l.Cluster] = loginRole{l.Role, make(chan struct{}, loginsAtOnce)}
	}
	return out
}

// ownsLease reports whether a lease belongs to this role, so that a caller cannot extend or revoke another cluster's lease.
func (r loginRole) ownsLease(lease string) bool {
	id, ok := strings.CutPrefix(lease, r.path+"/")
	return ok && id != "" && !strings.Contains(id, "/") && !isAmbiguousPath(id)
}

// LeaseLogin returns a login for the cluster with this full name. It extends the lease held if Vault allows that, and
// creates a new login otherwise.
func (c *Client) LeaseLogin(ctx context.Context, cluster, held string) (Lease, error) {
	r, err := c.loginRole(cluster)
	if err != nil {
		return Lease{}, err
	}
	if r.ownsLease(held) {
		s, err := c.run(ctx, writeCall("sys/leases/renew/"+held, nil))
		if err == nil && s != nil && s.LeaseID == held {
			return Lease{ID: held, Lasts: seconds(s.LeaseDuration)}, nil
		}
		if f := fault.From(err); f != nil && isDown(f) {
			return Lease{}, f
		}
		c.log.Info("a lease was not extended; a new login takes its place", "cluster", cluster, "error", err)
	}
	return c.newLogin(ctx, r)
}

// ReturnLogin revokes a cluster's lease. Vault removes the user from Cassandra, and keeps retrying if that fails.
func (c *Client) ReturnLogin(ctx context.Context, cluster, lease string) error {
	r, err := c.loginRole(cluster)
	if err != nil {
		return err
	}
	if !r.ownsLease(lease) {
		return fault.New(fault.Refused, "not-your-lease", "this lease is not of the role that gives cluster %s its logins",
			resource.Short(cluster)).
			Do("nothing: Vault ends the lease when its time is over")
	}
	_, err = c.run(ctx, writeCall("sys/leases/revoke/"+lease, nil))
	return err
}

func (c *Client) loginRole(cluster string) (loginRole, error) {
	r, ok := c.logins[cluster]
	if !ok {
		return r, NoLoginRole(cluster)
	}
	return r, nil
}

// NoLoginRole returns the error for a cluster that has no role in this controller's configuration.
func NoLoginRole(cluster string) error {
	return fault.New(fault.NotFound, "no-login-role", "this controller has no role in Vault that gives logins to cluster %s",
		resource.Short(cluster)).
		Do("add the cluster to vault.cassandra_logins in controller.yaml of each controller, and restart the controller")
}

// newLogin asks Vault to create a user. It waits for the response even if the caller cancels, because it needs the
// lease ID to remove the user again.
func (c *Client) newLogin(caller context.Context, r loginRole) (Lease, error) {
	t := c.clock.NewTimer(loginWait)
	defer t.Stop()
	select {
	case r.turns <- struct{}{}:
		defer func() { <-r.turns }()
	case <-t.Chan():
		return Lease{}, fault.New(fault.Exhausted, "too-many-logins", "too many agents ask Vault for a login at once").
			Do("nothing: the agent asks again").After(loginPause)
	case <-caller.Done():
		return Lease{}, toFault(caller.Err(), "read "+r.path)
	}
	ctx := context.WithoutCancel(caller)
	s, err := c.run(ctx, r.credentialsCall()) // a retry may leave an unused login, which expires by itself
	if err != nil {
		return Lease{}, err
	}
	l, err := loginOf(s, r.path)
	if gone := caller.Err(); gone != nil || err != nil {
		if s != nil && s.LeaseID != "" {
			_, _ = c.run(ctx, writeCall("sys/leases/revoke/"+s.LeaseID, nil)) // if this fails, the lease expires by itself
		}
		if err == nil {
			err = toFault(gone, "read "+r.path)
		}
		return Lease{}, err
	}
	return l, nil
}

// credentialsCall returns the call that requests new credentials. Vault answers only after Cassandra has. A timeout
// counts as a failure of the engine, because a slow cluster must not open the breaker for all uses of Vault.
func (r loginRole) credentialsCall() call {
	c := readCall(r.path)
	do := c.do
	c.do = func(ctx context.Context, v conn) (*api.Secret, error) {
		s, err := do(ctx, v)
		var late net.Error
		var dial *net.OpError
		if errors.As(err, &late) && late.Timeout() && !(errors.As(err, &dial) && dial.Op == "dial") {
			err = fault.New(fault.Unavailable, Failing, "Vault made no login at %s in time", r.path).
				Do("check that Cassandra answers Vault: `vault read %s`; if it is only slow, raise vault.timeout in controller.yaml", r.path)
		}
		return s, err
	}
	return c
}

func loginOf(s *api.Secret, path string) (Lease, error) {
	if s == nil {
		return Lease{}, errNotFound(path)
	}
	l := Lease{ID: s.LeaseID, Username: stringField(s, "username"), Password: keyring.NewSecret([]byte(stringField(s, "password"))),
		Lasts: seconds(s.LeaseDuration)}
	if l.ID == "" {
		ttl, _ := strconv.Atoi(stringField(s, "ttl"))
		l.Lasts = seconds(max(ttl, 0))
	}
	if l.Username == "" || l.Password.Len() == 0 {
		return Lease{}, fault.New(fault.Invalid, Rejected, "%s in Vault gave no user name and password", path).
			Do("use a role of the database engine with credential_type=password in vault.cassandra_logins")
	}
	return l, nil
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }
