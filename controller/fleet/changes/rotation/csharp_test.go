package rotation

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

func TestThePlanNamesCSharpClients(t *testing.T) {
	java := ring.Client{Address: "10.0.0.1", User: "search", Driver: "Apache Cassandra Java Driver", TLS: "TLSv1.3"}
	csharp := ring.Client{Address: "10.0.0.2", User: "orders", Driver: "DataStax C# Driver for Apache Cassandra", TLS: "TLSv1.3"}

	if got := describeCSharp([]ring.Client{java}); got != nil {
		t.Errorf("got %q, want no note", got)
	}
	const want = "C# clients: orders at 10.0.0.2. "
	if got := describeCSharp([]ring.Client{java, csharp, csharp}); len(got) != 1 || !strings.HasPrefix(got[0], want) {
		t.Errorf("got %q, want one note that begins with %q", got, want)
	}
}
