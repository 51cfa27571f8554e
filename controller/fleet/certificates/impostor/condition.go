package impostor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

var nodeNameIssued = health.Define(health.Kind{Type: "node-name-issued", Scope: health.Cluster, Severity: health.Info,
	Worst: health.Warning, Advice: true, Exposes: true, Check: health.CheckSafety,
	Doc: "A valid certificate of an application or an ACME account has a node's name. It is a warning if a server can use it."})

const (
	// maxListed limits the certificates in one message.
	maxListed = 10
	// shortFingerprint is a length in hex digits that stays unique among millions of certificates.
	shortFingerprint = 16
)

// describe lists those that can serve first. isPartial means that there may be others.
func describe(cluster string, all []impostor, isPartial bool) health.Condition {
	const unread = "this controller cannot read all certificates of the tenant"
	if len(all) == 0 {
		return nodeNameIssued.On(cluster, "%s, so it cannot tell whether one has a node's name", unread).
			Do("ask a controller in the tenant's regions, while the ledger is reachable")
	}

	servers := slices.DeleteFunc(slices.Clone(all), func(i impostor) bool { return !i.canServe })
	all = append(servers, slices.DeleteFunc(slices.Clone(all), func(i impostor) bool { return i.canServe })...)

	var listed []string
	for _, i := range all {
		listed = append(listed, i.String())
	}
	listed = few.Lines(listed, maxListed)
	if isPartial {
		listed = append(listed, "there may be more, because "+unread)
	}

	subject, which := "a certificate has", "it"
	if len(all) > 1 {
		subject, which = fmt.Sprintf("%d certificates have", len(all)), "each, the first"
	}
	first := all[0]
	c := nodeNameIssued.On(cluster, "%s the name of a node: %s", subject, strings.Join(listed, "; ")).WorstIf(first.canServe)
	c.Affected = len(all)

	remedy := "revoke " + which + " with {}"
	if first.application != "" {
		remedy += fmt.Sprintf("; or, if %[1]s runs on the nodes, run `csm app update %[1]s --allow-node-names`", first.application)
	}
	return c.Fix(remedy, "csm certificate revoke "+first.fingerprint[:shortFingerprint]+" --why privilegeWithdrawn").
		Via(health.OpenCertificates)
}

func (i impostor) String() string {
	owner := i.actor
	if i.application != "" {
		owner = "the application " + i.application
	}

	text := fmt.Sprintf("%s of %s, for %s", i.fingerprint[:shortFingerprint], owner, i.host)
	if !i.canServe {
		text += " (only as a client)"
	}
	return text
}
