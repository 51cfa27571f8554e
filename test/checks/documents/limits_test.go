package documents

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/pki/scan"
)

func TestTheTableOfLimitsHasTheFiguresOfTheCode(t *testing.T) {
	text, err := os.ReadFile("../../../docs/reference/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	r := rest.DefaultLimits()
	for what, figure := range map[string]string{
		"names of each sort in one certificate": fmt.Sprint(certificate.MaxNames),
		"certificate request":                   fmt.Sprint(certificate.MaxRequest>>10, " KiB"),
		"chain that a Cassandra node sends":     fmt.Sprint(keystore.MaxSentChain>>10, " KiB"),
		"keystore or truststore": fmt.Sprintf("%d MiB, %d entries", keystore.MaxSize>>20,
			keystore.MaxEntries),
		"configuration file": fmt.Sprint(config.MaxFile>>20, " MiB"),
		"our own CAs that one truststore holds while they change": fmt.Sprint(trust.MaxBundle),
		"members of a ring":                        fmt.Sprint(cassandra.MaxMembers),
		"life of a join token":                     fmt.Sprint(int(joining.MaxTokenTTL/(24*time.Hour)), " days"),
		"found certificates that one node reports": fmt.Sprint(scan.MaxCertificates),
		"files in one search for certificates":     fmt.Sprintf("%d, %d folders deep", scan.MaxFiles, scan.MaxDepth),
		"REST requests of one caller":              fmt.Sprintf("%.0f a second, %d at once", r.PerSecond, r.Burst),
		"watches of one caller":                    fmt.Sprint(r.Watches),
		"body of a REST request":                   fmt.Sprint(r.Body>>10, " KiB"),
		"items on one page of a list":              fmt.Sprint(rest.MaxPage),
	} {
		if row := "| " + what + " | " + figure + " |"; !strings.Contains(string(text), row) {
			t.Errorf("docs/reference/limits.md has no row %q", row)
		}
	}
}
