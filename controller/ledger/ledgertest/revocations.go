package ledgertest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// keyed records a certificate whose key hash is derived from n.
func (b *book) keyed(n byte, change func(*clusterv1.RecordCertificate)) (string, error) {
	b.t.Helper()
	r, err := b.record(func(c *clusterv1.RecordCertificate) {
		c.KeySha256 = bytes.Repeat([]byte{n}, 32)
		if change != nil {
			change(c)
		}
	})
	return r.GetName(), err
}

func (b *book) batch(reason ledger.Reason, names ...string) *clusterv1.RevokedCertificates {
	b.t.Helper()
	c := &clusterv1.RevokeCertificates{Tenant: "default", Reason: uint32(reason)}
	for _, n := range names {
		sum, err := hex.DecodeString(resource.Last(n))
		check(b.t, err)
		c.Sha256 = append(c.Sha256, sum)
	}
	r, err := b.propose(c)
	check(b.t, err)
	return r.(*clusterv1.RevokedCertificates)
}

func (b *book) wantRevoked(name string, reason ledger.Reason, at time.Time) {
	b.t.Helper()
	c, err := b.Ledger.Get(b.ctx, name)
	check(b.t, err)
	if c.State != ledger.Revoked || c.Reason != reason || !c.RevokeTime.Equal(at) {
		b.t.Errorf("%s is %s for %s at %s, want %s at %s", name, c.State, c.Reason, c.RevokeTime, reason, at)
	}
	var listed []ledger.Revocation
	check(b.t, b.Reader.View(b.ctx, func(ctx context.Context, q state.Querier) (err error) {
		listed, err = ledger.Revocations(ctx, q, ledger.Entries{Issuers: []string{c.Issuer}, Shards: 1, Since: at})
		return err
	}))
	for _, r := range listed {
		if hex.EncodeToString(r.Serial.Bytes()) == strings.TrimLeft(c.Serial, "0") || hex.EncodeToString(r.Serial.Bytes()) == c.Serial {
			if r.Reason != reason || !r.Time.Equal(at) {
				b.t.Errorf("the list says %s at %s, want %s at %s", r.Reason, r.Time, reason, at)
			}
			return
		}
	}
	b.t.Errorf("%s is not in the list", name)
}

func graverReason(t *testing.T, b *book) {
	one, two := b.mustRecord(nil), b.mustRecord(nil)
	at := b.Now()
	if r := b.batch(ledger.Superseded, one, one); r.Revoked != 1 || r.Regraded != 0 {
		t.Errorf("the first revocation answers %v", r)
	}
	b.Advance(time.Hour)
	b.want(ledger.Filter{Revocable: true, Reason: ledger.KeyCompromise}, two, one)
	b.want(ledger.Filter{Revocable: true, Reason: ledger.Superseded}, two)
	if r := b.batch(ledger.KeyCompromise, one, two); r.Revoked != 1 || r.Regraded != 1 {
		t.Errorf("a graver reason answers %v", r)
	}
	b.wantRevoked(one, ledger.KeyCompromise, at)
	b.wantRevoked(two, ledger.KeyCompromise, at.Add(time.Hour))
	three := b.mustRecord(nil)
	b.want(ledger.Filter{Revocable: true, Reason: ledger.KeyCompromise}, three)
	if r := b.batch(ledger.Superseded, one, two); r.Unchanged != 2 {
		t.Errorf("a milder reason answers %v", r)
	}
	b.wantRevoked(one, ledger.KeyCompromise, at)
	none := sha256.Sum256(nil)
	_, err := b.propose(&clusterv1.RevokeCertificates{Tenant: "default", Sha256: [][]byte{none[:]}})
	b.wantReason(err, "no-certificate")
	_, err = b.propose(&clusterv1.RevokeCertificates{Tenant: "default", Sha256: make([][]byte, ledger.MaxRevocations+1)})
	b.wantReason(err, "too-many")
	_, err = b.propose(&clusterv1.RevokeCertificates{Tenant: "default", Reason: 6})
	b.wantReason(err, "bad-reason")
}

func compromisedKeys(t *testing.T, b *book) {
	for n, reason := range map[byte]ledger.Reason{2: ledger.KeyCompromise, 3: ledger.Superseded, 4: ledger.CACompromise} {
		name, err := b.keyed(n, nil)
		check(t, err)
		_, err = b.propose(&clusterv1.RevokeCertificate{Name: name, Reason: uint32(reason)})
		check(t, err)
		if _, err = b.keyed(n, nil); reason == ledger.KeyCompromise {
			b.wantReason(err, "key-compromised")
		} else {
			check(t, err)
		}
	}
	late, err := b.keyed(5, nil)
	check(t, err)
	b.batch(ledger.Superseded, late)
	b.batch(ledger.KeyCompromise, late)
	_, err = b.keyed(5, nil)
	b.wantReason(err, "key-compromised")
	elsewhere := func(c *clusterv1.RecordCertificate) { c.Tenant, c.Node, c.Template = "other", "", "application" }
	_, err = b.keyed(5, elsewhere)
	check(t, err)
	_, err = b.propose(&clusterv1.BlockKey{Certificate: late})
	check(t, err)
	_, err = b.keyed(5, elsewhere)
	b.wantReason(err, "key-compromised")
}

func byKey(t *testing.T, b *book) {
	one, err := b.keyed(1, nil)
	check(t, err)
	two, err := b.keyed(1, func(c *clusterv1.RecordCertificate) { c.Template = "issuer" })
	check(t, err)
	_, err = b.keyed(2, nil)
	check(t, err)
	key := strings.Repeat("01", 32)
	b.want(ledger.Filter{Key: key}, two, one)
	b.want(ledger.Filter{Key: key, Leaves: true}, one)
	_, _, err = b.Ledger.List(b.ctx, ledger.Filter{Key: "0101"}, ledger.Page{})
	b.wantReason(err, "bad-key")
}
