package pipelinecli

import (
	"crypto/rand"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (j *job) write(s *cli.Session, name string, content []byte) error {
	path := filepath.Join(j.dir, name)
	if err := atomicfile.Replace(path, content, 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "cannot write %s", path).Do("name another folder with --dir")
	}
	s.Say("wrote %s", path)
	return nil
}

func (j *job) getCertificate(s *cli.Session) error {
	request, err := j.certificateRequest(s)
	if err != nil {
		return err
	}
	anchors, err := s.Get(request.Authority+":anchors", nil)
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
	var issued struct {
		Name, Chain string
		NotAfter    time.Time
	}
	if err := post(s, s.TenantName()+"/certificates:issue", request, &issued); err != nil {
		return err
	}
	s.Say("issued the certificate %s, which expires %s", cli.Finger(resource.Last(issued.Name)), s.At(issued.NotAfter))
	if err := j.write(s, "ca.pem", anchors.Body); err != nil {
		return err
	}
	if err := j.write(s, "key.pem", keyPEM); err != nil {
		return err
	}
	return j.write(s, "cert.pem", []byte(issued.Chain))
}

type issueRequest struct {
	CSR       string   `json:"csr"`
	Authority string   `json:"authority"`
	Template  string   `json:"template,omitempty"`
	Subject   string   `json:"subject"`
	Validity  string   `json:"validity"`
	DNS       []string `json:"dns,omitempty"`
	IPs       []string `json:"ips,omitempty"`
	URIs      []string `json:"uris,omitempty"`
}

// certificateRequest asks for all names of the application, except its patterns.
func (j *job) certificateRequest(s *cli.Session) (issueRequest, error) {
	app, _, err := cli.Read[view.Application](s, view.ApplicationName(s.Target.Tenant, j.certificate), nil)
	if err != nil {
		return issueRequest{}, err
	}
	r := issueRequest{Authority: cli.Pick(j.ca, app.Authority), Template: j.template, Subject: resource.Last(app.Name), Validity: j.validity,
		DNS: slices.DeleteFunc(app.DNS, func(name string) bool { return strings.HasPrefix(name, "*.") }), IPs: app.IPs, URIs: app.URIs}
	if r.Template == "" && len(app.Templates) == 1 {
		r.Template = app.Templates[0]
	}
	if r.Authority == "" {
		all, _, _, err := cli.List[struct{ Name string }](s, s.TenantName()+"/authorities", nil, 0)
		if err != nil {
			return r, err
		}
		if len(all) != 1 {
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
	var created struct{ Name string }
	request := map[string]any{"id": id, "application": j.bundle, "cluster": cluster, "validity": j.validity,
		"allowUnrevocable": j.allowUnrevocable}
	if err := post(s, s.TenantName()+"/bundles", request, &created); err != nil {
		return err
	}
	s.Say("created the bundle %s", id)
	var file struct{ Archive []byte }
	if err := post(s, created.Name+":download", struct{}{}, &file); err != nil {
		return err
	}
	return j.write(s, "secure-connect.zip", file.Archive)
}

func post(s *cli.Session, path string, body, result any) error {
	answer, err := s.Post(path, body)
	if err != nil {
		return err
	}
	return cli.Decode(answer.Body, result)
}
