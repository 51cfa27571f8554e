package databasecli

import (
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os/signal"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/securingcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// shellValidity is the shortest that the controllers issue.
const shellValidity = "24h"

func (x cqlsh) withSavedPassword() error {
	if x.Cmd.Flags().Changed("ttl") {
		return fault.New(fault.Invalid, "usage", "--ttl cannot limit a saved password").Do("leave it out")
	}
	login, err := savedLogin(cmp.Or(x.passwords, securingcli.PasswordsFile(resource.Last(x.cluster))), x.role)
	if err != nil {
		return err
	}
	return x.withLogin(login)
}

func (x cqlsh) withLogin(login api.RingLogin) error {
	cluster, _, err := cli.Get(x.Session, op.GetCluster(x.cluster))
	if err != nil {
		return err
	}
	node, err := runningNode(x.Session, x.cluster)
	if err != nil {
		return err
	}
	anchors, err := anchorsOf(x.Session, cluster)
	if err != nil {
		return err
	}

	contents := bundlefile.Contents{CreateTime: x.Now(), Anchors: anchors, Nodes: []bundlefile.Address{node},
		Username: login.Role, Password: login.Password}
	if cli.HasTLSWithoutCertificates(x.Session, x.cluster) {
		return x.runWithoutCertificate(contents)
	}

	key, issued, err := issueForShell(x.Session, cluster.Authority)
	if err != nil || x.DryRun {
		return err
	}
	signals := catchSignals()
	defer signal.Stop(signals)
	defer revokeAfterShell(x.Session, issued.Name)

	archive, err := pack(contents, issued.Chain, key)
	if err != nil {
		return fmt.Errorf("make the files of cqlsh: %w", err)
	}
	return runCqlsh(x.Session, x.program, x.args, archive, signals)
}

func (x cqlsh) runWithoutCertificate(contents bundlefile.Contents) error {
	if x.DryRun {
		return nil
	}

	archive, err := bundlefile.Encode(contents)
	if err != nil {
		return fmt.Errorf("make the files of cqlsh: %w", err)
	}

	signals := catchSignals()
	defer signal.Stop(signals)
	return runCqlsh(x.Session, x.program, x.args, archive, signals)
}

// savedLogin returns a login from the file of `csm cluster secure`. An empty role means the superuser.
func savedLogin(file, role string) (api.RingLogin, error) {
	saved, err := securingcli.ReadPasswords(file)
	if errors.Is(err, fs.ErrNotExist) {
		return api.RingLogin{}, fault.New(fault.Invalid, "usage", "there is no file %s", file).
			Do("name the file from the first `csm cluster secure` with --passwords, or ask for temporary access with --role")
	}
	if err != nil {
		return api.RingLogin{}, fault.Wrap(err, fault.Invalid, "bad-passwords", "cannot use %s", file).Do("name another with --passwords")
	}

	logins := saved.Applications
	if saved.Superuser != nil {
		logins, role = append(logins, *saved.Superuser), cmp.Or(role, saved.Superuser.Role)
	}
	for _, login := range logins {
		isComplete := login.Role != "" && login.Password != ""
		if login.Role == role && isComplete {
			return login, nil
		}
	}
	return api.RingLogin{}, fault.New(fault.Invalid, "bad-passwords", "%s has no password of %.60s", file, cmp.Or(role, "a superuser")).
		Do("name one of its roles with --role, or another file with --passwords")
}

func pack(c bundlefile.Contents, chain string, key crypto.Signer) (archive []byte, err error) {
	if c.Chain, err = certificate.DecodePEM([]byte(chain)); err != nil {
		return nil, err
	}
	if archive, err = bundlefile.Encode(c); err != nil {
		return nil, err
	}
	return bundlefile.AddKey(archive, key)
}

func issueForShell(s *cli.Session, authority string) (crypto.Signer, api.IssuedCertificate, error) {
	key, err := algorithm.Generate(algorithm.Default, rand.Reader)
	if err != nil {
		return nil, api.IssuedCertificate{}, fmt.Errorf("make a key: %w", err)
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, api.IssuedCertificate{}, fmt.Errorf("make a certificate request: %w", err)
	}

	issued, _, err := cli.Send(s, op.IssueCertificate(s.TenantName(), api.IssueBody{Authority: authority, Profile: "application",
		Subject: "cqlsh", CSR: base64.StdEncoding.EncodeToString(request), Validity: shellValidity}))
	return key, issued, err
}

// revokeAfterShell keeps a certificate whose key is gone from raising an alert when it expires, and from holding a rotation.
func revokeAfterShell(s *cli.Session, name string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Cmd.Context()), term.DefaultTimeout)
	defer cancel()

	if _, _, err := cli.Do(ctx, s, op.RevokeCertificate(name, api.RevokeBody{Reason: "cessationOfOperation"})); err != nil {
		s.Say("warning: the certificate of cqlsh stays valid for a day: %v; end it with `csm certificate revoke %s`", err, resource.Last(name))
	}
}

// runningNode returns the CQL port of a node, by a name that its certificate has.
func runningNode(s *cli.Session, cluster string) (bundlefile.Address, error) {
	nodes, _, _, err := cli.List(s, op.ListNodes(cluster), 0)
	if err != nil {
		return bundlefile.Address{}, err
	}

	for _, n := range nodes {
		isPlaintext := slices.ContainsFunc(n.Instance.Findings, func(f api.Finding) bool { return f.Code == "cql-plaintext" })
		host := bundlefile.Host(slices.Concat(n.Names.DNS, n.Names.IPs), n.Instance.RpcAddress, n.Instance.BroadcastAddress)

		switch {
		case n.State != "active" || !n.Instance.Running:
		case isPlaintext:
			return bundlefile.Address{}, fault.New(fault.Refused, "cql-plaintext", "%s has no TLS for clients", resource.Short(n.Name)).
				Do("run cqlsh itself, or first `csm cluster secure %s`", resource.Last(cluster))
		default:
			return bundlefile.Address{Host: host, Port: strconv.Itoa(n.Instance.NativePort)}, nil
		}
	}
	return bundlefile.Address{}, fault.New(fault.Unavailable, "no-nodes", "no node of %s runs", resource.Last(cluster)).
		Do("start Cassandra and the agents; `csm node list` shows them")
}

// anchorsOf returns the CAs that may have signed for the cluster's CQL ports.
func anchorsOf(s *cli.Session, c api.Cluster) ([]*x509.Certificate, error) {
	domain, _, err := cli.Get(s, op.GetTrustDomain(c.TrustDomain))
	if err != nil {
		return nil, err
	}
	company, _, err := cli.Get(s, op.GetCQLAuthority(c.Name))
	if err != nil {
		return nil, err
	}

	text := company.Roots
	for _, anchor := range domain.Anchors {
		text += anchor.PEM
	}
	return certificate.DecodePEM([]byte(text))
}
