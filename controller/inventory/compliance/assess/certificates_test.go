package assess

import (
	"testing"

	"github.com/cassandra-security-manager/csm/internal/probe"
)

func TestAPortIsFreeOfWeakChoicesOnlyAfterAnExhaustiveScan(t *testing.T) {
	for name, c := range map[string]struct {
		result probe.Result
		known  bool
	}{
		"one handshake": {probe.Result{Protocols: []string{"TLS 1.3"}}, false},
		"exhaustive":    {probe.Result{Protocols: []string{"TLS 1.3"}, Exhaustive: true}, true},
		"weak":          {probe.Result{Protocols: []string{"TLS 1.0"}, WeakSuites: []string{"TLS_RSA_WITH_RC4_128_SHA"}}, true},
	} {
		c.result.Encryption = "optional"
		f := endpointFacts("192.0.2.1:9042", c.result)
		if (f["protocols"] != nil) != c.known || (f["weak_suites"] != nil) != c.known {
			t.Errorf("%s: %v", name, f)
		}
		if f["tls"] != true || f["plaintext"] != true || f["port"] != 9042 {
			t.Errorf("%s: %v", name, f)
		}
	}
}
