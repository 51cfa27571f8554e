package s3

import (
	"context"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Retention is the lock that the store reports for a version, even if CSM did not set it. Until may have passed.
type Retention struct {
	Mode  string
	Until time.Time
	// LegalHold is the store's own, which has no end.
	LegalHold bool
}

// Active reports whether the version cannot be deleted now.
func (r Retention) Active(now time.Time) bool { return r.LegalHold || r.Until.After(now) }

// Covers reports whether r protects at least as well and as long as l would on a file that is written now.
func (r Retention) Covers(l Lock, now time.Time) bool {
	return l == Lock{} || (r.Mode == Compliance || r.Mode == l.Mode) && !r.Until.Before(now.Add(l.Period))
}

// String describes an active lock.
func (r Retention) String() string {
	if r.LegalHold {
		return "under a legal hold of the store"
	}
	return "locked until " + r.Until.UTC().Format(time.RFC3339) + " (" + r.Mode + ")"
}

// Retention asks the store for the lock of a version.
func (b *Bucket) Retention(ctx context.Context, v Version) (Retention, error) {
	info, err := b.client.StatObject(ctx, b.bucket, b.key(v.Name), minio.StatObjectOptions{VersionID: v.ID})
	if err != nil {
		return Retention{}, b.explain(err, "read the lock of", v.Name)
	}
	r := Retention{Mode: strings.ToLower(info.Metadata.Get("X-Amz-Object-Lock-Mode")),
		LegalHold: info.Metadata.Get("X-Amz-Object-Lock-Legal-Hold") == "ON"}
	if until := info.Metadata.Get("X-Amz-Object-Lock-Retain-Until-Date"); until != "" {
		r.Until, err = time.Parse(time.RFC3339, until)
	}
	return r, b.explain(err, "read the lock of", v.Name)
}

// Locked is the reason of the fault for a file that a lock keeps.
const Locked = "s3-locked"

// Remove deletes all versions of a file for good. If any is locked, it deletes none and returns a fault with the reason
// Locked.
func (b *Bucket) Remove(ctx context.Context, f File) error {
	var ids []string
	for _, v := range f.Versions {
		r, err := b.Retention(ctx, v)
		if err != nil && !fault.Is(err, fault.NotFound) {
			return err
		}
		if r.Active(time.Now()) {
			return fault.New(fault.Refused, Locked, "%s is %s", b.Location(f.Name), r).Do("wait until the lock has ended")
		}
		ids = append(ids, v.ID)
	}
	for _, id := range append(ids, f.markers...) { // markers last, so that no version reappears
		if err := b.removeVersion(ctx, f.Name, id); err != nil {
			return err
		}
	}
	return nil
}

// Hide puts a delete marker on a locked file. Its versions stay until Remove succeeds.
func (b *Bucket) Hide(ctx context.Context, name string) error { return b.removeVersion(ctx, name, "") }

func (b *Bucket) removeVersion(ctx context.Context, name, id string) error {
	err := b.explain(b.client.RemoveObject(ctx, b.bucket, b.key(name), minio.RemoveObjectOptions{VersionID: id}), "delete", name)
	if fault.Is(err, fault.NotFound) {
		return nil
	}
	return err
}
