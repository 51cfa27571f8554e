package pipelinecli

import (
	"crypto/rand"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (j *job) write(s *cli.Session, name string, content []byte) error {
	path := filepath.Join(j.dir, name)
	if err := atomicfile.Replace(path, content, 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "cannot write %s", path).Do("name another folder with --out-dir")
	}
	s.Say("wrote %s", path)
	return nil
}

func (j *job) getCertificate(s *cli.Session) error {
	request, err := j.certificateRequest(s)
	if err != nil {
		return err
	}
	anchors, _, err := cli.Get(s, op.GetAnchors(request.Authority))
	if err != nil {
		return err
	}
	key, err := algorithm.Generate(algorithm.Default, rand.Reader)
	if err != nil {
		return err
	}
	keyPEM, err := certificate.EncodeKeyPEM(key)
	if err != nil {
		return err
	}
	csr, err := certificate.NewRequest(key, certificate.Names{})
	if err != nil {
		return err
	}
	request.CSR = string(certificate.EncodeRequest(csr))
	issued, _, err := cli.Send(s, op.IssueCertificate(s.TenantName(), request))
	if err != nil {
		return err
	}
	s.Say("issued the certificate %s, which expires %s", cli.Finger(resource.Last(issued.Name)), s.At(issued.NotAfter))
	if err := j.write(s, "ca.pem", anchors); err != nil {
		return err
	}
	if err := j.write(s, "key.pem", keyPEM); err != nil {
		return err
	}
	return j.write(s, "cert.pem", []byte(issued.Chain))
}

// certificateRequest asks for all names of the application, except its patterns.
func (j *job) certificateRequest(s *cli.Session) (api.IssueBody, error) {
	app, _, err := cli.Get(s, op.GetApplication(s.NameIn("applications", j.certificate)))
	if err != nil {
		return api.IssueBody{}, err
	}
	r := api.IssueBody{Authority: cli.Pick(j.ca, app.Authority), Template: j.template, Subject: resource.Last(app.Name),
		Validity: j.validity, DNS: slices.DeleteFunc(app.DNS, func(name string) bool { return strings.HasPrefix(name, "*.") }),
		IPs: app.IPs, URIs: app.URIs}
	if r.Template == "" && len(app.Templates) == 1 {
		r.Template = app.Templates[0]
	}
	if r.Authority == "" {
		all, _, _, err := cli.List(s, op.ListAuthorities(s.TenantName()), 0)
		if err != nil {
			return r, err
		}
		if all = slices.DeleteFunc(all, func(a api.Authority) bool { return a.NoKey }); len(all) != 1 {
			return r, usage(fmt.Sprintf("the application names no CA, and the tenant has %d", len(all)), "choose one with --ca")
		}
		r.Authority = all[0].Name
	}
	r.Authority = s.AuthorityName(r.Authority)
	return r, nil
}

// getBundle creates a bundle of its own for each run, so that parallel runs do not replace each other's versions.
func (j *job) getBundle(s *cli.Session) error {
	cluster, err := s.ClusterName("")
	if err != nil {
		return err
	}
	id := fmt.Sprintf("%.20s-ci-%s", resource.Last(j.bundle), strings.ToLower(rand.Text()[:10]))
	created, _, err := cli.Send(s, op.CreateBundle(s.TenantName(), api.NewBundleBody{ID: id, Application: j.bundle, Cluster: cluster,
		Validity: j.validity, AllowUnrevocable: j.allowUnrevocable}))
	if err != nil {
		return err
	}
	s.Say("created the bundle %s", id)
	file, _, err := cli.Send(s, op.DownloadBundle(created.Name, api.DownloadBundleBody{}))
	if err != nil {
		return err
	}
	return j.write(s, "secure-connect.zip", file.Archive)
}
