package node

import (
	"bytes"
	"context"
	"crypto/tls"
	"log/slog"
	"os"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/join"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// forgetKept removes the saved keystore of another CA once the controllers name exactly its leaf as no longer needed.
func (n *Node) forgetKept(ctx context.Context, s *cassandra.Store) {
	t := n.targetOf(s.Name)
	if !t.GetKeptDone() {
		return
	}
	k, ok := n.installer.Kept(n.site(s))
	if !ok || !bytes.Equal(k.Leaf[:], t.KeptSha256) {
		return
	}
	if err := n.installer.Forget(ctx, n.site(s), k.Leaf); err != nil {
		level := slog.LevelWarn
		if fault.Is(err, fault.Refused) {
			level = slog.LevelDebug // held or frozen
		}
		n.log.Log(ctx, level, "failed to remove the saved previous keystore; will retry", "store", s.Name, "path", k.Path,
			"reason", fault.From(err).Reason, "error", err)
		return
	}
	n.log.Info("removed the stored copy of the previous certificate: the rotation has finished, or the certificate is in use again",
		"store", s.Name, "path", k.Path)
}

// cassandraKey is the certificate and key that Cassandra uses today: of the internode store where there are two.
func (n *Node) cassandraKey() (*tls.Certificate, error) {
	for _, s := range n.storesNow() {
		return install.Certificate(s)
	}
	return nil, fault.New(fault.NotFound, "no-store", "cassandra.yaml names no keystore, so there is no key to prove").
		Do("join this node by a token: `csm cluster join-command`")
}

// certificateRequest returns the names that the node requests when it joins: its configured name or host name, the addresses that its
// certificates need, and the DNS names in its current certificate. A pod gets its DNS name from its rule instead.
func (n *Node) certificateRequest(j config.Join) join.Request {
	w := join.Request{Node: j.Node}
	if w.Node == "" {
		host, _ := os.Hostname()
		w.Node = hostLabel(host)
		if n.o.Instance.Name != "" {
			w.Node = hostLabel(host) + "-" + n.o.Instance.Name
		}
	}
	for _, s := range n.storesNow() {
		need := n.inst.RequiredNamesFor(s.Name)
		w.Names.IPs = append(w.Names.IPs, need.IPs...)
		w.Names.DNS = append(w.Names.DNS, need.DNS...)
		if c, err := install.Certificate(s); err == nil && j.Method != join.Kubernetes {
			w.Names.DNS = append(w.Names.DNS, carried(c)...)
		}
	}
	if j.Method == join.Kubernetes && n.inst != nil && len(n.inst.Stores) == 0 { // a ring without TLS can be observed
		w.Names.IPs = n.inst.RequiredNamesFor(cassandra.StoreInternode).IPs
	}
	if names, err := w.Names.Normalise(); err == nil {
		w.Names = names
	}
	return w
}

// carried returns the DNS names of c that CSM could issue. It skips wildcards and malformed names.
func carried(c *tls.Certificate) (out []string) {
	if c.Leaf == nil {
		return nil
	}
	for _, d := range certificate.OfCertificate(c.Leaf).DNS {
		if n, err := certificate.ParseNames([]string{d}, nil, nil); err == nil && !strings.Contains(d, "*") {
			out = append(out, n.DNS...)
		}
	}
	return out
}

// hostLabel derives a valid node name from the first label of a host name.
func hostLabel(host string) string {
	label, _, _ := strings.Cut(strings.ToLower(host), ".")
	label = strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r == '-' || r == '_' {
			return r
		}
		return '-'
	}, label)
	label = strings.Trim(label[:min(len(label), 63)], "-_")
	if resource.CheckID("node", label) != nil {
		return "node"
	}
	return label
}
