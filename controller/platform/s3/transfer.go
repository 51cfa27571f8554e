package s3

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Put uploads a file with Lock, and reads it back. It holds one part in memory, 16 MiB for files up to 156 GiB. The store
// shows a file only when it has all of it.
func (b *Bucket) Put(ctx context.Context, name string, content io.ReaderAt, size int64) error {
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", SendContentMd5: true} // object lock requires it
	options.ServerSideEncryption = b.encryption
	if b.Lock != (Lock{}) {
		if err := b.Check(ctx); err != nil {
			return err
		}
		options.Mode = minio.RetentionMode(strings.ToUpper(b.Lock.Mode))
		options.RetainUntilDate = time.Now().Add(b.Lock.Period).UTC().Truncate(time.Second)
	}
	info, err := b.client.Client.PutObject(ctx, b.bucket, b.key(name), io.NewSectionReader(content, 0, size), size, options)
	if err != nil {
		return b.explain(err, "upload", name)
	}
	v := Version{Name: name, ID: info.VersionID, Size: size}
	if err := b.compare(ctx, v, content); err != nil || b.Lock == (Lock{}) {
		return err
	}
	got, err := b.Retention(ctx, v)
	if err == nil && (got.Mode != b.Lock.Mode || got.Until.Before(options.RetainUntilDate)) {
		return fault.New(fault.Unavailable, "s3-not-locked", "the store accepted %s, but reports no %s lock on it", b.Location(name),
			b.Lock.Mode).Do("check that the store supports object lock, and that the credentials have s3:GetObjectRetention")
	}
	return err
}

// compare reads a version back. If it differs from content, compare removes it unless it is locked.
func (b *Bucket) compare(ctx context.Context, v Version, content io.ReaderAt) error {
	sent, stored := sha256.New(), sha256.New()
	if _, err := io.Copy(sent, io.NewSectionReader(content, 0, v.Size)); err != nil {
		return err
	}
	r := b.Read(ctx, v)
	defer r.Close()
	if _, err := io.Copy(stored, r); err != nil || bytes.Equal(sent.Sum(nil), stored.Sum(nil)) {
		return err
	}
	outcome := "was deleted"
	if b.Remove(ctx, File{Name: v.Name, Versions: []Version{v}}) != nil {
		outcome = "could not be deleted"
	}
	return fault.New(fault.Unavailable, "s3-upload-differs", "%s differs from what was uploaded, and %s", b.Location(v.Name), outcome).
		Do("check the store, and any proxy in front of it")
}

// Read streams the first v.Size bytes of a version. It resumes a download that is cut. Every error but io.EOF is a fault
// of the store or the network, or the end of ctx.
func (b *Bucket) Read(ctx context.Context, v Version) io.ReadCloser {
	return &download{ctx: ctx, bucket: b, version: v}
}

type download struct {
	ctx     context.Context
	bucket  *Bucket
	version Version
	body    io.ReadCloser
	offset  int64
}

func (d *download) Read(p []byte) (n int, err error) {
	if d.offset == d.version.Size {
		return 0, io.EOF
	}
	p = p[:min(int64(len(p)), d.version.Size-d.offset)]
	for range attempts {
		if d.body == nil {
			if err = d.open(); err != nil {
				break
			}
		}
		n, err = d.body.Read(p)
		if d.offset += int64(n); err != nil {
			d.Close()
		}
		if n > 0 || err == nil {
			return n, nil
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) { // callers must not take this for the end of the file
		err = errors.New("the download was cut")
	}
	return 0, d.bucket.explain(err, "read", d.version.Name)
}

func (d *download) open() (err error) {
	options := minio.GetObjectOptions{VersionID: d.version.ID}
	if err := options.SetRange(d.offset, d.version.Size-1); err != nil {
		return err
	}
	d.body, _, _, err = d.bucket.client.GetObject(d.ctx, d.bucket.bucket, d.bucket.key(d.version.Name), options)
	return err
}

func (d *download) Close() (err error) {
	if d.body != nil {
		err, d.body = d.body.Close(), nil
	}
	return err
}

// AbortUploads frees the parts of the uploads that began before a time and were never completed.
func (b *Bucket) AbortUploads(ctx context.Context, before time.Time) error {
	found, err := b.client.ListMultipartUploads(ctx, b.bucket, b.prefix+"/", "", "", "", 1000)
	for _, u := range found.Uploads {
		if u.Initiated.IsZero() { // SeaweedFS dates only the parts
			if first, _ := b.client.ListObjectParts(ctx, b.bucket, u.Key, u.UploadID, 0, 1); len(first.ObjectParts) > 0 {
				u.Initiated = first.ObjectParts[0].LastModified
			}
		}
		if !u.Initiated.IsZero() && u.Initiated.Before(before) {
			err = errors.Join(err, b.client.AbortMultipartUpload(ctx, b.bucket, u.Key, u.UploadID))
		}
	}
	return b.explain(err, "abort old uploads in", "")
}
