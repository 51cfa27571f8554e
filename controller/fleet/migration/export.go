package migration

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"

	"google.golang.org/protobuf/proto"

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
	spec := Spec{Cluster: cluster, Goal: Secure}
	if err := m.checkUpgraded(spec); err != nil {
		return SecuredSettings{}, err
	}

	spec, _, err := m.withDoors(ctx, spec)
	if err != nil {
		return SecuredSettings{}, err
	}

	return state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (out SecuredSettings, err error) {
		r, _, err := planFromState(ctx, q, spec, m.Clock.Now())
		if err != nil {
			return out, err
		}
		f, err := readFactsWithoutClients(ctx, q, spec, m.Clock.Now())
		if err != nil {
			return out, err
		}
		earlier, err := endedRuns(ctx, q, cluster)
		if err != nil {
			return out, err
		}
		retentions, err := readOwnRetentions(ctx, q, cluster)
		if err != nil {
			return out, err
		}
		ownAuditLog := slices.ContainsFunc(append(earlier, r), func(x *run) bool { return x.Secure != nil && x.Secure.runs(StageAudit) })

		underWay := r.name != "" && r.Secure != nil && !r.Back && !r.Secure.Finishing
		out = SecuredSettings{InForce: len(f.required) > 0 && !underWay, Nodes: []NodeSettings{}}
		out.NeedsPasses = out.InForce && f.needsPasses()
		for i := range f.nodes {
			n := &f.nodes[i]
			want := cmp.Or(runningSettings(n), fileSettings(n), &shipped).Raised(f.required, f.model)
			if underWay {
				want = r.Secure.settingsAt(want, tlschange.Require)
			} else if !out.InForce {
				want = new(securing).settingsAt(want, tlschange.Require)
			}
			if !out.InForce && r.Secure != nil {
				want = r.member(n.Node).withLocalLogins(r.withDoors(want, tlschange.Require), tlschange.Require)
			}
			want = f.inheritAuthReads(n.Node, want)

			stores, err := readStores(ctx, q, n.Node)
			if err != nil {
				return out, err
			}
			keys := changesOn(n, allKeys(want, pathsOf(n).StoreFolder, stores, ownAuditLog))
			out.Nodes = append(out.Nodes, NodeSettings{n.Node, retentions.withDailyFiles(n.Node, keys)})
		}
		return out, nil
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
