package cassandra_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

func TestTheKeyFitsTheCipherSuites(t *testing.T) {
	const (
		rsa   = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"
		ecdsa = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
		tls13 = "TLS_AES_256_GCM_SHA384"
	)
	suites := func(names ...string) string { return "cipher_suites: [" + strings.Join(names, ", ") + "]\n  " }
	for name, c := range map[string]struct {
		internode, client string
		key               algorithm.Key
		blocks            string
		rsaOnlyLinks      bool
	}{
		"no list":                {key: algorithm.P384},
		"both kinds":             {client: suites(rsa, ecdsa), key: algorithm.P384},
		"TLS 1.3 suites only":    {client: suites(tls13), key: algorithm.P384},
		"RSA for clients":        {client: suites(rsa), key: algorithm.RSA4096},
		"RSA key exchange":       {internode: suites("TLS_RSA_WITH_AES_256_CBC_SHA"), key: algorithm.RSA4096, rsaOnlyLinks: true},
		"the prefix SSL":         {client: suites("SSL_RSA_WITH_AES_256_CBC_SHA"), key: algorithm.RSA4096},
		"RSA beside TLS 1.3":     {internode: suites(tls13, rsa), key: algorithm.RSA4096},
		"TLS 1.2 is off":         {client: suites(tls13, rsa) + "accepted_protocols: [TLSv1.3]\n  ", key: algorithm.P384},
		"ECDSA not in BoringSSL": {client: suites("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", rsa), key: algorithm.RSA4096},
		"DHE only": {client: suites("TLS_DHE_RSA_WITH_AES_256_GCM_SHA384"), key: algorithm.RSA4096,
			blocks: "suites-unusable"},
		"TLS 1.3 is off":         {client: suites(tls13) + "protocol: TLSv1.2\n  ", key: algorithm.P384, blocks: "suites-unusable"},
		"sections that disagree": {internode: suites(ecdsa), client: suites(rsa), key: algorithm.RSA4096, blocks: "suites-unusable"},
		"TLS 1.1 only":           {client: "protocol: TLSv1.1\n  ", key: algorithm.P384, blocks: "protocols-unusable"},
		"TLS 1.1 and defaults":   {client: "protocol: TLS\n  accepted_protocols: [TLSv1.1]\n  ", key: algorithm.P384},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t)
			f.internode, f.client = f.internode+c.internode, f.client+c.client
			i, findings := f.read(f.yaml())
			if got := i.Stores[0].KeyAlgorithm(algorithm.P384); got != c.key {
				t.Errorf("the key is %s, want %s", got, c.key)
			}
			if got := strings.Join(blocking(findings), ","); got != c.blocks {
				t.Errorf("blocked by %q, want %q", got, c.blocks)
			}
			if said := has(findings, "rsa-only-suites") != nil; said != (c.key == algorithm.RSA4096 && c.blocks == "") {
				t.Errorf("findings: %v", findings)
			}
			if got := i.Facts(true).Internode.RsaOnly; got != c.rsaOnlyLinks {
				t.Errorf("rsa_only of the internode section is %v", got)
			}
		})
	}
}
