package nodeconfig

import (
	"path"
	"slices"
	"strings"
)

// PeerTrust says how far the internode port has moved to the peer CA, which signs only for one cluster's nodes.
// Two nodes can link if their values differ by at most one. Each value has its own store, so the file names tell it.
type PeerTrust uint32

// The steps to the peer CA.
const (
	NoPeerCA     PeerTrust = iota
	AcceptPeerCA           // the port trusts both CAs
	ServePeerCA            // it also presents a certificate of the peer CA
	OnlyPeerCA             // it trusts only the peer CA
)

var peerStores = []string{"", "peers-accept", "peers-serve", "peers"}

// Store returns the name of the internode port's store. It is empty for NoPeerCA.
func (t PeerTrust) Store() string { return peerStores[min(t, OnlyPeerCA)] }

// PeerTrustOfStore returns NoPeerCA for an ordinary store.
func PeerTrustOfStore(store string) PeerTrust {
	return PeerTrust(max(slices.Index(peerStores, store), 0))
}

// LinksWith reports whether two nodes accept each other's certificates.
func (t PeerTrust) LinksWith(other PeerTrust) bool { return max(t, other)-min(t, other) <= 1 }

func (t PeerTrust) prefix() string {
	if t == NoPeerCA {
		return ""
	}
	return "csm-" + t.Store() + "."
}

// File returns the file that takes the place of an ordinary keystore or truststore.
func (t PeerTrust) File(ordinary string) string {
	folder, name := path.Split(ordinary)
	return folder + t.prefix() + name
}

// SplitPeerFile is the inverse of File.
func SplitPeerFile(file string) (t PeerTrust, ordinary string) {
	folder, name := path.Split(file)
	for t := AcceptPeerCA; t <= OnlyPeerCA; t++ {
		if rest, found := strings.CutPrefix(name, t.prefix()); found {
			return t, folder + rest
		}
	}
	return NoPeerCA, file
}

// movePeerStores names the stores of another PeerTrust. Their type and passwords stay.
func (s *section) movePeerStores(from, to Internode, paths Paths) {
	if from.AcceptsTLS() && to.AcceptsTLS() {
		s.set("keystore", Quote(from.Peers.File(paths.Keystore)), Quote(to.Peers.File(paths.Keystore)))
		s.set("truststore", Quote(from.Peers.File(paths.Truststore)), Quote(to.Peers.File(paths.Truststore)))
	}
}
