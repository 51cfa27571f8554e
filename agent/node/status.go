package node

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// note keeps a decision for the status and logs it when it is a new one.
func (n *Node) note(store string, a decide.Action) {
	old := n.actions[store]
	n.actions[store] = a
	if old.Do != a.Do || old.Reason != a.Reason {
		n.log.Info("decision", "store", store, "do", a.Do, "wants", a.Wants, "reason", a.Reason, "why", a.Message)
	}
}

// noteNext replaces a decision that was carried out, so that the status does not show it as pending.
func (n *Node) noteNext(store string) {
	for _, s := range n.storesNow() {
		if s.Name == store {
			n.note(store, decide.Next(n.mover.view(s)))
		}
	}
}

func (n *Node) status() nodestatus.Status {
	s := nodestatus.Status{Instance: n.o.Instance.StateName(), Config: n.o.Instance.Config, Version: term.Version,
		Mode: decide.ModeWord(n.mode()), Copied: n.folder.Copied(),
		Running: !n.presence.Down(), Unreported: len(n.folder.Reports())}
	if id := n.folder.Identity(); id != nil {
		s.Node, s.UID, s.Incarnation, s.IdentityNotAfter = id.Node, id.UID, id.Incarnation, id.Chain[0].NotAfter
		s.NodeIdentity = nodestatus.NodeIdentity(id)
	}
	if n.instErr != nil {
		s.Problem = n.instErr.Error()
	}
	s.Hold, _ = install.Held(n.o.Config.HoldFile)
	s.Links, s.Protections = n.links.linkStatus(), n.config.guard.Status()
	s.Controllers, s.Region = n.knownControllers(), n.own()
	n.mu.Lock()
	s.Link, s.Suspended, s.Released, s.Wanted = n.online, n.suspended, n.released, n.wanted
	if f := decide.InForce(n.frozenBy, n.nowLocked()); f != nil {
		s.Frozen = decide.FreezeWords(f)
	}
	n.mu.Unlock()
	if s.Link.Connected && n.client != nil {
		s.Link.Region = n.client.RegionOf(s.Link.Controller)
	}
	if n.inst != nil {
		s.WorkDir, s.Starting = n.inst.WorkDir, isStarting(n.presence, n.inst.Process, n.o.Clock.Now())
		for _, f := range n.inst.Findings {
			if f.Severity == cassandra.Error {
				s.Findings++
			}
		}
	}
	for _, st := range n.storesNow() {
		f := n.factsOf(st.Name)
		x := nodestatus.StoreStatus{Name: st.Name, Format: string(st.Format), Keystore: st.KeystorePath,
			Truststore: st.TruststorePath, State: nodestatus.StateNames[f.State],
			Generation: f.Generation, Detail: f.Detail, Leaf: hex.EncodeToString(f.LeafSha256),
			NotBefore: n.births[string(f.LeafSha256)], Next: n.actions[st.Name]}
		if f.NotAfter != nil {
			x.NotAfter = f.NotAfter.AsTime()
		}
		if k, ok := n.installer.Kept(n.site(st)); ok {
			x.Kept = &nodestatus.KeptStatus{Leaf: hex.EncodeToString(k.Leaf[:]), Path: k.Path, Until: k.Until}
		}
		if t := n.targetOf(st.Name); t != nil {
			x.Wanted = t.Generation
			x.Revoked = t.Revoked && bytes.Equal(t.LeafSha256, f.LeafSha256)
			if t.RenewAt != nil {
				x.RenewAt = t.RenewAt.AsTime()
			}
		}
		for _, a := range f.Anchors {
			x.Anchors = append(x.Anchors, hex.EncodeToString(a))
		}
		for _, p := range st.Ports {
			x.Ports = append(x.Ports, fmt.Sprintf("%s:%d", p.Address, p.Port))
		}
		s.Stores = append(s.Stores, x)
	}
	return s
}

// publish writes the status file if the status has changed.
func (n *Node) publish() {
	s := n.status()
	n.publishMetrics(s)
	s.Link.LastContact = s.Link.LastContact.Truncate(time.Minute)
	same, err := json.Marshal(s)
	if err != nil || bytes.Equal(same, n.published) {
		return
	}
	s.Updated = n.o.Clock.Now().UTC()
	data, err := json.MarshalIndent(s, "", "  ")
	if err == nil {
		err = atomicfile.Replace(filepath.Join(n.folder.Dir(), nodestatus.StatusFile), data, 0o600)
	}
	if err != nil {
		n.log.Error("failed to write the status file", "error", err)
		return
	}
	n.published = same
}

// publishMetrics writes the file when something in it has changed.
func (n *Node) publishMetrics(s nodestatus.Status) {
	text := n.mover.counters.Text(s, n.o.Clock.Now())
	if bytes.Equal(text, n.mover.counters.Written) {
		return
	}
	dir := filepath.Join(n.o.Config.StateDir, nodestatus.MetricsFolder)
	err := os.MkdirAll(dir, 0o755)
	if err == nil {
		err = atomicfile.Replace(filepath.Join(dir, s.Instance+".prom"), text, 0o644)
	}
	if err != nil {
		n.log.Error("failed to write metrics", "error", err)
		return
	}
	n.mover.counters.Written = text
}
