package reconcilers

import (
	"context"
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"path"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cassandra-security-manager/csm/deploy/operator/objects"
	csm "github.com/cassandra-security-manager/csm/deploy/sdk/go"
)

type application struct {
	ID          string   `json:"id,omitempty"`
	Description string   `json:"description"`
	Authority   string   `json:"authority"`
	Owners      []string `json:"owners,omitempty"`
	DNS         []string `json:"dns,omitempty"`
	IPs         []string `json:"ips,omitempty"`
	URIs        []string `json:"uris,omitempty"`
}

type issueRequest struct {
	CSR       string   `json:"csr,omitempty"`
	Authority string   `json:"authority"`
	Template  string   `json:"template,omitempty"`
	Validity  string   `json:"validity,omitempty"`
	Subject   string   `json:"subject,omitempty"`
	DNS       []string `json:"dns,omitempty"`
	IPs       []string `json:"ips,omitempty"`
	URIs      []string `json:"uris,omitempty"`
	Renews    string   `json:"renews,omitempty"`

	PreferredValidity string `json:"preferredValidity,omitempty"`
}

type certificate struct {
	Name, State, Chain              string
	CreateTime, NotAfter, RenewTime time.Time
}

// due reports whether the certificate must be replaced. The zero certificate must.
func (c certificate) due(now time.Time) bool {
	return c.State != "active" || !now.Before(c.RenewTime) && now.Sub(c.CreateTime) > minAge
}

var keyPair = []string{corev1.TLSCertKey, corev1.TLSPrivateKeyKey}

// description marks an application as the one that an object manages.
func description(a *objects.Application) string {
	return fmt.Sprintf("Managed by the CSMApplication %s/%s", a.Namespace, a.Name)
}

func (o operator) syncApplication(ctx context.Context, a *objects.Application) error {
	registered, err := o.registerApplication(ctx, a)
	if err != nil {
		return err
	}
	if a.Spec.SecretName == "" {
		a.Status.ExpireTime, a.Status.RenewTime = nil, nil
		return nil
	}
	s, err := o.openSecret(ctx, a, a.Spec.SecretName, corev1.SecretTypeTLS)
	if err != nil {
		return err
	}
	anchors, err := o.csm.anchors(ctx, a.Spec.Authority)
	if err != nil {
		return err
	}
	request := issueRequest{Authority: a.Spec.Authority, Template: a.Spec.Template, Validity: a.Spec.Validity, Subject: a.Name,
		DNS: registered.DNS, IPs: a.Spec.IPs, URIs: registered.URIs}
	current, err := o.currentCertificate(ctx, s, request)
	if err != nil {
		return err
	}
	data := map[string][]byte{caKey: anchors}
	var sum string
	if current.due(time.Now()) {
		if current, err = o.issueInto(ctx, s, request, current.Name, data); err != nil {
			return err
		}
		sum = checksum(request, data, keyPair)
	}
	if err := addKeystores(data, s.stored.Data, a.Spec.Keystores); err != nil {
		return err
	}
	if err := addReaperKeystores(data, s.stored.Data, a.Spec.ReaperKeystores); err != nil {
		return err
	}
	err = s.write(ctx, data, sum)
	if err == nil {
		a.Status.ExpireTime, a.Status.RenewTime = statusTime(current.NotAfter), statusTime(current.RenewTime)
	}
	return err
}

func (o operator) registerApplication(ctx context.Context, a *objects.Application) (have application, err error) {
	name := o.csm.name("applications/" + a.Name)
	want := application{Description: description(a), Authority: a.Spec.Authority, Owners: a.Spec.Owners, DNS: a.Spec.DNS, IPs: a.Spec.IPs}
	switch err = o.csm.get(ctx, name, &have); {
	case csm.IsNotFound(err):
		want.ID = a.Name
		err = o.csm.post(ctx, path.Dir(name), want, &have)
	case err != nil:
	case have.Description != want.Description:
		err = refuse("ApplicationTaken", "the application %s exists in CSM and does not belong to this object; choose another name", a.Name)
	case have.differsFrom(want):
		want.URIs, have = have.URIs, application{}
		err = o.csm.post(ctx, name+":update", want, &have)
	}
	if err == nil {
		a.Status.Resource = name
	}
	return have, err
}

func (a application) differsFrom(want application) bool {
	hasNames := sameSet(a.DNS, want.DNS) && sameSet(a.IPs, want.IPs)
	return path.Base(a.Authority) != want.Authority || !sameSet(a.Owners, want.Owners) || !hasNames
}

func sameSet(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// currentCertificate returns CSM's record of the certificate in the Secret. It is zero if the Secret is missing, was
// edited, or was written for another request.
func (o operator) currentCertificate(ctx context.Context, s *secret, request issueRequest) (c certificate, err error) {
	leaf, _ := pem.Decode(s.stored.Data[corev1.TLSCertKey])
	if leaf == nil || !s.holds(request, keyPair) {
		return c, nil
	}
	err = o.csm.get(ctx, o.csm.name(fmt.Sprintf("certificates/%x", sha256.Sum256(leaf.Bytes))), &c)
	return c, ignoreNotFound(err)
}

// issueInto adds a new key and its certificate to data. The key never leaves Kubernetes.
func (o operator) issueInto(ctx context.Context, s *secret, request issueRequest, renews string,
	data map[string][]byte) (c certificate, err error) {
	if err := s.checkWritable(ctx, keyPair); err != nil {
		return c, err
	}
	key, csr, err := csm.NewKey()
	if err != nil {
		return c, err
	}
	body := request
	body.CSR, body.Renews = csr, renews
	if err := o.csm.post(ctx, o.csm.name("certificates:issue"), body, &c); err != nil {
		return c, err
	}
	data[corev1.TLSCertKey], data[corev1.TLSPrivateKeyKey] = []byte(c.Chain), []byte(key)
	return c, nil
}

// deleteApplication removes the registration. Its certificates stay valid, because pods may still use them.
func (o operator) deleteApplication(ctx context.Context, a *objects.Application) error {
	name := o.csm.name("applications/" + a.Name)
	var have application
	if err := o.csm.get(ctx, name, &have); err != nil || have.Description != description(a) {
		return ignoreNotFound(err)
	}
	return ignoreNotFound(o.csm.post(ctx, name+":delete", nil, nil))
}
