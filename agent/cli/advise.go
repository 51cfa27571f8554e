package cli

import (
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// advise reports the problems of one store. None of them blocks Cassandra's start.
func advise(i *cassandra.Instance, s *cassandra.Store, f *agentv1.StoreFacts, last nodestatus.Status, now time.Time) (out []ensured) {
	add := func(fatal bool, code, message, remedy string) {
		out = append(out, ensured{Fatal: fatal, Code: code, Message: message, Remedy: remedy})
	}
	if s.KeystorePath == "" {
		for _, f := range i.Findings {
			if f.Store == s.Name && f.Code == "relative-path" {
				add(false, f.Code, f.Message, f.Remedy)
				return out
			}
		}
	}
	ks, anchors, err := readPair(s)
	switch {
	case err != nil:
		e := fault.From(err)
		add(true, e.Reason, e.Message, e.Remedy)
		return out
	case ks == nil || anchors == nil && !s.TrustUnused && s.TruststorePath != "":
		missing := s.KeystorePath
		if ks != nil {
			missing = s.TruststorePath
		}
		add(true, "store-absent", missing+" does not exist", "start csm-agent and wait until `csm-agent status` says installed-unproven")
		return out
	}
	for _, p := range s.Check(ks, anchors, keystore.Expect{Now: now, Names: i.RequiredNamesFor(s.Name)}) {
		// Names count for Cassandra only where it verifies them; a truststore without the node's own CA is common and works.
		add(p.Fatal && (p.Code != "wrong-names" || s.EndpointVerification) && p.Code != "untrusted", p.Code, p.Message, p.Remedy)
	}
	switch {
	case f.State == agentv1.InstallState_INSTALL_STATE_MOVING:
		add(false, "interrupted-install", "an install was interrupted; the pair on disk is valid by itself",
			"start csm-agent, which finishes it")
	case strings.HasPrefix(f.Detail, "store-changed"):
		add(false, "store-changed", "the files are not as CSM left them", "start csm-agent, which restores them; or `csm-agent release`")
	}
	if f.Generation == 0 { // a foreign store need not hold CSM's anchors
		return out
	}
	for _, missing := range missingAnchors(s.PeerTrust(), anchors, last.Wanted) {
		add(true, "trust-behind",
			fmt.Sprintf("the truststore lacks %s, which the cluster already uses: peers with new certificates would be refused", missing),
			"start csm-agent within reach of a controller and wait until `csm-agent status` is green")
	}
	return out
}

// missingAnchors names what a truststore lacks for the wanted roots, which are SHA-256 sums in hex. A peer store needs the
// peer CA of each root. Once the port trusts only peer CAs, it must not have the roots themselves.
func missingAnchors(trust nodeconfig.PeerTrust, anchors []*x509.Certificate, wanted []string) (missing []string) {
	hasRoot, hasPeerCA := map[string]bool{}, map[string]bool{}
	for _, a := range anchors {
		hasRoot[certificate.Hex(certificate.Fingerprint(a.Raw))] = true
		hasPeerCA[hex.EncodeToString(peerca.RootOf(a))] = true
	}

	for _, root := range wanted {
		switch {
		case trust != nodeconfig.OnlyPeerCA && !hasRoot[root]:
			missing = append(missing, "the anchor "+short(root))
		case trust != nodeconfig.NoPeerCA && !hasPeerCA[root]:
			missing = append(missing, "the peer CA of the anchor "+short(root))
		}
	}
	return missing
}
