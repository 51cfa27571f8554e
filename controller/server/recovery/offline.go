package recovery

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultkeys"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/offline"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// OfflineMax is the longest validity of a certificate that is signed offline. It is long enough to repair the system,
// and limits the harm of a certificate that is never imported.
const OfflineMax = 30 * 24 * time.Hour

// OfflineOptions describes a certificate to issue without a running controller.
type OfflineOptions struct {
	// Internode makes the peer CA of Node's cluster sign.
	Internode bool
	// DataDir is the data folder of any controller of the system, or a copy of it. Backup is a backup file. Exactly one
	// must be set, and it is not modified.
	DataDir, Backup string
	// Share is the recovery share that init wrote.
	Share keyring.Secret
	// Node is the full name of the node, or empty for an application. Authority is a full name. Region is the preferred
	// region of the issuer.
	Node, Authority, Region string
	// CSR is DER. The certificate gets the names that it requests.
	CSR      []byte
	Validity time.Duration
	Reason   string
	// Config says how to reach the HSMs and the Vault that hold keys. The zero value uses none.
	Config settings.Config
}

// OfflineResult holds the signed certificate and the ledger entry to import later.
type OfflineResult struct {
	// Chain is leaf first, without the root; Roots are the authority's anchors.
	Chain    [][]byte
	Roots    []*x509.Certificate
	Issuer   string
	NotAfter time.Time
	Entry    []byte
	// AsOf is the creation time of the backup that was used; zero for a data folder.
	AsOf time.Time
	// Changes lists how the certificate differs from the request.
	Changes []issuance.Change
	// Revocation explains, one sentence each, the limits on revocation until the certificate is imported.
	Revocation []string
}

// notedLog stands in for the log during offline issuance. It keeps the one RecordCertificate for the entry and refuses
// all other commands.
type notedLog struct {
	store *state.Store
	now   func() time.Time
	noted *clusterv1.RecordCertificate
}

func (l *notedLog) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	c, ok := p.Command.(*clusterv1.RecordCertificate)
	if !ok || l.noted != nil {
		return state.Result{}, fault.New(fault.Refused, "offline", "nothing else is changed offline")
	}
	if err := l.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return ledger.CheckKey(ctx, q, c.Tenant, c.KeySha256)
	}); err != nil {
		return state.Result{}, err
	}

	l.noted = proto.Clone(c).(*clusterv1.RecordCertificate)
	sum := certificate.Fingerprint(c.Der)
	return state.Result{Reply: &clusterv1.RecordedCertificate{Name: ledger.Name(c.Tenant, sum[:]), Issuer: c.Issuer,
		RenewAtMs: c.RenewAtMs}, Time: l.now()}, nil
}

// OfflineIssue opens the issuer's key with the recovery share and signs one certificate, with the usual template, lint
// and limits. It works on a temporary copy of the data folder or backup. It refuses if the folder's controller is
// running.
func OfflineIssue(ctx context.Context, o OfflineOptions) (res OfflineResult, err error) {
	if o.Validity <= 0 || o.Validity > OfflineMax {
		return res, fault.New(fault.Invalid, "bad-validity", "a certificate signed offline is valid for at most %d days",
			int(OfflineMax.Hours()/24)).Do("add --ttl 168h")
	}
	if (o.DataDir == "") == (o.Backup == "") {
		return res, fault.New(fault.Invalid, "no-state", "the state comes from a data folder or from a backup").
			Do("give one of --data-dir and --backup")
	}
	kek, err := keyring.OpenRecovery(o.Share)
	if err != nil {
		return res, err
	}
	aside, err := os.MkdirTemp("", "csm-offline-")
	if err != nil {
		return res, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(aside)) }()
	in, err := o.bring(ctx, filepath.Join(aside, "state"), kek, &res)
	if err != nil {
		return res, err
	}
	return res, o.sign(ctx, filepath.Join(aside, "state"), in, kek, &res)
}

// bring copies or restores the state into the folder to.
func (o OfflineOptions) bring(ctx context.Context, to string, kek *keyring.KEK, res *OfflineResult) (in datadir.Installation, err error) {
	if o.Backup != "" {
		return o.restore(ctx, to, kek, res)
	}
	d := datadir.Dir(o.DataDir)
	if in, err = d.Installation(); err != nil {
		return in, err
	}
	if d.Running() {
		return in, fault.New(fault.Refused, "controller-runs", "the controller of %s runs: it records what it issues", d).
			Do("ask it: csm certificate issue, csm node renew")
	}
	if err := copyTree(to, d.Path("state")); err != nil {
		return in, fault.Wrap(err, fault.Invalid, "data-dir", "the state in %s cannot be read", d).
			Do("run this as the user of the controller, or on a copy that you may read")
	}
	return in, nil
}

// restore restores the whole backup into the folder to, and returns a made-up installation to open it with.
func (o OfflineOptions) restore(ctx context.Context, to string, kek *keyring.KEK, res *OfflineResult) (in datadir.Installation, err error) {
	migrations, err := state.Numbers(server.Modules())
	if err != nil {
		return in, err
	}
	file, err := backup.Open(o.Backup, backup.Key(kek))
	if err != nil {
		return in, wrongShare(err)
	}
	defer file.Close()
	if err := os.MkdirAll(to, 0o700); err != nil {
		return in, err
	}
	if _, err := file.Restore(ctx, to, migrations); err != nil {
		return in, err
	}
	res.AsOf = file.Header.Created
	return datadir.Installation{SystemID: file.Header.SystemID, NodeID: uuid.NewString(), Name: "offline"}, nil
}

// sign opens the copy of the state in dir and issues the certificate.
func (o OfflineOptions) sign(ctx context.Context, dir string, in datadir.Installation, kek *keyring.KEK, res *OfflineResult) (err error) {
	if err := conversion.Raise(ctx, dir, server.Modules()); err != nil {
		return err
	}

	clock := clockwork.NewRealClock()
	var broken error
	store, err := state.Open(ctx, state.Options{Dir: dir, ClusterID: in.SystemID, NodeID: in.NodeID, Modules: server.Modules(),
		Logger: slog.New(slog.DiscardHandler), Fatal: func(err error) { broken = err }})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, broken, store.Close()) }()
	log := &notedLog{store: store, now: clock.Now}
	ring := keyring.New(store, log, kek, keyring.RecoveryRecipient)
	if err := ring.Unseal(ctx); err != nil {
		return err
	}
	stop, err := holders(ctx, o.Config, ring)
	if err != nil {
		return err
	}
	defer stop()
	authorities := authority.New(store, log, ring, clock, rand.Reader, authority.Options{})
	tenant := resource.Segment(o.Authority, "tenants")
	req := issuance.Request{RequestID: rand.Text(), Actor: "offline", Reason: o.Reason, Tenant: tenant,
		Authority: o.Authority, Region: o.Region,
		CSR: o.CSR, FromCSR: true, Validity: o.Validity}
	if o.Node != "" {
		req.Template, req.Node = "node", o.Node
	}
	if o.Internode && o.Node == "" {
		return fault.New(fault.Invalid, "usage", "--internode is for a node").Do("add --node")
	}
	if o.Internode {
		req.PeersOf = resource.Parent(o.Node)
	}
	issued, err := issuance.New(authorities, log, clock, rand.Reader, issuance.Options{}).Issue(ctx, req)
	if fault.HasReason(err, "no-token") || fault.HasReason(err, "no-vault") {
		err = fault.Wrap(err, fault.Unavailable, "key-elsewhere", "the key of %s is not in this state", o.Authority).
			Do("add --config with the controller.yaml of a controller whose HSM or Vault holds it, on a machine that reaches it")
	}
	if err != nil {
		return err
	}
	if res.Roots, err = authorities.Anchors(ctx, o.Authority); err != nil {
		return err
	}
	if o.Internode {
		peer, err := authorities.Issuer(ctx, issued.Issuer)
		if err != nil {
			return err
		}
		res.Roots = []*x509.Certificate{peer.Certificate}
	}
	record, err := proto.Marshal(log.noted)
	if err != nil {
		return err
	}
	host, _ := os.Hostname()
	res.Chain, res.Issuer, res.NotAfter, res.Changes = issued.Chain, issued.Issuer, issued.NotAfter, issued.Changes
	if res.Revocation, err = revocationLimits(issued.Chain[0]); err != nil {
		return err
	}
	res.Entry, err = json.MarshalIndent(offline.Entry{Kind: offline.Kind, SystemID: in.SystemID, Tenant: tenant,
		Node: o.Node, Host: host, Time: clock.Now().UTC(), Reason: o.Reason, Record: record}, "", "  ")
	return err
}

// holders connects the keyring to the configured HSMs and Vault until stop is called.
func holders(ctx context.Context, cfg settings.Config, ring *keyring.Keyring) (stop func(), err error) {
	log := slog.New(slog.DiscardHandler)
	client, err := settings.UseVault(cfg, log) // first: a PIN may be in Vault
	if err != nil {
		return nil, err
	}
	if client != nil {
		ring.Use(keyring.Vault, vaultkeys.New(client, ring))
	}
	tokens, err := hsm.New(cfg.HSM, log)
	if err != nil || len(cfg.HSM.Tokens) == 0 {
		return func() {}, err
	}
	ring.Use(keyring.HSM, tokens)
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = tokens.Run(ctx) // returns when ctx is cancelled
	}()
	return func() { cancel(); <-done }, nil
}

// revocationLimits returns warnings about revoking a certificate that no controller has recorded.
func revocationLimits(der []byte) ([]string, error) {
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	out := []string{"it cannot be revoked before it is imported: until " + leaf.NotAfter.UTC().Format(time.RFC3339) +
		" clients trust any holder of its key"}
	if len(leaf.CRLDistributionPoints) == 0 {
		return out, nil
	}
	return append(out,
		"it names revocation lists that no controller serves now: "+strings.Join(leaf.CRLDistributionPoints, " "),
		"a client that requires them (openssl verify -crl_check, or hard-fail revocation) refuses it once its copy of the list has expired, "+
			strconv.Itoa(int(revocation.CRLValidity.Hours()/24))+
			" days after it was made at the latest; Cassandra, left at Java's default, asks for none"), nil
}

// copyTree copies the regular files under from, which must not change meanwhile.
func copyTree(to, from string) error {
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		if e.IsDir() {
			return os.MkdirAll(filepath.Join(to, rel), 0o700)
		}
		if !e.Type().IsRegular() {
			return nil
		}
		return copyFile(filepath.Join(to, rel), path)
	})
}

// copyFile streams the file, because a state may be larger than memory.
func copyFile(to, from string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
