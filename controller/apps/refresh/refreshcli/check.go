package refreshcli

import (
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/apps/refresh/fileset"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

type refresher struct {
	session  *cli.Session
	log      *slog.Logger
	paths    []string
	password []byte
	hook     string
	force    bool
	keepKey  bool
	host     string
	// location is the host, and the path of the certificate.
	location string
	// presented is the certificate that the session last logged in with.
	presented string
	// logged is the certificate that the log has last called current.
	logged string
}

// status is what the files hold, and what a controller says about them.
type status struct {
	api.SelfRenewal
	files   *fileset.Set
	name    string
	anchors []*x509.Certificate
}

// check refreshes the files, and reports a failure to the controllers, which alert the application's owners.
func (r *refresher) check() error {
	failure := r.refresh()
	if failure == nil || r.presented == "" || r.session.DryRun || r.session.Cmd.Context().Err() != nil {
		return failure
	}

	f := fault.From(failure)
	body := api.SelfRenewalFailure{Code: cmp.Or(f.Reason, "failed"), Message: clip.Bytes(f.Error(), 1024), Location: r.location}
	if _, _, err := cli.Send(r.session, op.ReportSelfRenewal(r.presented, body)); err != nil && !fault.HasReason(err, f.Reason) {
		r.log.Warn("failed to report the failure", "error", err)
	}
	return failure
}

// refresh writes, runs the hook and confirms, each only if it is needed. So it also completes an interrupted check.
func (r *refresher) refresh() error {
	var unfinished error
	if !r.session.DryRun {
		unlock, err := r.lock()
		if err != nil {
			return err
		}
		defer unlock()

		unfinished = fileset.Finish(r.paths)
	}
	now, err := r.status() // also logs in, which a report needs
	if err := cmp.Or(unfinished, err); err != nil {
		return err
	}
	addsCA, dropsCA := !now.files.Trusts(now.anchors), now.files.Withdraw(now.Withdrawn)
	renew, newCA := now.Due || r.force, addsCA || dropsCA
	if r.session.DryRun {
		r.log.Info("dry run", "would_renew", renew, "would_add_ca", addsCA, "would_remove_ca", dropsCA, "renews", now.RenewTime)
		return nil
	}
	marker := now.files.Marker
	if renew || newCA {
		if err := r.write(now, renew, newCA); err != nil {
			return err
		}
		r.force = false
	}
	if err := r.runPendingHook(marker); err != nil {
		return err
	}
	if renew || newCA {
		if now, err = r.status(); err != nil {
			return err
		}
	}
	return r.confirm(now)
}

// lock waits for another renewal of the same files, at most for --timeout.
func (r *refresher) lock() (unlock func(), err error) {
	ctx, cancel := r.session.Context(r.session.Cmd.Context())
	defer cancel()

	return fileset.Lock(ctx, r.paths)
}

// status reads the files each time, because a person may have replaced them.
func (r *refresher) status() (now status, err error) {
	if now.files, err = fileset.Open(r.paths, r.password); err != nil {
		return now, err
	}
	s, leaf := r.session, now.files.Chain[0]
	tenant, _, isBundle := bundlefile.BundleOf(leaf)
	if !isBundle {
		tenant = resource.Last(s.TenantName())
	}
	now.name = resource.Certificate(tenant, sumOf(leaf))
	s.Present(&tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: now.files.Key, Leaf: leaf})
	r.presented, r.location = now.name, clip.Bytes(r.host+":"+now.files.Path, 1024)

	query := op.GetSelfRenewalQuery{Cluster: resource.Last(s.Target.Cluster), Location: r.location}
	now.SelfRenewal, _, err = cli.Get(s, op.GetSelfRenewal(now.name, query))
	if fault.HasReason(err, "no-certificate") {
		return now, fault.From(err).Do("connect straight to a controller, with --ca-pin: the certificate did not reach it")
	} else if err != nil {
		return now, err
	}
	now.anchors, err = certificate.DecodePEM([]byte(now.Anchors))
	return now, err
}

func sumOf(c *x509.Certificate) string { return certificate.Hex(certificate.Fingerprint(c.Raw)) }

func (r *refresher) write(now status, renew, newCA bool) (err error) {
	if err := now.files.CheckWritable(); err != nil {
		return err
	}

	key, chain := now.files.Key, now.files.Chain
	if renew {
		if key, err = r.nextKey(now); err != nil {
			return fmt.Errorf("generate a key: %w", err)
		}
		if chain, err = r.nextChain(now, key); err != nil {
			return err
		}
	}
	if err := markHookPending(now.files.Marker, newCA); err != nil {
		return err
	}
	if err := now.files.Write(key, chain, now.anchors); err != nil {
		return err
	}
	r.log.Info("replaced the files", "renewed", renew, "new_ca", newCA)
	return nil
}

// nextKey returns a new key of the same algorithm, unless the present one must stay.
func (r *refresher) nextKey(now status) (crypto.Signer, error) {
	if r.keepKey {
		return now.files.Key, nil
	}
	obstacle := errors.New("it has another certificate too")
	if now.NewKey {
		obstacle = now.files.CheckNewKey()
	}
	if obstacle != nil {
		r.log.Warn("keeping the key", "reason", obstacle)
		return now.files.Key, nil
	}

	kind, err := algorithm.OfPublic(now.files.Key.Public())
	if err != nil {
		return nil, err
	}
	return algorithm.Generate(kind, rand.Reader)
}

func (r *refresher) nextChain(now status, key crypto.Signer) ([]*x509.Certificate, error) {
	csr, err := certificate.CreateRequest(&x509.CertificateRequest{RawSubject: now.files.Chain[0].RawSubject}, key)
	if err != nil {
		return nil, err
	}
	body := api.SelfRenewalBody{CSR: string(certificate.EncodeRequest(csr)), Location: r.location}
	next, _, err := cli.Send(r.session, op.IssueSelfRenewal(now.name, body))
	if err != nil {
		return nil, err
	}
	return certificate.DecodePEM([]byte(next.Chain))
}

func (r *refresher) confirm(now status) error {
	if now.Confirm {
		body := api.SelfRenewalConfirmation{Anchors: []string{}, Location: r.location}
		for _, anchor := range now.anchors {
			if now.files.Trusts([]*x509.Certificate{anchor}) {
				body.Anchors = append(body.Anchors, sumOf(anchor))
			}
		}
		if _, _, err := cli.Send(r.session, op.ConfirmSelfRenewal(now.name, body)); err != nil {
			return err
		}
	}
	if r.logged != now.name {
		r.logged = now.name
		r.log.Info("the files are current", "certificate", cli.Finger(resource.Last(now.name)), "renews", now.RenewTime,
			"expires", now.files.Chain[0].NotAfter)
	}
	return nil
}
