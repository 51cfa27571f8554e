package reconcilers

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cassandra-security-manager/csm/deploy/operator/objects"
	csm "github.com/cassandra-security-manager/csm/deploy/sdk/go"
)

const archiveKey = "secure-connect.zip"

var bundleKeys = []string{archiveKey, corev1.BasicAuthUsernameKey, corev1.BasicAuthPasswordKey}

type bundle struct {
	State                             string
	Version                           int
	RenewalDue                        bool
	CreateTime, ExpireTime, RenewTime time.Time
	Versions                          []bundleVersion
}

type bundleVersion struct {
	Number     int
	State      string
	CreateTime time.Time
}

// current returns the newest version that works.
func (b bundle) current() bundleVersion {
	for _, v := range b.Versions {
		if v.Number == b.Version {
			return v
		}
	}
	return bundleVersion{}
}

// due reports whether the Secret needs another version, even if it holds the current one.
func (b bundle) due(now time.Time) bool {
	v := b.current()
	return v.State != "active" || b.RenewalDue && now.Sub(v.CreateTime) > minAge
}

// identify tells versions apart, even if an expired bundle was created again and counts from 1.
func (b bundle) identify() string { return fmt.Sprint(b.CreateTime.UnixMilli(), b.Version) }

// bundleName includes the object's UID, so that no two objects share a bundle, even in two Kubernetes clusters.
func (o operator) bundleName(b *objects.Bundle) string {
	return o.csm.name(fmt.Sprintf("bundles/%.40s-%.8s", b.Name, b.UID))
}

func (o operator) syncBundle(ctx context.Context, object *objects.Bundle) error {
	s, err := o.openSecret(ctx, object, object.Spec.SecretName, corev1.SecretTypeOpaque)
	if err != nil {
		return err
	}
	name := o.bundleName(object)
	b, err := o.ensureBundle(ctx, name, object.Spec)
	if err != nil {
		return err
	}
	object.Status.Resource = name
	if b.due(time.Now()) || !s.holds(b.identify(), bundleKeys) {
		if b, err = o.downloadInto(ctx, s, name, b); err != nil {
			return err
		}
	}
	object.Status.ExpireTime, object.Status.RenewTime = statusTime(b.ExpireTime), statusTime(b.RenewTime)
	return nil
}

// ensureBundle creates a bundle that is missing, has expired or could not be made. It does not undo a revocation.
func (o operator) ensureBundle(ctx context.Context, name string, spec objects.BundleSpec) (b bundle, err error) {
	err = o.csm.get(ctx, name, &b)
	if csm.IsNotFound(err) || err == nil && (b.State == "expired" || b.State == "failed") {
		b = bundle{}
		err = o.csm.post(ctx, path.Dir(name), map[string]string{"id": path.Base(name), "application": spec.Application,
			"cluster": spec.Cluster, "keyspace": spec.Keyspace, "datacenter": spec.Datacenter, "validity": spec.Validity}, &b)
	}
	switch {
	case err != nil || b.State == "active":
	case b.State == "revoked":
		err = refuse("Revoked", "the bundle %s was revoked; to get a new one, delete this object and create it again", path.Base(name))
	default:
		err = fmt.Errorf("the bundle %s is %s; see `csm bundle get %[1]s`", path.Base(name), b.State)
	}
	return b, err
}

// downloadInto writes a version that was not downloaded yet. CSM hands each version out only once.
func (o operator) downloadInto(ctx context.Context, s *secret, name string, b bundle) (bundle, error) {
	if err := s.checkWritable(ctx, bundleKeys); err != nil {
		return b, err
	}
	if b.current().State != "waiting" {
		b = bundle{}
		if err := o.csm.post(ctx, name+":renew", struct{}{}, &b); err != nil {
			return b, err
		}
	}
	var download struct {
		Version int
		Archive []byte
	}
	if err := o.csm.post(ctx, name+":download", struct{}{}, &download); err != nil {
		return b, err
	}
	data, err := bundleEntries(download.Archive)
	if err != nil {
		return b, fmt.Errorf("cannot read the downloaded bundle: %w", err)
	}
	b.Version = download.Version
	return b, s.write(ctx, data, checksum(b.identify(), data, bundleKeys))
}

// bundleEntries adds the login beside the archive, because most drivers do not read it from there.
func bundleEntries(archive []byte) (map[string][]byte, error) {
	files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, err
	}
	var login struct{ Username, Password string }
	text, err := fs.ReadFile(files, "config.json")
	if err == nil {
		err = json.Unmarshal(text, &login)
	}
	data := map[string][]byte{archiveKey: archive, corev1.BasicAuthUsernameKey: nil, corev1.BasicAuthPasswordKey: nil}
	if login.Password != "" {
		data[corev1.BasicAuthUsernameKey], data[corev1.BasicAuthPasswordKey] = []byte(login.Username), []byte(login.Password)
	}
	return data, err
}

func (o operator) revokeBundle(ctx context.Context, b *objects.Bundle) error {
	return ignoreNotFound(o.csm.post(ctx, o.bundleName(b)+":revoke", struct{}{}, nil))
}
