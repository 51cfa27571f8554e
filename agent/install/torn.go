package install

import (
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// Torn returns a fault if Cassandra must not start with a store. That is so if CSM wrote the store, no saved copy can
// replace it, and a file is missing, truncated, or has a key that does not match its certificate. A store that is
// foreign, unreadable or merely unsuitable is never torn. Torn only reads.
func (i *Installer) Torn(site Site) error {
	t := &transaction{i: i, site: site, f: i.folder(site)}
	r, err := t.f.record()
	j, jerr := t.f.journal()
	if err != nil || jerr != nil || j == nil && (r == nil || r.Theirs || len(r.History) == 0) {
		return nil
	}
	disk, err := t.open()
	if fault.HasReason(err, "store-unreadable") {
		return nil
	}
	now := disk.snapshot(0)
	copies := []snapshot{r.current()}
	if j != nil {
		copies = append(copies, j.New, j.Old)
	}
	for _, c := range copies {
		if !c.absent() && c.same(now) {
			return nil // as CSM left it
		}
	}
	why := t.broken(disk)
	if why == "" {
		return nil
	}
	for _, c := range copies {
		if saved, err := t.fromKept(c); err == nil && !c.absent() && t.opens(saved) {
			return nil // the agent puts this one back
		}
	}
	return fault.New(fault.Refused, "store-torn", "%s, and the agent has no copy to put back", why).
		Do("start csm-agent within reach of a controller: it writes a new store before Cassandra runs")
}

// broken describes definite damage to the files, or returns "".
func (t *transaction) broken(p pair) string {
	s := t.site.Store
	_, keyErr := keystore.DecodeKeyStore(s.Format, p.keystore.Data, s.KeystorePassword)
	_, trustErr := keystore.DecodeTrustStore(s.Format, p.truststore.Data, s.TruststorePassword)
	switch {
	case !p.keystore.Exists:
		return s.KeystorePath + " is gone"
	case keyErr != nil && cutOff(s.Format, p.keystore.Data):
		return s.KeystorePath + " is cut off"
	case keyErr == nil && p.key.Leaf() != nil && p.key.Key != nil && !certificate.SameKey(p.key.Key.Public(), p.key.Leaf().PublicKey):
		return "the private key in " + s.KeystorePath + " does not belong to its certificate"
	case s.TrustUnused:
		return ""
	case !p.truststore.Exists:
		return s.TruststorePath + " is gone"
	case trustErr != nil && cutOff(s.Format, p.truststore.Data):
		return s.TruststorePath + " is cut off"
	}
	return ""
}
