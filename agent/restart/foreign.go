package restart

import (
	"bytes"
	"crypto/x509"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// checkForeignFiles refuses files at the paths of the fresh stores that would break the node. The agent replaces no file that it
// has not written, so Cassandra would load them. used are the stores in service.
//
// knowsPasswords is false if an operator has yet to write the passwords of the fresh stores.
func (r *Runner) checkForeignFiles(fresh, used []*cassandra.Store, knowsPasswords bool) error {
	if r.HasInstalled == nil || r.keys != nil { // a secured node gets its own stores back
		return nil
	}

	var causes, files []string
	for _, s := range withPeerStores(fresh) {
		found := unusedFiles(s, used)
		if len(found) == 0 || r.HasInstalled(s.Name) {
			continue
		}
		if cause := r.whyBreaking(s, knowsPasswords); cause != "" {
			causes, files = append(causes, cause), append(files, found...)
		}
	}
	if len(files) == 0 {
		return nil
	}

	return errBlocked("Cassandra would load stores that this agent did not write: "+causes[0],
		"correct them and name them in cassandra.yaml with their passwords, or move these unused files away: "+strings.Join(files, " "))
}

// withPeerStores adds the store that takes the place of each ordinary one if the cluster gets a peer CA.
func withPeerStores(stores []*cassandra.Store) []*cassandra.Store {
	const peers = nodeconfig.OnlyPeerCA
	if slices.ContainsFunc(stores, func(s *cassandra.Store) bool { return s.PeerTrust() != nodeconfig.NoPeerCA }) {
		return stores
	}

	all := slices.Clone(stores)
	for _, s := range stores {
		all = append(all, &cassandra.Store{Name: peers.Store(), KeystorePath: peers.File(s.KeystorePath),
			TruststorePath: peers.File(s.TruststorePath)})
	}
	return all
}

// unusedFiles returns the files of a store that exist, and that belong to no store in service.
func unusedFiles(s *cassandra.Store, used []*cassandra.Store) (files []string) {
	for _, path := range []string{s.KeystorePath, s.TruststorePath} {
		isUsed := slices.ContainsFunc(used, func(u *cassandra.Store) bool { return path == u.KeystorePath || path == u.TruststorePath })
		if _, err := os.Stat(path); err == nil && !isUsed {
			files = append(files, path)
		}
	}
	return files
}

// whyBreaking says why a node does not work with the files of a store, or returns "". Whether the other nodes trust them is
// for the handshakes before the second pass to show.
func (r *Runner) whyBreaking(s *cassandra.Store, knowsPasswords bool) string {
	if s.PeerTrust() != nodeconfig.NoPeerCA {
		return s.KeystorePath + " must come from this cluster's peer CA"
	}

	key, anchors, err := openStore(s)
	switch {
	case fault.HasReason(err, "wrong-password") && !knowsPasswords:
		return ""
	case err != nil:
		return fault.From(err).Message
	case isNodeOfCSM(key.Leaf()) && !r.hasOwnAnchor(anchors):
		return s.KeystorePath + " is from another system of CSM, such as an earlier trial, and would refuse the certificates of this one"
	}

	for _, p := range s.Check(key, anchors, keystore.Expect{Now: r.Now()}) {
		if p.Fatal && p.Code != "leaf-is-ca" { // openssl marks a self-signed certificate as a CA
			return s.KeystorePath + ": " + p.Message
		}
	}
	return ""
}

// openStore reads both files as Cassandra would.
func openStore(s *cassandra.Store) (*keystore.KeyStore, []*x509.Certificate, error) {
	keyData, err := os.ReadFile(s.KeystorePath)
	if err != nil {
		return nil, nil, errUnopened(err, s.KeystorePath)
	}
	trustData, err := os.ReadFile(s.TruststorePath)
	if err != nil {
		return nil, nil, errUnopened(err, s.TruststorePath)
	}

	key, err := keystore.DecodeKeyStore(s.Format, keyData, s.KeystorePassword)
	if err != nil {
		return nil, nil, errUnopened(err, s.KeystorePath)
	}
	anchors, err := keystore.DecodeTrustStore(s.Format, trustData, s.TruststorePassword)
	if err != nil {
		return nil, nil, errUnopened(err, s.TruststorePath)
	}
	return key, anchors, nil
}

func errUnopened(err error, path string) error {
	if os.IsNotExist(err) {
		return fault.New(fault.NotFound, "no-store", "%s is missing, and the agent does not complete another program's store", path)
	}
	if os.IsPermission(err) {
		return fault.New(fault.Unavailable, "store-unreadable", "the agent may not read %s", path)
	}

	f := fault.From(err)
	return fault.New(fault.Invalid, f.Reason, "%s: %s", path, f.Message)
}

func isNodeOfCSM(leaf *x509.Certificate) bool {
	return leaf != nil && slices.ContainsFunc(leaf.URIs, func(uri *url.URL) bool {
		id, err := identity.Parse(uri.String())
		return err == nil && id.Kind == identity.Node && strings.HasSuffix(id.TrustDomain, ".csm")
	})
}

func (r *Runner) hasOwnAnchor(anchors []*x509.Certificate) bool {
	return slices.ContainsFunc(r.Anchors(), func(own []byte) bool {
		return slices.ContainsFunc(anchors, func(a *x509.Certificate) bool { return bytes.Equal(a.Raw, own) })
	})
}

// checkNewStores applies the plan's rule to the stores that the step's restart would bring into service.
func (r *Runner) checkNewStores(file *cassandra.Instance) error {
	before := r.Step.Before
	if before == nil {
		return nil
	}
	hasTLS := func(p cassandra.Port) bool {
		if p.Kind == agentv1.PortKind_PORT_KIND_INTERNODE {
			return before.Internode.AcceptsTLS()
		}
		return before.Client.AcceptsTLS()
	}

	var fresh, used []*cassandra.Store
	for _, s := range file.Stores {
		if slices.ContainsFunc(s.Ports, hasTLS) {
			used = append(used, s)
		} else {
			fresh = append(fresh, s)
		}
	}
	return r.checkForeignFiles(fresh, used, true)
}

// checkEdit refuses an edit that names stores with which a crashed Cassandra would not come back. The helper reports other faults.
func (r *Runner) checkEdit(want nodeconfig.Settings) error {
	data, have, err := r.readConfig()
	if err != nil || have.Internode.AcceptsTLS() && have.Client.AcceptsTLS() {
		return nil //nolint:nilerr // the helper reports it
	}

	data, err = r.Site.edited(data, want, r.trialPassword())
	if err != nil {
		return nil //nolint:nilerr // the helper reports it
	}
	after, err := r.Site.Read.Parse(r.Site.Config, data)
	if err != nil {
		return nil //nolint:nilerr // the helper reports it
	}
	return r.checkNewStores(after)
}
