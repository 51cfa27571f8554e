package install

import (
	"context"
	"reflect"

	"github.com/cassandra-security-manager/csm/agent/install/storefs"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

const encodingFile = "encoding.json"

// encoding is what opens the saved copy of a store. A new pod has only the new cassandra.yaml, so the agent must remember it.
type encoding struct {
	Format             int             `json:"format"`
	Type               keystore.Format `json:"type"`
	KeystorePassword   []byte          `json:"keystore_password"`
	TruststorePassword []byte          `json:"truststore_password"`
}

func encodingOf(site Site) *encoding {
	return &encoding{format, site.Store.Format, site.Store.KeystorePassword, site.Store.TruststorePassword}
}

func (e *encoding) applyTo(site Site) Site {
	s := *site.Store
	s.Format, s.KeystorePassword, s.TruststorePassword = e.Type, e.KeystorePassword, e.TruststorePassword
	return Site{Instance: site.Instance, Store: &s}
}

// Reencode writes CSM's store again if a stopped Cassandra could not load it: a file is missing or damaged, or cassandra.yaml
// has a new password, format or path. Key, certificate and anchors stay the same, so it needs no claim, and runs in a freeze.
//
// It saves the passwords in the state folder. Call it after each read of cassandra.yaml; the next call completes an interrupted one.
func (i *Installer) Reencode(ctx context.Context, site Site) error {
	if !site.Store.Manageable || i.held() != nil {
		return nil
	}
	previous, err := load(i.folder(site).path(encodingFile), func(e *encoding) int { return e.Format })
	if err != nil {
		return err
	}
	same, before := reflect.DeepEqual(previous, encodingOf(site)), site
	down := i.detect(ctx, site).Down()
	if previous != nil && !down {
		return nil
	}
	if previous != nil && !same {
		before = previous.applyTo(site)
		if o, err := i.Recover(ctx, before); o == nil && err != nil { // with an outcome, the error is the cause of a rollback
			return err
		}
	}
	t, end, err := i.begin(site)
	if err != nil {
		return err
	}
	defer end()
	t.exempt = true
	if down {
		err = t.reencode(before)
	}
	if err != nil || same {
		return err
	}
	return unwritableOrNil(t.f.save(encodingFile, encodingOf(site)), t.f.path(encodingFile))
}

func (t *transaction) reencode(before Site) error {
	j, err := t.f.journal()
	if err != nil || j != nil {
		return err
	}
	if t.rec, err = t.f.record(); err != nil || t.rec == nil || t.rec.Theirs || t.rec.Contested || t.rec.current().absent() {
		return err
	}
	disk, err := t.open()
	if fault.HasReason(err, "store-unreadable") {
		return err
	}
	next, err := t.fromKept(t.rec.current())
	if err != nil {
		return err
	}
	outdated := !t.opens(next)
	if outdated {
		if next, err = t.convertKept(before); err != nil {
			return err
		}
	} else if disk.keystore.Exists && disk.truststore.Exists && t.opens(disk) {
		return nil
	}
	if err := t.replace(t.site.Store.TruststorePath, disk.truststore, next.truststore); err != nil {
		return err
	}
	if err := t.replace(t.site.Store.KeystorePath, disk.keystore, next.keystore); err != nil {
		return err
	}
	if outdated {
		return t.acceptReencoded(next)
	}
	t.i.o.Logger.Warn("restored a store that Cassandra could not have loaded", "store", t.site.Store.Name)
	return nil
}

// convertKept opens the saved copy as before describes it, and encodes it as cassandra.yaml does now.
func (t *transaction) convertKept(before Site) (pair, error) {
	p, err := (&transaction{site: before, f: t.f}).fromKept(t.rec.current())
	if err != nil {
		return p, err
	}
	s := t.site.Store
	if p.key == nil || len(p.anchors) == 0 {
		return p, fault.New(fault.Conflict, "store-password", "the agent does not know the previous password of store %s", s.Name).
			Do("start the pod once with the previous password and format, then change them")
	}
	if p.keystore.Data, err = keystore.EncodeKeyStore(s.Format, p.key.Key, p.key.Chain, s.KeystorePassword); err != nil {
		return p, err
	}
	p.truststore.Data, err = keystore.EncodeTrustStore(s.Format, p.anchors, s.TruststorePassword)
	p.keystore.Sum, p.truststore.Sum = storefs.Hash(p.keystore.Data), storefs.Hash(p.truststore.Data)
	return p, err
}
