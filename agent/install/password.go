package install

import (
	"crypto/x509"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// DetailReencoded is the detail of a store whose files hold what CSM wrote, under another password or in another format.
// The next Restore accepts them.
const DetailReencoded = "the files hold the same key under a new password or format"

// startSlack covers the error of a process start time that is computed from the uptime.
const startSlack = time.Second

// staleProcess is a Cassandra that was started before its files were re-encoded. It keeps the old password until it restarts.
type staleProcess struct {
	PID     int       `json:"pid"`
	Changed time.Time `json:"changed"`
}

func (s *staleProcess) is(p cassandra.Process) bool {
	return s != nil && p.PID == s.PID && !p.Started.IsZero() && p.Started.Add(startSlack).Before(s.Changed)
}

// loadFailure returns the first file of the pair that does not open as cassandra.yaml says, and why.
// An absent file and a truststore that Cassandra does not load are no failure.
func (t *transaction) loadFailure(p pair, counts func(error) bool) (path string, err error) {
	s := t.site.Store
	if p.keystore.Exists && p.key == nil {
		if _, err := keystore.DecodeKeyStore(s.Format, p.keystore.Data, s.KeystorePassword); err != nil && counts(err) {
			return s.KeystorePath, err
		}
	}
	if p.truststore.Exists && len(p.anchors) == 0 && !s.TrustUnused {
		if _, err := keystore.DecodeTrustStore(s.Format, p.truststore.Data, s.TruststorePassword); err != nil && counts(err) {
			return s.TruststorePath, err
		}
	}
	return "", nil
}

func isWrongPassword(err error) bool { return fault.HasReason(err, "wrong-password") }

// opens reports whether Cassandra could load the pair with the passwords and the format in cassandra.yaml.
func (t *transaction) opens(p pair) bool {
	_, err := t.loadFailure(p, func(error) bool { return true })
	return err == nil
}

// otherPassword refuses to overwrite a file that is intact but has another password than cassandra.yaml.
// An operator who changes the password passes through this state, and may edit cassandra.yaml last.
func (t *transaction) otherPassword(disk pair) error {
	path, err := t.loadFailure(disk, isWrongPassword)
	if err == nil {
		return nil
	}
	return fault.New(fault.Conflict, "store-password", "the password in cassandra.yaml does not open %s: %s", path,
		fault.From(err).Message).
		Do("finish or undo the password change before Cassandra starts again (docs/reference/stores.md)")
}

// unrestorable explains why the agent must not put its copy over the files on disk. It is nil when the agent may.
func (t *transaction) unrestorable(disk, saved pair) error {
	switch err := t.otherPassword(disk); {
	case err != nil && t.opens(saved):
		f := fault.From(err)
		return f.Do("%s. If no password change is under way, delete that file, and the agent restores its copy", f.Remedy)
	case err != nil || t.opens(saved):
		return err
	}
	return fault.New(fault.Conflict, "store-password",
		"the files of store %s changed, and the agent's copy has another password or format than cassandra.yaml", t.site.Store.Name).
		Do("undo the change in cassandra.yaml, or accept the files as they are with `csm-agent release`")
}

// reencoded reports whether the operator has finished a change of password or format: the saved copy no longer opens, and the
// files on disk open and hold the same certificate and CSM's anchors.
func (t *transaction) reencoded(r *record, disk, saved pair) bool {
	s := t.site.Store
	if t.opens(saved) || !t.opens(disk) || disk.key == nil || disk.snapshot(0).Leaf != r.current().Leaf {
		return false
	}
	holds := func(id string) bool {
		return slices.ContainsFunc(disk.anchors, func(c *x509.Certificate) bool { return anchorID(c) == id })
	}
	lacks := func(id string) bool { return !holds(id) }
	if !s.TrustUnused && (slices.ContainsFunc(r.Ours, lacks) || slices.ContainsFunc(r.Withdrawn, holds)) {
		return false
	}
	return !keystore.Fatal(checkIgnoringDates(s, disk.key, disk.anchors))
}

// acceptReencoded records the files on disk as CSM's own. Older copies go, because they no longer open.
func (t *transaction) acceptReencoded(disk pair) error {
	s := disk.snapshot(t.rec.Generation)
	if err := t.f.keep(&s, disk.keystore.Data, disk.truststore.Data); err != nil {
		return unwritable(err, t.f.path("generations"))
	}
	r, previous := *t.rec, t.rec.current()
	stale := &staleProcess{PID: t.site.Instance.Process.PID}
	if s.Keystore != previous.Keystore {
		stale.Changed = disk.keystore.ModTime
	}
	if s.Truststore != previous.Truststore && !t.site.Store.TrustUnused && disk.truststore.ModTime.After(stale.Changed) {
		stale.Changed = disk.truststore.ModTime
	}
	r.History, r.Restoring, r.Stale = []snapshot{s}, nil, nil
	if stale.is(t.site.Instance.Process) {
		r.Stale = stale
	}
	if err := t.f.saveRecord(&r); err != nil {
		return unwritable(err, t.f.dir)
	}
	t.rec = &r
	t.i.o.Logger.Info("accepted a new store password or format", "store", t.site.Store.Name, "restart_needed", r.Stale != nil)
	return unwritableOrNil(t.f.prune(&r), t.f.path("generations"))
}

// isReencoded is reencoded for callers that have not read the saved copy.
func (t *transaction) isReencoded(r *record, disk pair) bool {
	if r == nil || r.Theirs || len(r.History) == 0 || r.current().same(disk.snapshot(0)) {
		return false
	}
	saved, err := t.fromKept(r.current())
	return err == nil && t.reencoded(r, disk, saved)
}

// PasswordFault explains why a change of password or format keeps the agent from writing to a store of CSM. Only a person can end
// this state. Reasons: "store-password", "restart-needed". It is nil for all other stores, and it only reads.
func (i *Installer) PasswordFault(site Site) error {
	t := &transaction{i: i, site: site, f: i.folder(site)}
	r, err := t.f.record()
	if err != nil || r == nil || r.Theirs || len(r.History) == 0 {
		return nil
	}
	disk, _ := t.open()
	if !r.current().same(disk.snapshot(0)) {
		saved, err := t.fromKept(r.current())
		if err != nil || t.reencoded(r, disk, saved) {
			return nil
		}
		return t.unrestorable(disk, saved)
	}
	if err := t.otherPassword(disk); err != nil {
		return err
	}
	if r.Stale.is(site.Instance.Process) {
		return fault.New(fault.Conflict, "restart-needed",
			"Cassandra still uses the previous password or format of store %s, so it cannot load a renewed certificate", site.Store.Name).
			Do("restart Cassandra on this node")
	}
	return nil
}
