// Package s3 keeps immutable files in an S3-compatible store, with object lock. Backups and the archive share it.
//
// An upload succeeds only after it was read back with the right content and lock. The package never bypasses or shortens
// a lock, and no error holds a credential. A fault.NotFound always means that the store answered and has no such file.
package s3

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// attempts is how often a request is sent. The pauses add up to less than three seconds.
	attempts = 5
	// maxListed bounds the versions in one listing.
	maxListed = 1_000_000
)

// Bucket is the files under one prefix of a bucket. Names are relative to that prefix.
type Bucket struct {
	// Lock is what Put asks for.
	Lock Lock

	client         minio.Core
	transport      *transport
	bucket, prefix string
	// encryption is nil for the default of the bucket.
	encryption encrypt.ServerSide
}

// Open returns the Bucket at s3://BUCKET/PREFIX. It does not contact the store.
func Open(c Config, location string, lock Lock) (*Bucket, error) {
	bucket, prefix, problem := parseLocation(location)
	if problem != nil {
		return nil, problem
	}
	endpoint, problem := c.endpoint()
	if problem != nil {
		return nil, problem
	}
	roots, err := c.roots()
	if err != nil {
		return nil, err
	}
	lookup := minio.BucketLookupDNS
	// A wildcard certificate covers one label, so it does not cover a bucket with dots as part of the host name.
	dotted := endpoint.Scheme == "https" && strings.Contains(bucket, ".")
	if _, err := netip.ParseAddr(endpoint.Hostname()); err == nil || c.PathStyle || dotted {
		lookup = minio.BucketLookupPath
	}
	b := &Bucket{Lock: lock, transport: newTransport(roots), bucket: bucket, prefix: prefix}
	b.client.Client, err = minio.New(endpoint.Host, &minio.Options{Creds: credentials.New(newProvider(c)), Transport: b.transport,
		Secure: endpoint.Scheme == "https", Region: c.Region, BucketLookup: lookup, MaxRetries: attempts})
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "s3-bad-endpoint", "the endpoint is not the address of an S3 store").
			Do("correct s3.endpoint; it must not contain the bucket")
	}
	// The library would replace every endpoint of Amazon with its dual-stack form.
	b.client.SetS3EnableDualstack(strings.Contains(endpoint.Host, ".dualstack."))
	b.encryption, err = c.serverSide()
	return b, err
}

// Sub returns the files under a longer prefix.
func (b *Bucket) Sub(names ...string) *Bucket {
	sub := *b
	sub.prefix = b.key(path.Join(names...))
	return &sub
}

func (b *Bucket) key(name string) string { return path.Join(b.prefix, name) }
func (b *Bucket) host() string           { return b.client.EndpointURL().Host }

// Location returns the s3:// address of a file, or of the prefix for "".
func (b *Bucket) Location(name string) string { return Scheme + path.Join(b.bucket, b.key(name)) }

// Requests returns how many requests were sent, and how many of them got a server error or no answer.
func (b *Bucket) Requests() (all, failed uint64) {
	failed = b.transport.failed.Load()
	return b.transport.requests.Load(), failed
}

// Check returns a fault unless the store answers, accepts the credentials, agrees on the time, and can apply Lock. It
// writes nothing.
func (b *Bucket) Check(ctx context.Context) error {
	if _, err := b.Find(ctx, "check"); err != nil && !fault.Is(err, fault.NotFound) {
		return err
	}
	if err := b.checkClock(); err != nil || b.Lock == (Lock{}) {
		return err
	}
	enabled, _, _, _, err := b.client.GetObjectLockConfig(ctx, b.bucket)
	status := minio.ToErrorResponse(err).StatusCode
	if err == nil && enabled != "Enabled" || status == http.StatusNotFound || status == http.StatusNotImplemented {
		return fault.New(fault.Refused, "s3-no-object-lock", "a lock is configured, but the bucket %s has no object lock", b.bucket).
			Do("use a bucket that was created with object lock, or remove the lock from controller.yaml")
	}
	return b.explain(err, "read the lock settings of", "")
}

// Version is one upload of a file. ID is empty or "null" in a bucket without versioning.
type Version struct {
	Name, ID string
	Size     int64
	Modified time.Time
}

// Same reports whether both are the same upload.
func (v Version) Same(o Version) bool {
	return v.Name == o.Name && v.ID == o.ID && v.Size == o.Size && v.Modified.Equal(o.Modified)
}

// File is all that the store keeps under one name. A lock protects versions, not names: anyone who may write can add a
// version or a delete marker on top. Readers therefore look at all versions.
type File struct {
	Name string
	// Versions is oldest first. It is empty if only delete markers are left.
	Versions []Version
	// Hidden means that a delete marker is on top.
	Hidden  bool
	markers []string
}

// Current returns the version that a plain read would get.
func (f File) Current() (Version, bool) {
	if f.Hidden || len(f.Versions) == 0 {
		return Version{}, false
	}
	return f.Versions[len(f.Versions)-1], true
}

// List returns all files, hidden ones and those in subfolders included.
func (b *Bucket) List(ctx context.Context) ([]File, error) { return b.list(ctx, "") }

// Find returns one file, or a fault.NotFound.
func (b *Bucket) Find(ctx context.Context, name string) (File, error) {
	files, err := b.list(ctx, name)
	if err != nil {
		return File{}, err
	}
	if i := slices.IndexFunc(files, func(f File) bool { return f.Name == name }); i >= 0 {
		return files[i], nil
	}
	return File{}, b.notFound(name)
}

func (b *Bucket) list(ctx context.Context, begin string) ([]File, error) {
	files, err := b.collect(ctx, begin, true)
	if minio.ToErrorResponse(err).StatusCode == http.StatusNotImplemented { // a store without versioning
		files, err = b.collect(ctx, begin, false)
	}
	return files, b.explain(err, "list", "")
}

func (b *Bucket) collect(ctx context.Context, begin string, versions bool) (files []File, err error) {
	folder, index, listed := strings.TrimPrefix(b.prefix+"/", "/"), map[string]int{}, 0
	options := minio.ListObjectsOptions{Prefix: folder + begin, Recursive: true, WithVersions: versions}
	for o := range b.client.ListObjectsIter(ctx, b.bucket, options) {
		if o.Err != nil {
			return nil, o.Err
		}
		if listed++; listed > maxListed {
			return nil, errors.New("it holds more than a million files")
		}
		name := strings.TrimPrefix(o.Key, folder)
		if _, known := index[name]; !known {
			index[name], files = len(files), append(files, File{Name: name})
		}
		f := &files[index[name]]
		if o.IsDeleteMarker {
			f.markers, f.Hidden = append(f.markers, o.VersionID), f.Hidden || o.IsLatest
		} else { // the store lists the newest first
			f.Versions = slices.Insert(f.Versions, 0, Version{name, o.VersionID, o.Size, o.LastModified})
		}
	}
	return files, ctx.Err() // the library ends a cancelled listing without an error
}
