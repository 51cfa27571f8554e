package rotation

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Bundle is a version of a Secure Connect Bundle that the rotation would break. A bundle file has a fixed set of CAs.
type Bundle struct {
	Client
	// Distrusts is true if the file lacks the new CA, so the first new leaf breaks it. Otherwise its certificate is from
	// the outgoing CA, and the withdrawal of that CA breaks it.
	Distrusts bool
	remedy    string
}

// exceptBundles is the exception that covers all bundles.
const exceptBundles = "bundles"

// breakingBundles returns the versions that the rotation would break.
func (s *viewLoader) breakingBundles(all []bundle.Bundle, named map[string]bool) (out []Bundle, _ error) {
	for _, b := range all {
		uses, err := bundle.ReadUses(s.ctx, s.q, b)
		if err != nil {
			return nil, err
		}
		isSpare, err := bundle.IsSpare(s.ctx, s.q, b)
		if err != nil {
			return nil, err
		}

		for _, x := range s.r.breakingVersions(b, uses) {
			out = append(out, x.withExceptions(named, isSpare))
		}
	}
	return out, nil
}

func (x Bundle) withExceptions(named map[string]bool, isSpare bool) Bundle {
	x.Named = named[x.Name] || named[exceptBundles]
	if isSpare {
		x.Named = true
		x.Detail += "; CSM has never seen it in use, and does not wait for it. If a brief job uses it, renew it before you start"
	}
	return x
}

func countWorking(all []bundle.Bundle) (working int) {
	for _, b := range all {
		if b.Current().State.Works() {
			working++
		}
	}
	return working
}

// breakingVersions leaves out a version that the application has replaced by one that survives. It is pure.
func (r row) breakingVersions(b bundle.Bundle, uses bundle.Uses) (out []Bundle) {
	var survivors []bundle.Version
	for _, v := range slices.Backward(b.Versions) {
		x, breaks := r.judgeBundle(b, v)
		if !breaks && v.State.Works() {
			survivors = append(survivors, v)
		}
		if !breaks || uses.Replaced(v, survivors) {
			continue
		}

		if !b.Temporary() {
			x.remedy = renewalRemedy(resource.Last(b.Name), v, survivors)
		}
		if b.IsOfNode() {
			x.remedy = "wait a minute for the agent of " + resource.Last(b.Owner) + " to renew it; its log says why it cannot"
		}
		out = append(out, x)
	}

	slices.Reverse(out)
	return out
}

func renewalRemedy(id string, old bundle.Version, survivors []bundle.Version) string {
	if len(survivors) == 0 {
		return fmt.Sprintf("its owner runs `csm bundle renew %s`, and restarts the application with the new file", id)
	}
	return fmt.Sprintf("it was renewed; wait until CSM sees only version %d in use, or run `csm bundle revoke %s --version %d`",
		survivors[0].Number, id, old.Number)
}

// withoutBundles drops the seen clients that logged in with a bundle. The controller knows what a bundle trusts, and
// the role of an ended version never connects again.
func withoutBundles(clients []ring.Client, bundles []bundle.Bundle) []ring.Client {
	roles := bundleRoles(bundles)
	return slices.DeleteFunc(clients, func(c ring.Client) bool { return roles[c.User] })
}

func bundleRoles(bundles []bundle.Bundle) map[string]bool {
	roles := map[string]bool{}
	for _, b := range bundles {
		for _, v := range b.Versions {
			roles[v.Role] = true
		}
	}
	return roles
}

// judgeBundle reports whether the rotation would break a version.
func (r row) judgeBundle(b bundle.Bundle, v bundle.Version) (x Bundle, breaks bool) {
	if !v.State.Works() {
		return x, false
	}
	var anchors []string
	for _, sum := range r.sumsAfter {
		anchors = append(anchors, hex.EncodeToString(sum))
	}
	outgoing := r.before
	if r.phase.Undo() {
		outgoing = r.after
	}
	id, problem := resource.Last(b.Name), "has a certificate of the outgoing CA"
	x.Distrusts = !r.phase.Undo() && !v.Trusts(anchors)
	switch {
	case x.Distrusts:
		problem = "does not trust the new CA"
	case r.kind == Rekey: // no root is withdrawn
		return x, false
	case r.before == r.after: // the authority stays
		return x, false
	case v.Authority != outgoing:
		return x, false
	}

	x.Name, x.Until = v.Role, v.NotAfter
	x.Detail = fmt.Sprintf("version %d of the bundle %s (owner %s, until %s) %s", v.Number, id, b.Owner,
		v.NotAfter.UTC().Format(time.DateOnly), problem)
	x.remedy = fmt.Sprintf("run `csm bundle renew %s`, give the application the new file, and run `csm bundle revoke %[1]s --version %d`",
		id, v.Number)
	if b.Temporary() {
		x.remedy = fmt.Sprintf("wait until this temporary access ends, or run `csm bundle revoke %s`", id)
	}
	return x, true
}

// bundleCertificates returns a test for the certificates of the tenant's bundles. Each serves only its own cluster, and
// breakingBundles reports it there. Those that a self-renewal has replaced are known by their common name, the role.
func (s *viewLoader) bundleCertificates() (func(lookup.Living) bool, error) {
	all, err := bundle.OfTenant(s.ctx, s.q, resource.Segment(s.r.cluster, "tenants"))
	return certificatesOf(all), err
}

func certificatesOf(all []bundle.Bundle) func(lookup.Living) bool {
	sums, roles := map[string]bool{}, bundleRoles(all)
	for _, b := range all {
		for _, v := range b.Versions {
			sums[resource.Last(v.Certificate)] = true
		}
	}

	return func(l lookup.Living) bool {
		if sums[hex.EncodeToString(l.SHA256)] {
			return true
		}
		commonName, _, _ := strings.Cut(strings.TrimPrefix(l.Subject, "CN="), ",")
		return roles[commonName]
	}
}

// bundleTrustGate blocks the first leaf of the new CA until every bundle trusts that CA. It waits in the phase reissue
// because the cluster already uses the new CA then, so each bundle needs only one renewal.
func bundleTrustGate(v View, _ string) []Reason {
	return bundleReasons(v, slices.DeleteFunc(slices.Clone(v.Bundles), func(b Bundle) bool { return !b.Distrusts }))
}

// bundlesGate blocks the withdrawal of a CA that a bundle still depends on.
func bundlesGate(v View, _ string) []Reason { return bundleReasons(v, v.Bundles) }

func bundleReasons(v View, bundles []Bundle) (out []Reason) {
	for _, b := range bundles {
		if !b.Named {
			r := b.reason(cause.BundleBreaks, v.Phase)
			r.Cause.Advice = b.remedy
			out = append(out, r)
		}
	}
	return out
}

// waitsForBundles explains why the waves of new leaves cannot start.
func (g Gates) waitsForBundles(v View) []Reason {
	if v.Phase != phases.Reissue {
		return nil
	}
	return g.only("bundle-trust").Ask(StepLeaf, v, "")
}

// bundleNotes counts the bundles for the plan.
func bundleNotes(v View) []string {
	if v.WorkingBundles == 0 {
		return nil
	}
	note := fmt.Sprintf("live bundles: %d; versions that would break: %d", v.WorkingBundles, len(v.Bundles))
	if slices.ContainsFunc(v.Bundles, func(b Bundle) bool { return !b.Named }) {
		note += ". Renew them when the phase reissue has begun; it waits for that"
	}
	return []string{note}
}
