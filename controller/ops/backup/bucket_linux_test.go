//go:build components

package backup_test

import (
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/test/harness/seaweedfs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

var compliance = s3.Lock{Mode: s3.Compliance, Period: time.Hour}

// bucketFixture is one controller that keeps its backups in a bucket.
type bucketFixture struct {
	*fixture
	*backup.Backups
	server *seaweedfs.Server
	proxy  *seaweedfs.Proxy
	to     string
}

func newBucketFixture(t *testing.T, server *seaweedfs.Server, c backup.Config) bucketFixture {
	f := bucketFixture{fixture: newFixture(t), server: server, proxy: server.Proxy(t), to: "s3://" + server.NewBucket(t, true) + "/csm"}
	c.To = f.to
	o, err := c.Options(f.proxy.Config, "testcluster00000")
	f.must(err)
	f.Backups = f.controller("csm1", f.log, o)
	return f
}

// backUp makes a backup, and returns it when its job has ended.
func (f bucketFixture) backUp() backup.Backup {
	f.t.Helper()
	k := f.create(f.t.Context(), f.Backups)
	f.finishJobs()
	k, err := f.Get(f.t.Context(), k.ID)
	f.must(err)
	return k
}

func (f bucketFixture) finishJobs() {
	all, err := f.Jobs.Unfinished(f.t.Context())
	f.must(err)
	for _, j := range all {
		_, err := f.Jobs.Wait(f.t.Context(), j.Name)
		f.must(err)
	}
}

// wantStored checks which backups an empty machine finds in the bucket, and that each can be restored.
func (f bucketFixture) wantStored(want ...backup.Backup) {
	f.t.Helper()
	files, err := backup.Search(f.t.Context(), f.proxy.Config, f.to)
	if err != nil || !slices.EqualFunc(files, want, func(a backup.File, b backup.Backup) bool { return a.Path == b.Location }) {
		f.t.Fatalf("the bucket holds %+v, %v; want %+v", files, err, want)
	}
	for _, k := range want {
		_, err := f.restore(k.Location)
		f.must(err)
	}
}

func (f bucketFixture) restore(location string) (backup.Report, error) {
	file, err := backup.Locate(f.t.Context(), f.proxy.Config, location)
	if err != nil {
		return backup.Report{}, err
	}
	return file.Verify(f.t.Context(), f.t.TempDir(), f.migrations, backup.Key(f.recovery))
}

func TestBackupsInABucket(t *testing.T) {
	tier.Full(t)
	server := seaweedfs.Start(t)
	for name, c := range map[string]struct {
		test   func(bucketFixture)
		config backup.Config
	}{
		"the schedule writes one":                     {scheduled, backup.Config{Every: time.Hour}},
		"stored settings select it":                   {chosenBucket, backup.Config{}},
		"pruning leaves locked and foreign files":     {pruning, backup.Config{Keep: 1}},
		"a locked backup survives its deletion":       {lockedBackups, backup.Config{Keep: 1, Lock: compliance}},
		"a fault fails the backup and leaves no file": {failedBackups, backup.Config{Keep: 1, Lock: compliance}},
		"an outage is not taken for a damaged backup": {outageWhileReading, backup.Config{}},
		"a change that keeps the size is found":       {overwritten, backup.Config{}},
		"segments are read from the archive's bucket": {segmentsInABucket, backup.Config{}},
	} {
		t.Run(name, func(t *testing.T) { c.test(newBucketFixture(t, server, c.config)) })
	}
}

func TestTheRecordOfEndedAccessInABucket(t *testing.T) {
	tier.Full(t)
	server := seaweedfs.Start(t)
	for lock, wantVersions := range map[s3.Lock]int{{}: 1, compliance: 3} {
		c := backup.Config{To: "s3://" + server.NewBucket(t, true) + "/csm", Lock: lock}
		o, err := c.Options(server.Proxy(t).Config, "testcluster00000")
		if err != nil {
			t.Fatal(err)
		}
		r := startRecordingIn(t, o)

		for range 3 {
			r.log.Clock.Advance(time.Minute)
			r.end(2)
		}

		r.expectComplete(fmt.Sprint("with the lock ", lock), r.first, 6)
		files, err := o.Bucket.List(t.Context())
		r.must(err)
		record := files[slices.IndexFunc(files, func(f s3.File) bool { return strings.HasSuffix(f.Name, backup.RecordExtension) })]
		if len(record.Versions) != wantVersions {
			t.Errorf("with the lock %v: got %d versions, want %d", lock, len(record.Versions), wantVersions)
		}
		if lock == compliance {
			server.Overwrite(t, o.Bucket.Location(record.Name), strings.Repeat("x", 10000))
			server.Delete(t, o.Bucket.Location(record.Name))
			r.expectComplete("after it was overwritten and deleted", r.first, 6)
		}
	}
}

func chosenBucket(f bucketFixture) {
	ctx := f.t.Context()
	o, err := backup.Config{Destinations: []string{f.to + "/", "s3://missing"}}.Options(f.proxy.Config, "testcluster00000")
	f.must(err)
	f.Backups = f.controller("csm1", f.log, o)
	if err := f.SaveSettings(ctx, backup.Target{To: "s3://missing"}, "ann"); !fault.HasReason(err, "backup-destination-unusable") {
		f.t.Errorf("a missing bucket: %v", err)
	}
	f.must(f.SaveSettings(ctx, backup.Target{To: f.to, Keep: 2}, "ann"))
	f.backUp()
	f.wantStored(f.backUp(), f.backUp())
	if deleted, err := f.CheckSettings(ctx, backup.Target{To: f.to, Keep: 1}); deleted != 2 || err != nil {
		f.t.Errorf("keeping one would delete %d, %v", deleted, err)
	}
}

func overwritten(f bucketFixture) {
	o, err := backup.Config{To: "s3://" + f.server.NewBucket(f.t, false) + "/csm"}.Options(f.proxy.Config, "testcluster00000")
	f.must(err)
	f.Backups = f.controller("csm1", f.log, o)
	k := f.backUp()
	if k := f.checked(f.Backups); !k.Usable() {
		f.t.Fatalf("before the change: %+v", k)
	}
	version := func() s3.Version {
		file, err := o.Bucket.Find(f.t.Context(), k.ID+backup.Extension)
		f.must(err)
		return file.Versions[0]
	}
	first := version()
	r := o.Bucket.Read(f.t.Context(), first)
	defer r.Close()
	data, err := io.ReadAll(r)
	f.must(err)
	data[len(data)/2]++
	for version().Same(first) { // the store counts whole seconds
		f.server.Overwrite(f.t, k.Location, string(data))
	}
	if k := f.checked(f.Backups); !k.Lost() {
		f.t.Errorf("after the change: %+v", k)
	}
}

func scheduled(f bucketFixture) {
	ctx, stop := context.WithCancel(f.t.Context())
	done := make(chan error)
	go func() { done <- f.Run(ctx) }()
	k := f.settled(ctx, f.Backups, 1)
	f.finishJobs()
	stop()
	if f.must(<-done); !k.Scheduled {
		f.t.Errorf("%+v", k)
	}
	f.wantStored(k)
}

func pruning(f bucketFixture) {
	foreign := f.Bucket.Location("notes" + backup.Extension)
	f.server.Overwrite(f.t, foreign, strings.Repeat("not a backup", 10))
	held := f.backUp()
	file, err := f.Bucket.Find(f.t.Context(), held.ID+backup.Extension)
	f.must(err)
	f.server.Hold(f.t, held.Location, file.Versions[0].ID, true)
	f.backUp()
	f.wantStored(held, f.backUp())
	f.server.Hold(f.t, held.Location, file.Versions[0].ID, false)
	f.wantStored(f.backUp())
	all, err := f.List(f.t.Context())
	if _, gone := f.Bucket.Find(f.t.Context(), "notes"+backup.Extension); err != nil || len(all) != 1 || gone != nil {
		f.t.Errorf("listed %+v, %v; the foreign file: %v", all, err, gone)
	}
}

func lockedBackups(f bucketFixture) {
	first := f.backUp()
	f.server.Overwrite(f.t, first.Location, "ransom")
	f.server.Delete(f.t, first.Location)
	f.wantStored(first, f.backUp())
	k, err := f.Get(f.t.Context(), first.ID)
	if err != nil || k.Lock.Mode != s3.Compliance || !k.Lock.Active(time.Now()) {
		f.t.Errorf("%+v, %v", k, err)
	}
}

func failedBackups(f bucketFixture) {
	good := f.backUp()
	fails := func(want string) {
		f.t.Helper()
		if k := f.backUp(); k.State != backup.Failed || !strings.Contains(k.Problem, want) {
			f.t.Errorf("want %q: %+v", want, k)
		}
	}
	for want, fault := range map[string]seaweedfs.Fault{
		"503 Service Unavailable": seaweedfs.Answer(503, "SlowDown").Only(math.MaxInt64, "PUT", ""),
		"failed to upload":        seaweedfs.CutUpload().Only(math.MaxInt64, "PUT", ""),
		"ahead of this machine":   seaweedfs.WrongClock(time.Hour),
	} {
		f.proxy.Inject(fault)
		fails(want)
	}
	f.proxy.Inject(nil)
	f.proxy.SetKeys(f.t, seaweedfs.AccessKey, "wrong")
	fails("rejects the credentials")
	f.proxy.SetKeys(f.t, seaweedfs.AccessKey, seaweedfs.SecretKey)
	f.wantStored(good, f.backUp())
	if left, err := os.ReadDir(f.Scratch); err != nil || len(left) > 0 {
		f.t.Errorf("left on the disk: %v, %v", left, err)
	}
}

func outageWhileReading(f bucketFixture) {
	k := f.backUp()
	for _, served := range []int{0, 600, int(k.Size) / 2, int(k.Size) - 8} {
		f.proxy.Inject(func(w http.ResponseWriter, r *http.Request, store http.Handler) {
			switch wanted := r.Header.Get("Range"); {
			case wanted == "":
				store.ServeHTTP(w, r)
			case strings.HasPrefix(wanted, "bytes=0-"):
				seaweedfs.CutDownload(served)(w, r, store)
			default:
				seaweedfs.CutDownload(0)(w, r, store)
			}
		})
		if _, err := f.restore(k.Location); !fault.HasReason(err, "s3-unreachable") {
			f.t.Errorf("after %d bytes: %v", served, err)
		}
	}
}

func segmentsInABucket(f bucketFixture) {
	ctx := f.t.Context()
	f.Archive = archivetest.New(f.t, statetest.New(f.t, append(archivetest.Modules(nil), members.Module())...)).Archive
	id, file := archivetest.RandomFile(1 << 20)
	f.must(f.Archive.Store.Put(ctx, id, file))
	for i, c := range []struct {
		backups, archive s3.Lock
		fault            seaweedfs.Fault
		leftOut          bool
	}{
		{leftOut: true},
		{backups: compliance, archive: s3.Lock{Mode: s3.Compliance, Period: 24 * time.Hour}, leftOut: true},
		{backups: compliance},
		{backups: compliance, archive: compliance},
		{fault: seaweedfs.Answer(503, "SlowDown")},
	} {
		var err error
		f.ArchiveBucket, err = archivebucket.Config{To: f.to, Lock: c.archive}.Open(f.proxy.Config, fmt.Sprint("system", i))
		f.must(err)
		order := f.order()
		order.ID, order.Segments, f.Bucket.Lock = fmt.Sprint("backup", i), []archive.Segment{{ID: id}}, c.backups
		f.proxy.Inject(c.fault)
		f.AddSegments(ctx, &order)
		written := f.write(order)
		f.proxy.Inject(nil)
		if report, err := f.restore(written.Path); err != nil || len(report.Lacks) > 0 || (written.Size < 1<<20) != c.leftOut {
			f.t.Errorf("case %d: %d bytes, lacks %v, %v", i, written.Size, report.Lacks, err)
		}
	}
	f.server.Delete(f.t, f.to+"/system0/archive/"+id+".segment")
	repaired := archive.FolderIn(f.t.TempDir())
	for i := 1; i < 5; i++ {
		f.must(os.Remove(filepath.Join(f.folder, fmt.Sprint("backup", i, backup.Extension))))
	}
	f.must(f.controller("csm2", f.log, backup.Options{Folder: f.folder, S3: f.proxy.Config}).RecoverSegments(ctx, []string{id}, repaired))
	_, err := archive.ReadVerified(ctx, repaired, id)
	f.must(err)
}
