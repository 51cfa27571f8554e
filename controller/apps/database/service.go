package database

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// systemActor is the actor of what the leader does by itself.
const systemActor = "system"

// Directory lists the members of groups. *ldap.Directory implements it.
type Directory interface {
	Members(ctx context.Context, group string) ([]string, error)
	// HasLeft asks about one user, who has left if she is deleted, disabled or no longer in the group.
	HasLeft(ctx context.Context, user, group string) (bool, error)
}

// Deps is what the service needs besides the environment.
type Deps struct {
	Keyring  *keyring.Keyring
	Issuance *issuance.Issuance
	// TrustDomain returns the SPIFFE trust domain of this system.
	TrustDomain func(context.Context) (string, error)
	// Directories are by their names in controller.yaml.
	Directories map[string]Directory
	// DialControl is net.Dialer.Control for the connections to nodes. Optional.
	DialControl func(network, address string, c syscall.RawConn) error
	// Relay is ringdb.Login.Relay. Optional.
	Relay func(ctx context.Context, node string) (net.Conn, error)
}

// Service reads rings, and changes which roles they should have.
type Service struct {
	feature.Env
	deps Deps

	mu    sync.Mutex
	links map[string]*link
	// sending holds a *sync.Mutex for each cluster. See send.
	sending sync.Map
	// readings holds the latest Reading of each cluster.
	readings sync.Map
	// paces holds a *pace for each cluster.
	paces sync.Map
	// replicaProgress holds a replicaProgress for each secured cluster.
	replicaProgress sync.Map
	// repairs holds a keptRepair for each cluster whose repair has not ended.
	repairs sync.Map
	// agentsChecks holds an agentsCheck for each cluster with an ended node.
	agentsChecks sync.Map
}

// New returns the service. It opens no connection.
func New(env feature.Env, deps Deps) *Service {
	return &Service{Env: env, deps: deps, links: map[string]*link{}}
}

// propose uses an ID of its own. The commands are derived from the present state, so a retried request must not get the
// recorded outcome of another command.
func (s *Service) propose(ctx context.Context, cluster, actor string, command proto.Message) error {
	_, err := s.Log.Propose(ctx, state.Proposal{ID: rand.Text(), Actor: actor, Tenant: resource.Segment(cluster, "tenants"), Command: command})
	return err
}

// Batches splits items into runs that each fit into one command.
func Batches[T any](items []T, size func(T) int) (out [][]T) {
	const maxItems, maxBytes = 250, state.MaxCommand - 24<<10
	for len(items) > 0 {
		n, bytes := 1, size(items[0])
		for n < min(len(items), maxItems) && bytes+size(items[n]) <= maxBytes {
			n, bytes = n+1, bytes+size(items[n])
		}
		out, items = append(out, items[:n]), items[n:]
	}
	return out
}

func sizeOf[M proto.Message](m M) int { return proto.Size(m) }

// change records changes of roles. groupsRevision is that of the groups from which they derive, or 0.
func (s *Service) change(ctx context.Context, cluster, actor string, changes []*clusterv1.DatabaseRoleChange, groupsRevision uint64) error {
	for _, some := range Batches(changes, sizeOf) {
		command := &clusterv1.SetDatabaseRoles{Cluster: cluster, Changes: some, GroupsRevision: groupsRevision}
		if err := s.propose(ctx, cluster, actor, command); err != nil {
			return err
		}
	}
	return nil
}

// reports collects what has changed about roles.
type reports []*clusterv1.DatabaseRoleReport

// Bounds of a role's progress.
const (
	maxDrift   = 20
	maxProblem = 1000
)

func (l *reports) add(r Role, phase string, p Progress) {
	if len(p.Drift) > maxDrift {
		p.Drift = append(slices.Clone(p.Drift[:maxDrift]), "and more; see `csm db plan`")
	}
	p.Problem, p.Revived = clip.Ellipsis(p.Problem, maxProblem), clip.Ellipsis(p.Revived, maxProblem)
	if p.PasswordTime.Before(r.PasswordTime) {
		p.PasswordTime = r.PasswordTime
	}
	if status := encode(p); phase != r.phase || string(status) != r.progress {
		*l = append(*l, &clusterv1.DatabaseRoleReport{Role: r.Name, Generation: r.generation, State: phase, Status: status})
	}
}

func (s *Service) report(ctx context.Context, cluster, actor string, all reports) error {
	for _, some := range Batches(all, sizeOf) {
		if err := s.propose(ctx, cluster, actor, &clusterv1.ReportDatabaseRoles{Cluster: cluster, Reports: some}); err != nil {
			return err
		}
	}
	return nil
}

// encode is for this package's own structs, whose encoding cannot fail.
func encode(v any) []byte {
	text, _ := json.Marshal(v)
	return text
}

// awaitFor is how long a request waits for the leader. It leaves time to answer within the API's own limit.
const awaitFor = 20 * time.Second

// Await returns a role once it is neither pending nor ending, or as it is after 20 s.
func (s *Service) Await(ctx context.Context, cluster, role string) (Role, error) {
	changed := s.Store.Watch(RoleName(cluster, role))
	defer changed.Close()
	limit := s.Clock.NewTimer(awaitFor)
	defer limit.Stop()
	for {
		r, err := s.Role(ctx, cluster, role)
		if err != nil || r.State == Active || r.State == Ended {
			return r, err
		}
		select {
		case <-changed.C():
		case <-limit.Chan():
			return r, nil
		case <-ctx.Done():
			return r, nil
		}
	}
}
