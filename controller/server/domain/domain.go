// Package domain puts the services that features share on top of a state. A running controller, init, a restore, a
// drill and the tests all use the same assembly.
package domain

import (
	"context"
	"crypto/rand"
	"log/slog"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/access/residency/sealing"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/tlstickets"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivering"
	"github.com/cassandra-security-manager/csm/controller/ledger/cassandra"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/signqueue"
	"github.com/cassandra-security-manager/csm/controller/pki/outage"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/grouping"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/effect"
	"github.com/cassandra-security-manager/csm/controller/server/metrics"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Domain holds the services that one controller runs on top of its state.
type Domain struct {
	Store *state.Store
	Log   state.Log
	// Sealing is the part of Log that seals the data of bound tenants. It is nil without a quorum.
	Sealing     *sealing.Log
	Keyring     *keyring.Keyring
	Authorities *authority.Authorities
	Publisher   *revocation.Publisher
	Ledger      ledger.Ledger
	Archive     *archive.Archive
	Keyspace    *keyspace.Keyspace
	Issuance    *issuance.Issuance
	Outages     *outage.Watch
	Handout     *serverkeys.Handout
	Rules       *rules.Rulebooks
	Turns       *signqueue.Queue
	Fleet       *registry.Fleet
	Joining     *joining.Joining
	Rollouts    *rollout.Rollouts
	Rotations   *rotation.Rotations
	SystemCA    *systemca.Rotations
	People      *access.People
	Grace       *grace.Grace
	Tickets     *tlstickets.Tickets
	Metrics     *metrics.Metrics

	quorum Quorum
}

// Quorum is what the domain needs of the controllers. *consensus.Node implements it.
type Quorum interface {
	state.Log
	archive.Peers
	revocation.Replica
	registry.Controllers
	RegionOf(controller string) string
	Health() consensus.Health
}

// OpenStore opens the replicated state, which must be new or have passed consensus.Prepare. Prepare reads the whole
// state after an unclean stop, so OpenStore skips that check. The state may still need its conversion.
func OpenStore(ctx context.Context, cfg settings.Config, in datadir.Installation, modules []state.Module, fatal func(error),
	log *slog.Logger) (*state.Store, error) {
	return state.Open(ctx, state.Options{
		Dir: datadir.Dir(cfg.DataDir).Path("state"), ClusterID: in.SystemID, NodeID: in.NodeID,
		Modules: modules, Logger: log, Fatal: fatal, Checked: true, MayBeBelowFloor: true,
	})
}

// ConsensusConfig returns this controller's consensus configuration, without a listener. Prepare does not need one.
func ConsensusConfig(cfg settings.Config, in datadir.Installation, id *datadir.Identity, kek *keyring.KEK, fatal func(error),
	log *slog.Logger) (consensus.Config, error) {
	key, err := datadir.KeyHash(id.Key.Public())
	if err != nil {
		return consensus.Config{}, err
	}
	return consensus.Config{
		DataDir: cfg.DataDir, ClusterID: in.SystemID, NodeID: in.NodeID, Name: in.Name,
		Region: cfg.Region, Zone: cfg.Zone, Advertise: cfg.ClusterAddress(), Peers: cfg.JoinPeers,
		Agents: cfg.AgentsAddress(), Reader: !cfg.Votes,
		Identity:  consensus.Identity{Certificate: id.Certificate, Roots: id.Roots, TrustDomain: in.TrustDomain(), Key: key},
		KEKPublic: kek.Public(), Version: term.Version, Profile: consensus.Profile(cfg.Timers),
		Fatal: fatal, StallLimit: cfg.DiskStallLimit, Logger: log,
	}, nil
}

// Assemble puts the domain packages on top of a store and a quorum.
func Assemble(cfg settings.Config, in datadir.Installation, kek *keyring.KEK, store *state.Store, node Quorum,
	clock clockwork.Clock) *Domain {
	m := metrics.New()
	// Requests over REST carry their correlation, reason and idempotency into the log; other proposals pass unchanged.
	sealed := sealing.NewLog(store, m.Timed(grouping.New(node, store)))
	log := effect.Guard(rest.Log(sealed), store, approval.New(store, sealed, clock))
	d := AssembleOn(cfg, keyring.New(store, log, kek, in.Name), store, log, m, clock)
	d.quorum, d.Sealing, sealed.Keyring = node, sealed, d.Keyring
	d.Archive.Peers, d.Archive.Holders = node, sealed.Holders
	d.Archive.Store = archive.Mirror{Folder: archive.FolderIn(cfg.DataDir), Peers: node}
	d.Fleet.SetReachable(node)
	d.Fleet.Regions(node.RegionOf)
	d.Publisher.JudgeClock(d.JudgeClock)
	d.Publisher.JudgeState(node)
	return d
}

// JudgeClock returns an error if this controller's clock is known to be wrong.
func (d *Domain) JudgeClock() error {
	if d.quorum == nil { // a private copy of the state has no other clock
		return nil
	}
	if f := d.quorum.Health().ClockWrong; f != nil {
		return f
	}
	return nil
}

// AssembleOn is like Assemble but takes any log: a quorum's, or one that writes to a private copy of the state.
func AssembleOn(cfg settings.Config, ring *keyring.Keyring, store *state.Store, log state.Log, m *metrics.Metrics,
	clock clockwork.Clock) *Domain {
	ring.SetRegion(cfg.Region)
	d := &Domain{Store: store, Log: log, Keyring: ring, Metrics: m}
	d.Authorities = authority.New(store, log, d.Keyring, clock, rand.Reader,
		authority.Options{Addresses: cfg.AddressesIn(store), NameResponder: cfg.PKIOCSP, KeepIssuers: !cfg.CARenewal})
	d.Outages = &outage.Watch{Authorities: d.Authorities, Store: store, Clock: clock, Region: cfg.Region, JudgeClock: d.JudgeClock}
	d.Publisher = revocation.New(d.Authorities, store, ring, clock, rand.Reader,
		revocation.Options{MaxStateAge: cfg.PKIMaxStateAge, RestoredAt: restoredAt})
	d.Keyspace = keyspace.New(cfg.Ledger, cassandra.Table, archivering.Table)
	d.Archive = archive.New(archive.Options{State: store, Log: log, Store: archive.FolderIn(cfg.DataDir), Keys: ring, Clock: clock})
	certificates := ledger.NewReplicated(store, clock).WithArchive(d.Archive).WithSealed(sealing.Reader{Store: store, Keyring: ring})
	certificates = certificates.WithBodies(&cassandra.Store{Keyspace: d.Keyspace, State: store, Keys: ring})
	d.Ledger, d.Archive.Complete = certificates, certificates.CompleteArchived
	d.Turns = signqueue.New(signqueue.Options{Rate: cfg.Signer.RateLimit, Clock: clock, Observe: d.Metrics.ObserveTurn})
	d.Rules = rules.New(store, log, clock, issuance.Bases)
	d.Fleet = registry.New(store, log, clock, d.anchors)
	d.Fleet.Revocations(lookup.IsRevoked)
	d.Fleet.FollowRuns(securing.ReadSteps)
	d.Issuance = issuance.New(d.Authorities, log, clock, rand.Reader,
		issuance.Options{HourlyCap: cfg.Limits.CertificatesPerHour,
			Observe: d.Metrics.ObserveIssue, Turns: d.Turns, Outcome: d.Outages.Note,
			SkipsClockCheck: func() bool { return store.IsStuckAhead(clock.Now()) && d.JudgeClock() == nil },
			Rules:           d.Rules, Facts: ruleFacts(store, certificates, d.Fleet)})
	d.Handout = serverkeys.New(store, log, d.Keyring, clock)
	d.Joining = joining.New(store, log, clock)
	d.Rollouts = rollout.New(store, log, clock)
	d.Rotations = rotation.New(store, log, clock, rotation.Rollouts{})
	d.Rotations.Peers = d.Authorities
	d.SystemCA = systemca.New(store, log, clock, d.Authorities)
	d.People = access.New(store, log)
	d.Grace = grace.New(store, log, clock)
	d.Tickets = tlstickets.New(store, log, d.Keyring, clock)
	return d
}

// anchors are the DER roots of an authority, as fleet puts them into a cluster's trust bundle.
func (d *Domain) anchors(ctx context.Context, name string) ([][]byte, error) {
	if a, err := d.Authorities.Get(ctx, name); err == nil && a.HasNoKey() {
		return nil, authority.ErrNoKey(name)
	}
	certs, err := d.Authorities.Anchors(ctx, name)
	return datadir.RawCertificates(certs), err
}

// ruleFacts gives templates and policies access to earlier certificates, nodes and clusters.
func ruleFacts(store *state.Store, l *ledger.Replicated, f *registry.Fleet) issuance.Facts {
	return issuance.Facts{
		Ledger: l,
		Node: func(ctx context.Context, name string) (policy.Node, error) {
			n, err := f.GetNode(ctx, name)
			i := n.Instance
			return policy.Node{Name: resource.Last(name), Datacenter: i.Datacenter, Rack: i.Rack, Cassandra: i.Version}, err
		},
		HasCluster: f.HasCluster,
		NodeName: func(ctx context.Context, tenant string, names []string) (string, error) {
			if !store.InForce(state.Release13) { // until then, no operator can make an exception
				return "", nil
			}
			return state.Read(ctx, store, func(ctx context.Context, q state.Querier) (string, error) {
				return nodenames.FirstTaken(ctx, q, tenant, names)
			})
		},
	}
}

// restoredAt implements revocation.Options.RestoredAt.
func restoredAt(ctx context.Context, q state.Querier) (uint64, error) {
	era, err := members.LastEra(ctx, q)
	return era.Index, err
}
