package protection

import (
	"context"
	"fmt"
	"path"
	"regexp"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// ReadStores returns a node's stores by their section of cassandra.yaml.
func ReadStores(ctx context.Context, q state.Querier, node string) (map[string]*agentv1.StoreFacts, error) {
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

		if s.Store == "node" || s.Store == "internode" || nodeconfig.PeerTrustOfStore(s.Store) != nodeconfig.NoPeerCA { // these sort last
			stores[nodeconfig.InternodeSection] = s
		}
		if s.Store == "node" || s.Store == "client" {
			stores[nodeconfig.ClientSection] = s
		}
	}
	return stores, nil
}

// AllKeys returns the keys in which settings differ from Apache's file.
//
// It names the node's present stores, or else those that a migration creates. It leaves out what only the operator's own
// template knows: the type of other stores than PKCS#12, another authenticator, and the categories of their audit log.
func AllKeys(want nodeconfig.Settings, folder string, stores map[string]*agentv1.StoreFacts, ownAuditLog bool) []nodeconfig.KeyChange {
	keys := []nodeconfig.KeyChange{}
	for _, k := range nodeconfig.Changes(nodeconfig.Shipped(), want, nodeconfig.Paths{StoreFolder: folder}) {
		if len(stores) == 1 && stores[k.Section] == nil && (k.Key == "keystore" || k.Key == "truststore") {
			k.To = nodeconfig.Quote(path.Join(folder, storeOfSection[k.Section]+"-"+k.Key+".p12"))
		}

		switch store := stores[k.Section]; {
		case k.Key == "keystore" && store.GetKeystorePath() != "":
			k.To = nodeconfig.Quote(store.KeystorePath)
		case k.Key == "truststore" && store.GetTruststorePath() != "":
			k.To = nodeconfig.Quote(store.TruststorePath)
		case k.Key == "store_type" && store != nil && store.Format != agentv1.StoreFormat_STORE_FORMAT_PKCS12,
			k.Key == "included_categories" && !ownAuditLog, k.To == "" && !k.Password:
			continue
		case k.Section == nodeconfig.EnvFile: // no YAML
		case !k.Password && k.From != "" && !plainWord.MatchString(k.To) && k.Key != "authenticator": // reported by a node
			k.To = nodeconfig.Quote(k.To)
		}

		if k.Section == nodeconfig.InternodeSection && (k.Key == "keystore" || k.Key == "truststore") {
			_, ordinary := nodeconfig.SplitPeerFile(k.To)
			k.To = want.Internode.Peers.File(ordinary)
		}

		k.From = ""
		keys = append(keys, k)
	}
	return keys
}

var (
	storeOfSection = map[string]string{nodeconfig.InternodeSection: "internode", nodeconfig.ClientSection: "client"}
	plainWord      = regexp.MustCompile(`^[\w.]+$`)
)
