package ledger

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// recorder handles RecordCertificate. It checks, in order: repeated request, clock, guards, key, cap and serial. A
// refused command leaves only an audit entry.
func recorder(guards []Guard) func(*state.Apply, *clusterv1.RecordCertificate) (*clusterv1.RecordedCertificate, error) {
	return func(a *state.Apply, c *clusterv1.RecordCertificate) (*clusterv1.RecordedCertificate, error) {
		before, err := recorded(a, c)
		if err != nil || before != nil {
			return before, err
		}
		if err := checkClock(a, c); err != nil {
			return nil, err
		}
		for _, g := range guards {
			if err := g(a, c); err != nil {
				return nil, err
			}
		}
		if err := checkKey(a, c.Tenant, bytesOf(c.KeySha256)); err != nil {
			return nil, err
		}
		if err := count(a, c); err != nil {
			return nil, err
		}
		name, err := insert(a, c)
		if err != nil {
			return nil, err
		}
		// Omit the DER: the proposer has it, and the reply is stored for as long as the request may be retried.
		return &clusterv1.RecordedCertificate{Name: name, Issuer: c.Issuer, RenewAtMs: c.RenewAtMs, Seq: uint64(Seq(a))}, nil
	}
}

// requestKey combines a request ID with its scope, so that one scope cannot use up another's IDs.
func requestKey(scope, id string) []byte {
	if id == "" {
		return nil
	}
	sum := sha256.Sum256([]byte(scope + "\x00" + id))
	return sum[:16]
}

func recorded(a *state.Apply, c *clusterv1.RecordCertificate) (*clusterv1.RecordedCertificate, error) {
	key := requestKey(c.Scope, c.RequestId)
	if key == nil {
		return nil, nil
	}
	var der, sum, keySum []byte
	r := &clusterv1.RecordedCertificate{Repeated: true}
	var tenant string
	err := a.QueryRow(`SELECT sha256, tenant, key_sha256, issuer, renew_at, der FROM certificates WHERE request = ?`, key).
		Scan(&sum, &tenant, &keySum, &r.Issuer, &r.RenewAtMs, &der)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(keySum, c.KeySha256) {
		return nil, fault.New(fault.Conflict, "request-id-used", "the request id %.64q was used before with another key", c.RequestId).
			Do("ask again with a new request id")
	}
	r.Name, r.Der = Name(tenant, sum), der
	return r, nil
}

// maxSkew is how far the clock of the controller that signs may be from the leader's.
const maxSkew = 10 * time.Minute

func checkClock(a *state.Apply, c *clusterv1.RecordCertificate) error {
	if c.SignedAtMs == 0 {
		return nil
	}
	skew := a.Now.Sub(time.UnixMilli(c.SignedAtMs))
	if skew.Abs() < maxSkew {
		return nil
	}
	return fault.New(fault.Unavailable, "clock-skew", "the clock of the controller that signed is %s away from the leader's",
		skew.Abs().Round(time.Second)).
		Do("set the clocks right (chrony, ntpd); `csm status` shows the offset of each controller")
}

const hourMs = 3600 * 1000

// count enforces the cap per scope and hour, by the state's clock.
func count(a *state.Apply, c *clusterv1.RecordCertificate) error {
	if c.HourlyCap == 0 {
		return nil
	}
	var n uint32
	err := a.QueryRow(`INSERT INTO issue_counts (scope, hour, count) VALUES (?1, ?2, 1)
		ON CONFLICT (scope) DO UPDATE SET count = CASE WHEN hour = excluded.hour THEN count + 1 ELSE 1 END, hour = excluded.hour
		RETURNING count`, c.Scope, a.Now.UnixMilli()/hourMs).Scan(&n)
	if err != nil {
		return err
	}
	if n > c.HourlyCap {
		return fault.New(fault.Exhausted, "hourly-cap", "%s was issued %d certificates within this hour, which is the cap",
			c.Scope, c.HourlyCap).
			Do("find out why it asks so often; the cap opens again at the next full hour")
	}
	return nil
}

// Recorded returns the certificate as the ledger holds it after Apply accepted c with this result. The caller
// must fill in Names.
func Recorded(c *clusterv1.RecordCertificate, actor string, res state.Result) *Certificate {
	reply, _ := res.Reply.(*clusterv1.RecordedCertificate)
	sum := sha256.Sum256(c.Der)
	return &Certificate{Name: Name(c.Tenant, sum[:]), Tenant: c.Tenant, Zone: c.Zone, Serial: hex.EncodeToString(c.Serial),
		Subject: c.Subject,
		Issuer:  c.Issuer, Node: c.Node, Cluster: clusterOf(c.Node), Store: c.Store, Incarnation: c.Incarnation,
		Identity: c.Identity, Template: c.Template,
		TemplateVersion: c.TemplateVersion, Algorithm: c.Algorithm, KeySHA256: hex.EncodeToString(c.KeySha256),
		RequestID: c.RequestId, Actor: actor, NotBefore: state.Time(c.NotBeforeMs),
		NotAfter: state.Time(c.NotAfterMs), RenewAt: state.Time(c.RenewAtMs), CreateTime: state.Time(res.Time.UnixMilli()),
		State: Active, Revision: res.Index, Recorded: cmp.Or(reply.GetSeq(), res.Index), DER: c.Der}
}

func clusterOf(node string) string {
	if node == "" {
		return ""
	}
	return resource.Parent(node)
}

// Holds says whether a certificate (its SHA-256) is recorded.
func Holds(a *state.Apply, sha256 []byte) (bool, error) {
	var n int
	err := a.QueryRow(`SELECT count(*) FROM certificates WHERE sha256 = ?`, sha256).Scan(&n)
	return n > 0, err
}

// Insert writes a certificate and its names, and notifies watchers. Package authority calls it from its own commands
// for CA certificates. All other callers propose RecordCertificate.
func Insert(a *state.Apply, c *clusterv1.RecordCertificate) (string, error) {
	if err := checkKey(a, c.Tenant, bytesOf(c.KeySha256)); err != nil {
		return "", err
	}
	return insert(a, c)
}

func insert(a *state.Apply, c *clusterv1.RecordCertificate) (string, error) {
	sum := Fingerprint(c)
	now := a.Now.UnixMilli()
	res, err := a.Exec(`INSERT INTO certificates (seq, sha256, serial, request, tenant, zone, issuer, cluster, node, store, incarnation,
		identity, template, template_version, algorithm, key_sha256, subject, actor, not_before, not_after, renew_at, create_time,
		state, revoke_time, reason, revision, request_id, der)
		VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,'active',0,0,?,?,?) ON CONFLICT DO NOTHING`,
		Seq(a), sum, c.Serial, requestKey(c.Scope, c.RequestId), c.Tenant, c.Zone, c.Issuer, clusterOf(c.Node), c.Node, c.Store,
		int64(c.Incarnation), c.Identity, c.Template, c.TemplateVersion, c.Algorithm, bytesOf(c.KeySha256), c.Subject,
		a.Envelope.GetActor(), c.NotBeforeMs, c.NotAfterMs, c.RenewAtMs, now, int64(a.Index), c.RequestId, bytesOf(c.Der))
	if err != nil {
		return "", err
	}
	if n, err := res.RowsAffected(); err != nil {
		return "", err
	} else if n == 0 {
		return "", fault.New(fault.Conflict, "serial-used", "a certificate with this serial number is recorded already").
			Do("ask again: a new serial is drawn")
	}
	if err := insertSealed(a, c.Sealed); err != nil {
		return "", err
	}
	if err := insertNames(a, c.Names); err != nil {
		return "", err
	}
	name := Name(c.Tenant, sum)
	a.Touch(state.Created, name)
	return name, nil
}

func bytesOf(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}

// A row's key is seqBase + index<<partBits + part. Older keys are raft indexes, far below seqBase.
const (
	seqBase  = 1 << 40
	partBits = 6
	_        = uint(1<<partBits - state.MaxGroup) // fails to compile if a part does not fit
)

// Seq returns the key of the certificate that this command records. It is larger than all earlier keys.
func Seq(a *state.Apply) int64 {
	return seqBase + int64(a.Index)<<partBits + int64(a.Part)
}

// RevisionOf returns the raft index at which the certificate with this key was recorded.
func RevisionOf(seq uint64) uint64 {
	if seq < seqBase {
		return seq
	}
	return (seq - seqBase) >> partBits
}
