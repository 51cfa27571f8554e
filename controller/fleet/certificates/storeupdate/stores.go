package storeupdate

import (
	"bytes"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ReportStores records a node's stores. A new store gets its first generation. A store that cassandra.yaml no longer
// names is deleted, unless it is moving.
//
// ReportStores ignores facts that are older than the stored ones, unless begins marks the first report of a stream.
func ReportStores(a *state.Apply, n fleetdb.Node, encoded [][]byte, begins bool) error {
	if len(encoded) == 0 {
		return nil
	}
	changed := false
	var seen []string
	for _, b := range encoded {
		var s agentv1.StoreFacts
		if err := proto.Unmarshal(b, &s); err != nil {
			return fault.Wrap(err, fault.Invalid, "bad-facts", "a store's facts cannot be read")
		}
		if err := resource.CheckID("store", s.Store); err != nil {
			return err
		}
		seen = append(seen, s.Store)
		isNew, err := reportStore(a, n, &s, b, begins)
		if err != nil {
			return err
		}
		changed = changed || isNew
	}
	gone, err := forgetStores(a, n, seen)
	if err != nil || !(changed || gone) {
		return err
	}
	_, err = a.Exec(`UPDATE nodes SET changed = ? WHERE name = ?`, a.Index, n.Name)
	fleetdb.SignalTarget(a, n.Name)
	return err
}

// StoresRecorded reports whether ReportStores would change nothing.
func StoresRecorded(ctx context.Context, q state.Querier, node string, encoded [][]byte) (bool, error) {
	if len(encoded) == 0 {
		return true, nil
	}
	same, err := state.Collect(ctx, q, func(r state.Scanner) (bool, error) {
		var held fleetdb.Store
		var facts []byte
		var s agentv1.StoreFacts
		err := r.Scan(&facts, &held.State, &held.Proven)
		return fleetdb.Contains(encoded, facts) && proto.Unmarshal(facts, &s) == nil && reportableState(&s, held) == held.State, err
	}, `SELECT facts, state, proven_sha256 FROM stores WHERE node = ?`, node)
	return len(same) == len(encoded) && !slices.Contains(same, false), err
}

func reportStore(a *state.Apply, n fleetdb.Node, s *agentv1.StoreFacts, facts []byte, begins bool) (isNew bool, err error) {
	held, known, err := fleetdb.ReadStore(a, n.Name, s.Store)
	if err != nil || known && !begins && s.Age < held.Age() {
		return false, err
	}
	if !known {
		if _, err := a.Exec(`INSERT INTO stores (name, node, store, generation, installed, reason, state, not_after_ms, renew_at_ms, unproved)
			VALUES (?,?,?,?,0,'first seen',0,0,0,0)`, resource.Store(n.Name, s.Store), n.Name, s.Store, a.Index); err != nil {
			return false, err
		}
	}
	return !known, writeFacts(a, n, s, facts, reportableState(s, held))
}

// reportableState returns the state that a report may set. Only a move can make a store proven, never a report alone.
func reportableState(s *agentv1.StoreFacts, held fleetdb.Store) agentv1.InstallState {
	if s.State == agentv1.InstallState_INSTALL_STATE_PROVEN && (len(held.Proven) == 0 || !bytes.Equal(held.Proven, s.LeafSha256)) {
		return agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
	}
	return s.State
}

// writeFacts records the agent's facts about a store. It deletes the proofs that were made with another truststore.
func writeFacts(a *state.Apply, n fleetdb.Node, s *agentv1.StoreFacts, facts []byte, to agentv1.InstallState) error {
	if err := forgetProofs(a, n.Name, s.Store, s.TruststoreSha256); err != nil {
		return err
	}
	_, err := a.Exec(`UPDATE stores SET state = ?, keystore_sha256 = ?, truststore_sha256 = ?, leaf_sha256 = ?, not_after_ms = ?, facts = ? WHERE name = ?`,
		int(to), s.KeystoreSha256, s.TruststoreSha256, s.LeafSha256, fleetdb.UnixMillis(s.NotAfter), facts, resource.Store(n.Name, s.Store))
	return err
}

// ForgetStores deletes the stores of a node whose cassandra.yaml names none. ReportStores cannot do that, because an
// agent that fails to read the file also reports no stores.
func ForgetStores(a *state.Apply, node string) error {
	gone, err := forgetStores(a, fleetdb.Node{Name: node}, nil)
	if gone { // the generation of the node's target must not decrease
		_, err = a.Exec(`UPDATE nodes SET changed = ? WHERE name = ?`, a.Index, node)
	}
	return err
}

func forgetStores(a *state.Apply, n fleetdb.Node, seen []string) (bool, error) {
	held, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT store FROM stores WHERE node = ? ORDER BY store`, n.Name)
	if err != nil {
		return false, err
	}
	gone := false
	for _, h := range held {
		if slices.Contains(seen, h) {
			continue
		}
		res, err := a.Exec(`DELETE FROM stores WHERE name = ? AND NOT EXISTS (SELECT 1 FROM moves WHERE node = ? AND store = ? AND state = ?)`,
			resource.Store(n.Name, h), n.Name, h, fleetdb.MoveOpen)
		if err != nil {
			return false, err
		}
		if k, err := res.RowsAffected(); err != nil {
			return false, err
		} else if k > 0 {
			gone = true
			if err := forgetProofs(a, n.Name, h, nil); err != nil {
				return false, err
			}
		}
	}
	return gone, nil
}
