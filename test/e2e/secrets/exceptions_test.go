//go:build linux && components

package secrets

import (
	"strings"
	"testing"
)

// exception is a place where a secret may be. Both are beginnings of names; OWN is the last word of the secret's name.
type exception struct{ secret, place, why string }

var exceptions = []exception{
	{"passphrase of ", "file passphrase", "seal.path names it"},
	{"master key of ", "file OWN/master.key", "seal.path names it"},
	{"host key of ", "file OWN/data-seal/host.key", "it lies beside the data folder"},
	{"credential of ", "file credentials/", "systemd gives it to the unit"},
	{"key of administrator ", "file OWN.pem", "init and admin add write it for this person"},
	{"recovery share", "file recovery.key", "init writes it, to be taken away"},
	{"join token of ", "file OWN/join.token", "an administrator puts it there for the first start"},
	{"agent key of ", "file OWN/state/", "the agent's identity"},
	{"store password of ", "file OWN/cassandra.yaml", "Cassandra reads it there"},

	{"TLS key of ", "memory of OWN", "each handshake signs with it"},
	{"key encryption key of ", "memory of OWN", "it opens the data encryption keys that others make"},
	{"data encryption key ", "memory of ", "it opens CA keys"},
	{"CA key ", "memory of ", "controllers sign with them"},
}

func (e exception) allows(secret, place string) bool {
	own := secret[strings.LastIndexByte(secret, ' ')+1:]
	return strings.HasPrefix(secret, e.secret) && strings.HasPrefix(place, strings.ReplaceAll(e.place, "OWN", own))
}

// found says which secrets are where they may not be. used notes what was allowed.
func found(place string, secrets []string, used map[exception]bool) (wrong []string) {
next:
	for _, s := range secrets {
		for _, e := range exceptions {
			if e.allows(s, place) {
				used[e] = true
				continue next
			}
		}
		if s != known {
			wrong = append(wrong, s)
		}
	}
	return wrong
}

func TestAnExceptionIsForOneOwner(t *testing.T) {
	for place, want := range map[string]int{"memory of csm1": 0, "memory of csm2": 1, "file csm1/data/state/1/state.db": 1} {
		if wrong := found(place, []string{"key encryption key of csm1", known}, map[exception]bool{}); len(wrong) != want {
			t.Errorf("%s: %v", place, wrong)
		}
	}
}
