package install

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install/storefs"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func fingerprint(c *x509.Certificate) [32]byte { return sha256.Sum256(c.Raw) }

func anchorID(c *x509.Certificate) string {
	s := fingerprint(c)
	return hex.EncodeToString(s[:])
}

// open reads both files of the store and decodes as much as it can. It returns the first error.
func (t *transaction) open() (pair, error) {
	var p pair
	var err error
	s := t.site.Store
	if p.keystore, err = storefs.Read(s.KeystorePath); err == nil {
		p.truststore, err = storefs.Read(s.TruststorePath)
	}
	if err != nil {
		return p, fault.Wrap(err, fault.Unavailable, "store-unreadable", "the store cannot be read").
			Do("give the agent's user read access to %s", filepath.Dir(s.KeystorePath))
	}
	var first error
	if p.keystore.Exists {
		p.key, first = keystore.DecodeKeyStore(s.Format, p.keystore.Data, s.KeystorePassword)
	}
	if p.truststore.Exists {
		p.anchors, err = keystore.DecodeTrustStore(s.Format, p.truststore.Data, s.TruststorePassword)
		if first == nil && !s.TrustUnused { // the next move rewrites a truststore that Cassandra does not load
			first = err
		}
	}
	return p, first
}

// compare fails if the files are not as CSM left them, or if an earlier transaction is still open.
func (t *transaction) compare(context.Context) error {
	j, err := t.f.journal()
	if err != nil {
		return err
	}
	if j != nil {
		return fault.New(fault.Conflict, "unfinished-move", "an install of %s was interrupted and is not settled",
			j.Begun.UTC().Format(time.RFC3339)).Do("run Recover first")
	}
	if t.rec, err = t.f.record(); err != nil {
		return err
	}
	if t.rec != nil && t.rec.Contested {
		return contested(t.site.Store.KeystorePath)
	}
	var unreadable error
	if t.old, unreadable = t.open(); fault.HasReason(unreadable, "store-unreadable") {
		return unreadable
	}
	if err := t.taken(); err != nil {
		return err
	}
	if t.rec != nil && !t.rec.Theirs && len(t.rec.History) > 0 && !t.rec.current().same(t.old.snapshot(0)) {
		return fault.New(fault.Conflict, "store-changed", "the files of store %s are not as CSM left them", t.site.Store.Name).
			Do("find the program that writes them; the agent restores its files, or accepts the new ones after `csm-agent release`")
	}
	return nil
}

// taken counts how often another program removed our anchors from its own truststore. After the second time within
// ContestWindow, the store is contested and the agent stops adding them.
func (t *transaction) taken() error {
	if t.rec == nil || !t.rec.Theirs || len(t.rec.Ours) == 0 || t.rec.current().same(t.old.snapshot(0)) {
		return nil
	}
	if !t.untrusted(t.old) {
		return nil
	}
	// The retry of a failed move finds the same files. Count the removal only once.
	found := t.old.snapshot(0)
	if t.rec.Restoring != nil && t.rec.Restoring.same(found) {
		return nil
	}
	t.rec.Restoring = &found
	t.rec.countForeign(t.i.o.Clock.Now())
	if err := t.f.saveRecord(t.rec); err != nil {
		return unwritable(err, t.f.dir)
	}
	if t.rec.Contested {
		return contested(t.site.Store.KeystorePath)
	}
	return nil
}

func contested(path string) error {
	return fault.New(fault.Conflict, "store-contested",
		"another tool puts its own files back in %s; nothing is written there any more", filepath.Dir(path)).
		Do("stop that tool, then run `csm-agent release`")
}

// preflightNew builds the new pair in memory and checks everything that Cassandra does not.
func (t *transaction) preflightNew(context.Context) error {
	p, s := t.plan, t.site.Store
	refuse := func(reason, format string, args ...any) *fault.Error {
		return fault.New(fault.Refused, reason, format, args...)
	}
	if !s.Manageable {
		return refuse("unmanageable", "store %s may only be observed", s.Name).Do("`csm-agent inspect` says why")
	}
	if t.rec != nil && p.Generation < t.rec.Generation { // a scheduled renewal keeps the installed generation
		return fault.New(fault.Stale, "old-generation", "generation %d is older than the installed %d", p.Generation, t.rec.Generation).
			Do("ask for the current target")
	}
	if (p.Key == nil) != (len(p.Chain) == 0) || len(p.Anchors) == 0 || p.Key != nil && p.givesBack() {
		return refuse("bad-plan", "a plan carries key and chain together, and anchors always")
	}
	anchors := t.anchors()
	grows, shrinks := len(missing(anchors, t.old.anchors)), len(missing(t.old.anchors, anchors))
	if err := t.shrinkFits(grows, anchors); err != nil {
		return err
	}
	// Unchanged anchors are still a move if the generation is higher or there is no record. It writes nothing and
	// proves the existing files.
	if p.Key == nil && !p.givesBack() && grows+shrinks == 0 && t.rec != nil && p.Generation <= t.rec.Generation {
		return refuse("nothing-to-do", "the store holds these anchors already")
	}
	t.new = pair{keystore: t.old.keystore, truststore: t.old.truststore, key: t.old.key, anchors: anchors}
	var err error
	if grows+shrinks > 0 || !t.old.truststore.Exists {
		if t.new.truststore.Data, err = t.encodeTrust(anchors, t.old.truststore); err != nil {
			return err
		}
		t.new.truststore = t.inherit(t.new.truststore, s.TruststorePath, 0o644)
		if err := t.keepsTrust(); err != nil {
			return err
		}
	}
	if p.Key != nil {
		if t.new.keystore.Data, err = keystore.EncodeKeyStore(s.Format, p.Key, p.Chain, s.KeystorePassword); err != nil {
			return err
		}
		t.new.keystore = t.inherit(t.new.keystore, s.KeystorePath, 0o600)
		if t.new.key, err = keystore.DecodeKeyStore(s.Format, t.new.keystore.Data, s.KeystorePassword); err != nil {
			return err
		}
	}
	if p.givesBack() {
		if t.new.keystore, t.new.key, err = t.returning(); err != nil {
			return err
		}
	}
	required := t.site.Instance.RequiredNamesFor(s.Name)
	required.DNS = t.site.Instance.VerifiedNames(s, t.old.leafOrNil())
	if t.old.key != nil {
		required.IPs = append(required.IPs, t.site.Instance.VerifiedSources(s, t.old.key.Leaf()).IPs...)
	}
	need, err := union(p.Names, required)
	if err != nil {
		return err
	}
	e := keystore.Expect{Now: t.i.o.Now(), Names: need, MinRemaining: orElse(p.MinRemaining, 24*time.Hour),
		Floor: p.Key != nil, ClassicalLeaf: p.Classical}
	if p.Key == nil {
		e.MinRemaining, e.Names, e.EKUs = 0, certificate.Names{}, []x509.ExtKeyUsage{} // these requirements apply only to a newly issued leaf
	}
	key := t.new.key
	if p.Ordered {
		e.Names = certificate.Names{}
		if key, e = s.ExpectExternalCA(*key, e); len(e.Roots) == 0 {
			return refuse("bad-plan", "the root of the ordered certificate is unknown")
		}
	}
	check := t.site.Store.Check
	if p.Key != nil {
		check = keystore.Check // a pair from CSM must pass every check, whatever the port needs today
	}
	if err := fatal("new", check(key, anchors, e)); err != nil {
		return err
	}
	if err := t.distributed(); err != nil {
		return err
	}
	return t.between(anchors)
}

// between checks the pair that lies on disk after the truststore's rename and before the keystore's.
func (t *transaction) between(anchors []*x509.Certificate) error {
	if t.old.key == nil || t.trustOnly() || t.plan.NoWayBack {
		return nil
	}
	return fatal("intermediate", checkIgnoringDates(t.site.Store, t.old.key, anchors))
}

// checkIgnoringDates checks a pair at the start of its leaf's validity, and else in the middle: the leaf may be backdated to
// before its CA became valid.
func checkIgnoringDates(s *cassandra.Store, key *keystore.KeyStore, anchors []*x509.Certificate) []keystore.Problem {
	leaf := key.Leaf()
	if problems := s.Check(key, anchors, keystore.Expect{Now: leaf.NotBefore.Add(time.Second)}); !keystore.Fatal(problems) {
		return problems
	}
	return s.Check(key, anchors, keystore.Expect{Now: leaf.NotBefore.Add(leaf.NotAfter.Sub(leaf.NotBefore) / 2)})
}

// fatal turns the first fatal problem into a refusal with that problem's code.
func fatal(which string, problems []keystore.Problem) error {
	for _, p := range problems {
		if p.Fatal {
			return fault.New(fault.Refused, p.Code, "the %s pair is not fit to be installed: %s", which, p.Message).Do("%s", p.Remedy)
		}
	}
	return nil
}

func (t *transaction) inherit(f storefs.File, path string, mode fs.FileMode) storefs.File {
	f.Sum = storefs.Hash(f.Data)
	if !f.Exists {
		uid, gid := storefs.FolderOwner(filepath.Dir(path))
		f.Meta = storefs.Meta{Mode: mode, UID: uid, GID: gid}
	}
	f.Exists = true
	if mode == 0o600 {
		f.Meta.Mode &^= 0o007 // other users must not read a private key, whatever the old mode was
	}
	return f
}

// anchors returns the plan's anchors, followed by the others in the truststore that are not withdrawn.
func (t *transaction) anchors() []*x509.Certificate {
	var out []*x509.Certificate
	have := map[string]bool{}
	add := func(c *x509.Certificate) {
		if id := anchorID(c); !have[id] {
			have[id] = true
			out = append(out, c)
		}
	}
	for _, c := range t.plan.Anchors {
		add(c)
	}
	for _, c := range t.old.anchors {
		if !t.goes(c) {
			add(c)
		}
	}
	return out
}

func (t *transaction) ours() []string {
	var out []string
	if t.rec != nil {
		out = slices.DeleteFunc(slices.Clone(t.rec.Ours), t.withdrawn)
	}
	foreign := func(id string) bool {
		return slices.ContainsFunc(t.old.anchors, func(c *x509.Certificate) bool { return anchorID(c) == id })
	}
	for _, c := range t.plan.Anchors {
		// An anchor that was there before CSM added it stays foreign, so CSM never removes it.
		if id := anchorID(c); !slices.Contains(out, id) && (t.plan.Given || !foreign(id)) {
			out = append(out, id)
		}
	}
	return out
}

func union(a, b certificate.Names) (certificate.Names, error) {
	return certificate.Names{DNS: slices.Concat(a.DNS, b.DNS), IPs: slices.Concat(a.IPs, b.IPs),
		URIs: slices.Concat(a.URIs, b.URIs)}.Normalise()
}

// oldBroken says why the pair in place could not be put back; nil when it could, or when there is none.
func (t *transaction) oldBroken() error {
	if !t.old.keystore.Exists {
		return nil
	}
	if _, err := t.open(); err != nil {
		return err
	}
	return fatal("old", t.site.Store.Check(t.old.key, t.old.anchors, keystore.Expect{Now: t.i.o.Now()}))
}

// preflightOld checks that a rollback is possible. This is required only while Cassandra runs.
func (t *transaction) preflightOld(ctx context.Context) error {
	p := t.i.detect(ctx, t.site)
	t.running = !p.Down()
	if t.running && !p.Normal() {
		return fault.New(fault.Refused, "node-not-normal",
			"the node listens on one of its ports only: it is joining, leaving, draining or starting").
			Do("wait until `nodetool info` says it is normal")
	}
	err := t.oldBroken()
	if err == nil || !t.running || t.plan.NoWayBack {
		return nil
	}
	f := fault.From(err)
	return fault.Wrap(err, fault.Refused, "no-way-back", "the pair in place (%s) could not be put back", f.Reason).
		Do("repair the files; `csm-agent inspect` on the node shows what is wrong with them")
}

// baseline probes each port to learn what it serves and that it accepts our current certificate. The handshake also
// makes Cassandra cache its current TLS context, which it keeps if the new one fails to load.
func (t *transaction) baseline(ctx context.Context) error {
	if !t.running || !t.old.keystore.Exists {
		return nil
	}
	for _, port := range t.ports() {
		r, err := t.probe(ctx, port, t.old, [32]byte{})
		if err != nil {
			return err
		}
		if r.Served != ([32]byte{}) {
			t.served = r.Served
		}
		if err := t.servedNeeds(port, r); err != nil {
			return err
		}
		if err := r.Takes(t.new.certificate()); err != nil && !t.trustOnly() && !t.plan.Ordered {
			return fault.Wrap(err, fault.Refused, "key-unsupported",
				"%s:%d takes no certificate with a key of kind %s from a client, so no node would take this one",
				port.Address, port.Port, algorithm.Name(t.new.key.Leaf().PublicKey)).
				Do("use P-384 or RSA-4096 for certificates of this node; nothing was changed")
		}
		isExplained := r.Verdict == agentv1.Verdict_VERDICT_REFUSED && t.addsSourceAddress(port)
		if r.Verdict != agentv1.Verdict_VERDICT_ACCEPTED && !t.plan.NoWayBack && !isExplained {
			return fault.New(fault.Refused, "baseline-failed",
				"%s:%d does not accept the certificate in place before the install: %s", port.Address, port.Port, r.Detail).
				Do("`csm-agent probe` shows each port; nothing was changed")
		}
	}
	return t.identityAccepted(ctx)
}

// addsSourceAddress reports whether the port verifies endpoints, and only the new leaf has the address that the probe comes from.
// The port then refuses the old leaf, as all peers do since the node got that address.
func (t *transaction) addsSourceAddress(port cassandra.Port) bool {
	inst := t.site.Instance
	isVerified := port.Kind == agentv1.PortKind_PORT_KIND_INTERNODE && inst.Internode.EndpointVerification
	if !isVerified || t.old.key == nil || t.new.key == nil {
		return false
	}

	has := func(p pair) bool {
		return slices.Contains(certificate.OfCertificate(p.key.Leaf()).IPs, localFor(inst, port))
	}
	return has(t.new) && !has(t.old)
}
