package migration

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/authreads"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// SecuredSettings is what the nodes' cassandra.yaml must contain in a secured cluster.
type SecuredSettings struct {
	InForce bool           `json:"inForce" doc:"if false, a node must get them only through the passes of a migration"`
	Nodes   []NodeSettings `json:"nodes"`

	NeedsPasses bool `json:"needsPasses,omitempty" doc:"no node is known to have the internode settings any more; one restart with them could split the ring"`
}

// NodeSettings are all keys in which a secured node's security settings differ from Apache's file.
type NodeSettings struct {
	Node string                `json:"node"`
	Keys []tlschange.KeyChange `json:"keys"`
}

// shipped are the settings of Apache's cassandra.yaml.
var shipped = tlschange.Settings{Internode: tlschange.Internode{Mode: "none", ClientAuth: "false"},
	Client: tlschange.Client{ClientAuth: "false"}, Authenticator: tlschange.NoLogins,
	Access: tlschange.Access{Authorizer: tlschange.NoPermissions}, AuthReads: authreads.Default}

// SecuredSettings returns the required settings. Before and during securing, it returns those after the last pass.
func (m Migrations) SecuredSettings(ctx context.Context, cluster string) (SecuredSettings, error) {
	d, err := m.readDraft(ctx, Spec{Cluster: cluster, Goal: Secure})
	if err != nil {
		return SecuredSettings{}, err
	}

	isUnderWay := d.isLive() && d.Secure != nil && !d.Back && !d.Secure.Finishing
	out := SecuredSettings{InForce: len(d.required) > 0 && !isUnderWay, Nodes: []NodeSettings{}}
	out.NeedsPasses = out.InForce && d.needsPasses()

	// The operator's own audit log keeps its categories.
	hasOurAuditLog := slices.ContainsFunc(append(d.history, d.run), func(x *run) bool { return x.Secure != nil && x.Secure.runs(StageAudit) })
	target := d.run
	if !isUnderWay {
		target = &run{Spec: d.Spec, Secure: &securing{}}
	}

	err = m.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		for i := range d.nodes {
			n := &d.nodes[i]
			want := cmp.Or(runningSettings(n), fileSettings(n), &shipped).Raised(d.required, d.facts.model)
			if !out.InForce {
				want = target.withStages(want, cmp.Or(d.member(n.Node), &member{}), tlschange.Require)
			}

			stores, err := readStores(ctx, q, n.Node)
			if err != nil {
				return err
			}
			keys := allKeys(d.inheritAuthReads(n.Node, want), pathsOf(n).StoreFolder, stores, hasOurAuditLog)
			out.Nodes = append(out.Nodes, NodeSettings{n.Node, d.withDailyFiles(n, changesOn(n, keys))})
		}
		return nil
	})
	return out, err
}

// withDailyFiles adds the key that an agent writes when it turns the audit log on. A template without it would shorten the retention.
func (d *draft) withDailyFiles(n *move.Standing, keys []tlschange.KeyChange) []tlschange.KeyChange {
	last := slices.IndexFunc(keys, func(k tlschange.KeyChange) bool {
		return k.Section == tlschange.AuditSection && k.Key == "included_categories" // only a log that CSM turns on has it
	})
	if last < 0 || d.hasOwnRetention(n) {
		return keys
	}
	return slices.Insert(keys, last+1, tlschange.DailyAuditFiles)
}

// hasOwnRetention reports whether a node's audit log has another retention than the one that CSM gives.
func (d *draft) hasOwnRetention(n *move.Standing) bool {
	if doors := n.Migration.GetDoors(); doors != nil && doors.OwnAuditRetention != nil {
		return *doors.OwnAuditRetention
	}

	at := slices.IndexFunc(d.reported, func(x reportedNode) bool { return x.name == n.Node })
	return at >= 0 && slices.ContainsFunc(d.reported[at].Findings, func(f *agentv1.Finding) bool {
		return f.Code == "audit-retention" && !older.KeepsDailyAuditFiles(f.Message)
	})
}

// readStores returns a node's stores by their section of cassandra.yaml.
func readStores(ctx context.Context, q state.Querier, node string) (map[string]*agentv1.StoreFacts, error) {
	rows, err := state.Collect(ctx, q, state.Bytes, `SELECT facts FROM stores WHERE node = ? ORDER BY store`, node)
	if err != nil {
		return nil, fmt.Errorf("read the stores of %s: %w", node, err)
	}

	stores := map[string]*agentv1.StoreFacts{}
	for _, data := range rows {
		s := &agentv1.StoreFacts{}
		if err := proto.Unmarshal(data, s); err != nil {
			return nil, fmt.Errorf("read a store of %s: %w", node, err)
		}

		if s.Store == "node" || s.Store == "internode" || tlschange.PeerTrustOfStore(s.Store) != tlschange.NoPeerCA { // these sort last
			stores[tlschange.InternodeSection] = s
		}
		if s.Store == "node" || s.Store == "client" {
			stores[tlschange.ClientSection] = s
		}
	}
	return stores, nil
}

// allKeys names the node's present stores, or else those that a migration creates. It leaves out what only the operator's own
// template knows: the type of other stores than PKCS#12, another authenticator, and the categories of their audit log.
func allKeys(want tlschange.Settings, folder string, stores map[string]*agentv1.StoreFacts, ownAuditLog bool) []tlschange.KeyChange {
	keys := []tlschange.KeyChange{}
	for _, k := range tlschange.Changes(shipped, want, tlschange.Paths{StoreFolder: folder}) {
		if len(stores) == 1 && stores[k.Section] == nil && (k.Key == "keystore" || k.Key == "truststore") {
			k.To = tlschange.Quote(path.Join(folder, storeOfSection[k.Section]+"-"+k.Key+".p12"))
		}

		switch store := stores[k.Section]; {
		case k.Key == "keystore" && store.GetKeystorePath() != "":
			k.To = tlschange.Quote(store.KeystorePath)
		case k.Key == "truststore" && store.GetTruststorePath() != "":
			k.To = tlschange.Quote(store.TruststorePath)
		case k.Key == "store_type" && store != nil && store.Format != agentv1.StoreFormat_STORE_FORMAT_PKCS12,
			k.Key == "included_categories" && !ownAuditLog, k.To == "" && !k.Password:
			continue
		case !k.Password && k.From != "" && !plainWord.MatchString(k.To) && k.Key != "authenticator": // reported by a node
			k.To = tlschange.Quote(k.To)
		}

		if k.Section == tlschange.InternodeSection && (k.Key == "keystore" || k.Key == "truststore") {
			_, ordinary := tlschange.SplitPeerFile(k.To)
			k.To = want.Internode.Peers.File(ordinary)
		}

		k.From = ""
		keys = append(keys, k)
	}
	return keys
}

var (
	storeOfSection = map[string]string{tlschange.InternodeSection: "internode", tlschange.ClientSection: "client"}
	plainWord      = regexp.MustCompile(`^[\w.]+$`)
)
