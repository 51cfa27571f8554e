package server

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"log/slog"
	"net"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation"
	"github.com/cassandra-security-manager/csm/controller/inventory/archive"
	"github.com/cassandra-security-manager/csm/controller/inventory/ledger"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/tlstickets"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/signqueue"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/controller/pki/systemca"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// domain holds the services that one controller runs on top of its state.
type domain struct {
	store       *state.Store
	log         state.Log
	node        *consensus.Node
	keyring     *keyring.Keyring
	authorities *authority.Authorities
	ledger      ledger.Ledger
	archive     *archive.Archive
	issuance    *issuance.Issuance
	handout     *serverkeys.Handout
	rules       *rules.Rulebooks
	turns       *signqueue.Queue
	fleet       *fleet.Fleet
	joining     *joining.Joining
	rollouts    *rollout.Rollouts
	rotations   *rotation.Rotations
	systemCA    *systemca.Rotations
	people      *access.People
	grace       *grace.Grace
	tickets     *tlstickets.Tickets
	metrics     *metrics
}

// openStore opens the replicated state, which must be new or have passed consensus.Prepare. Prepare reads the whole
// state after an unclean stop, so openStore skips that check.
func openStore(ctx context.Context, cfg Config, in installation, fatal func(error), log *slog.Logger) (*state.Store, error) {
	return state.Open(ctx, state.Options{
		Dir: dataDir(cfg.DataDir).path("state"), ClusterID: in.SystemID, NodeID: in.NodeID,
		Modules: Modules(), Logger: log, Fatal: fatal, Checked: true,
	})
}

// consensusConfig returns this controller's consensus configuration, without a listener. Prepare does not need one.
func consensusConfig(cfg Config, in installation, id *identityHolder, kek *keyring.KEK, fatal func(error),
	log *slog.Logger) (consensus.Config, error) {
	key, err := keyHash(id.key.Public())
	if err != nil {
		return consensus.Config{}, err
	}
	return consensus.Config{
		DataDir: cfg.DataDir, ClusterID: in.SystemID, NodeID: in.NodeID, Name: in.Name,
		Region: cfg.Region, Zone: cfg.Zone, Advertise: cfg.ClusterAddress(), Peers: cfg.JoinPeers,
		Agents: cfg.agentsAddress(), Reader: !cfg.Votes,
		Identity:  consensus.Identity{Certificate: id.certificate, Roots: id.roots, TrustDomain: in.trustDomain(), Key: key},
		KEKPublic: kek.Public(), Version: cli.Version, Profile: consensus.Profile(cfg.Timers),
		Fatal: fatal, Logger: log,
	}, nil
}

// listen opens a TCP listener. Its error names the configuration key to change.
func listen(key, addr string) (net.Listener, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "listen", "cannot listen on %s (%s)", addr, key).
			Do("stop what uses the port, or set %s in controller.yaml", key)
	}
	return l, nil
}

// assemble puts the domain packages on top of a store and a quorum.
func assemble(cfg Config, in installation, kek *keyring.KEK, store *state.Store, node *consensus.Node) *domain {
	m := newMetrics()
	// Requests over REST carry their correlation, reason and idempotency into the log; other proposals pass unchanged.
	log := rest.Log(timedLog{node, m.commit})
	d := assembleOn(cfg, keyring.New(store, log, kek, in.Name), store, log, m)
	d.node = node
	d.archive.Store = archive.Mirror{Folder: archive.FolderIn(cfg.DataDir), Peers: node}
	d.fleet.Holders(node.Answers)
	d.fleet.Regions(node.RegionOf)
	d.authorities.JudgeClock(d.judgeClock)
	d.authorities.JudgeState(node)
	return d
}

// judgeClock returns an error if this controller's clock is known to be wrong.
func (d *domain) judgeClock() error {
	if f := d.node.Health().ClockWrong; f != nil {
		return f
	}
	return nil
}

// assembleOn is like assemble but takes any log: a quorum's, or one that writes to a private copy of the state.
func assembleOn(cfg Config, ring *keyring.Keyring, store *state.Store, log state.Log, m *metrics) *domain {
	clock := clockwork.NewRealClock()
	d := &domain{store: store, log: log, keyring: ring, metrics: m}
	d.authorities = authority.New(store, log, d.keyring, clock, rand.Reader,
		authority.Options{Addresses: cfg.addressesIn(store), NameResponder: cfg.PKIOCSP, KeepIssuers: !cfg.CARenewal,
			AllowBenchmark: benchmark,
			MaxStateAge:    cfg.PKIMaxStateAge, RestoredAt: restoredAt})
	d.archive = archive.New(archive.Options{State: store, Log: log, Store: archive.FolderIn(cfg.DataDir), Keys: ring, Clock: clock})
	certificates := ledger.NewReplicated(store, clock).WithArchive(d.archive)
	d.ledger = certificates
	d.turns = signqueue.New(signqueue.Options{Rate: cfg.Signer.RateLimit, Clock: clock, Observe: d.metrics.observeTurn})
	d.rules = rules.New(store, log, clock, issuance.Bases)
	d.issuance = issuance.New(d.authorities, log, clock, rand.Reader,
		issuance.Options{AllowBenchmark: benchmark, HourlyCap: hourlyCap, Observe: d.metrics.observeIssue, Turns: d.turns,
			Rules: d.rules, Facts: RuleFacts(certificates, func() *fleet.Fleet { return d.fleet })})
	d.handout = serverkeys.New(store, log, d.keyring, clock)
	d.fleet = fleet.New(store, log, clock, d.anchors)
	d.fleet.Revocations(ledger.IsRevoked)
	d.joining = joining.New(store, log, clock)
	d.rollouts = rollout.New(store, log, clock)
	d.rotations = rotation.New(store, log, clock, rotation.Rollouts{})
	d.systemCA = systemca.New(store, log, clock, d.authorities)
	d.people = access.New(store, log)
	d.grace = grace.New(store, log, clock)
	d.tickets = tlstickets.New(store, log, d.keyring, clock)
	return d
}

// anchors are the DER roots of an authority, as fleet puts them into a cluster's trust bundle.
func (d *domain) anchors(ctx context.Context, authority string) ([][]byte, error) {
	certs, err := d.authorities.Anchors(ctx, authority)
	return raw(certs), err
}

func raw(certs []*x509.Certificate) [][]byte {
	var out [][]byte
	for _, c := range certs {
		out = append(out, c.Raw)
	}
	return out
}

// RuleFacts gives templates and policies access to earlier certificates, nodes and clusters.
func RuleFacts(l *ledger.Replicated, f func() *fleet.Fleet) issuance.Facts {
	return issuance.Facts{
		Ledger: l,
		Node: func(ctx context.Context, name string) (policy.Node, error) {
			n, err := f().GetNode(ctx, name)
			i := n.Instance
			return policy.Node{Name: resource.Last(name), Datacenter: i.Datacenter, Rack: i.Rack, Cassandra: i.Version}, err
		},
		HasCluster: func(ctx context.Context, name string) (bool, error) { return f().HasCluster(ctx, name) },
	}
}
