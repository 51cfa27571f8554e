package content

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The last years of classical public keys in NIST IR 8547: 112 bits are deprecated after the first, and every size is
// disallowed after the second.
const (
	deprecatedAfter = 2030
	disallowedAfter = 2035
)

// PostQuantum reports which certificates and ports a quantum computer could break.
func (r Reader) PostQuantum(ctx context.Context, filter string) (*document.Document, error) {
	table := certificateTable("The inventory holds no certificate that is only classical.",
		"subject", "notAfter", "management", "key", "signature", "owners")
	classes, keys, exchangeAt := map[string]int{}, map[string]int{}, map[string]string{}
	known, late, covered := 0, 0, scope{}
	holders := map[string]bool{}
	err := r.EachCertificate(ctx, filter, func(c Certificate) error {
		classes[c.Quantum]++
		known++
		keys[c.Key]++
		covered.addCertificate(c, r.Now)
		for _, u := range c.Uses {
			if u.Endpoint != nil {
				exchangeAt[u.Location] = cmp.Or(u.Endpoint.KeyExchange, "unknown")
			} else if u.HasKey {
				holders[u.Resource] = true
			}
		}
		if c.Quantum != classical && c.Quantum != unknownQuantum {
			return nil
		}
		if c.Quantum == classical && c.Certificate.NotAfter.Year() > deprecatedAfter {
			late++
		}
		return addBounded(table, c.row(r.Now))
	})
	if err != nil {
		return nil, err
	}
	err = inventory.EachPort(ctx, r.Store, r.Tenant, func(p inventory.Port) error {
		if resource.Segment(p.Resource, "nodes") != "" && p.Encryption != probe.Plaintext && (filter == "" || holders[p.Resource]) {
			delete(exchangeAt, p.Address) // a scan may have seen the same port, and two rings may use the same address
			exchangeAt[p.Resource+" "+p.Address] = cmp.Or(p.KeyExchange, "unknown")
			covered.addPort(p)
		}
		return nil
	})
	slices.Reverse(table.Rows)
	exchanges := map[string]int{}
	for _, name := range exchangeAt {
		exchanges[name]++
	}
	ports := &document.ReportTable{Empty: "No agent and no scan has seen a TLS port.", Columns: []document.ReportColumn{
		column("keyExchange", "Key exchange", document.Text), column("quantum", "Quantum", document.Status),
		column("ports", "Ports", document.Number)}}
	byPort := &document.ReportTable{Empty: ports.Empty, Columns: append([]document.ReportColumn{column("port", "Port", document.Text)},
		ports.Columns[:2]...)}
	for _, port := range slices.Sorted(maps.Keys(exchangeAt)) {
		byPort.Add(strings.TrimPrefix(port, resource.Tenant(r.Tenant)+"/clusters/"), exchangeAt[port], exchangeClass(exchangeAt[port]))
	}
	exposed := 0
	for _, name := range largestFirst(exchanges) {
		if exchangeClass(name) == classical {
			exposed += exchanges[name]
		}
		ports.Add(name, exchangeClass(name), exchanges[name])
	}
	opening := fmt.Sprintf("This report covers %s and %s. A quantum computer could forge the classical signature of %s, "+
		"and decrypt recorded traffic of %s. Change the key exchange first, and then the certificates that are valid after %d.",
		count(known, "certificate"), count(len(exchangeAt), "TLS port"),
		count(classes[classical]+classes[hybrid], "certificate"), count(exposed, "port"), deprecatedAfter)
	summary := document.ReportSection{
		Figures: []document.ReportFigure{figure("Classical certificates", classes[classical], ""),
			figure("Of these, valid after 2030", late, document.Warning), figure("Hybrid", classes[hybrid], ""),
			figure("Post-quantum", classes[postQuantum], document.Good)},
		Text: []string{opening, "NIST IR 8547 deprecates RSA and elliptic curves of 112 bits, such as RSA-2048, after " +
			document.Format(deprecatedAfter, "") + ". It disallows every size after " + document.Format(disallowedAfter, "") + ".",
			"A hybrid certificate also carries a post-quantum signature. Cassandra verifies only the classical one, " +
				"so a hybrid certificate does not protect a ring yet."},
	}
	summary.Text = append(summary.Text, incompleteNote(classes[unknownQuantum])...)
	sections := []document.ReportSection{summary, covered.section()}
	if len(keys) > 0 {
		sections = append(sections, document.ReportSection{Title: "Keys", Chart: oneSeries(document.Bar, "Certificates",
			largestFirst(keys), func(key string) float64 { return float64(keys[key]) })})
	}
	return &document.Document{Title: "Post-quantum readiness", Subtitle: filterNote(filter), Sections: append(sections,
		document.ReportSection{Title: "Key exchange", Table: ports, Text: []string{"Traffic that is recorded today can be " +
			"decrypted later unless its key exchange resists quantum computers. This is what the ports chose.",
			"`csm cluster secure --add post-quantum` turns on X25519MLKEM768. It needs Cassandra 5.0.4 or later and TLS 1.3; " +
				"`csm protection list` says what a node lacks."}},
		document.ReportSection{Title: "Key exchange by port", Table: byPort},
		document.ReportSection{Title: "Classical certificates, longest-lived first", Table: table})}, err
}

func exchangeClass(name string) string {
	switch {
	case name == "unknown":
		return name
	case strings.HasPrefix(name, "MLKEM"):
		return postQuantum
	case strings.Contains(name, "MLKEM"):
		return hybrid
	}
	return classical
}

func largestFirst(counts map[string]int) []string {
	return slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], strings.Compare(a, b)) })
}
