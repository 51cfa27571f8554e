//go:build linux

// Package seaweedfs runs SeaweedFS, a real S3 store with object lock, for tests. It installs it from conda-forge if needed.
package seaweedfs

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

// The keys that the server accepts.
const (
	AccessKey = "CSMTESTACCESSKEY"
	SecretKey = "test-secret-of-the-store"
)

const identities = `{"identities":[{"name":"csm","credentials":[{"accessKey":"` + AccessKey + `","secretKey":"` + SecretKey +
	`"}],"actions":["Admin","Read","Write","List"]}]}`

// Server listens on loopback, and sends no telemetry.
type Server struct {
	// Address is host:port of the S3 API, without TLS.
	Address string
	// Admin is a client that does not pass through CSM's code.
	Admin *minio.Client
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Start starts a server until the test ends.
func Start(t testing.TB) *Server {
	t.Helper()
	program, dir := filepath.Join(thirdparty.Conda(t, "seaweedfs=4.18"), "bin", "weed"), t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600))
	args := []string{"server", "-ip=127.0.0.1", "-dir=" + dir, "-master.telemetry=false", "-master.volumeSizeLimitMB=64",
		"-master.peers=none", "-volume.max=1000", "-volume.minFreeSpace=0", "-s3", "-s3.port.iceberg=0",
		"-s3.config=" + filepath.Join(dir, "s3.json")}
	ports := map[string]int{}
	for _, service := range []string{"master", "volume", "filer", "s3"} {
		for _, flag := range []string{service + ".port", service + ".port.grpc"} {
			number, err := port.Free()
			must(t, err)
			ports[flag], args = number, append(args, fmt.Sprintf("-%s=%d", flag, number))
		}
	}
	p, err := process.Start(process.Spec{Name: "seaweedfs", Path: program, Args: args, Log: filepath.Join(dir, "weed.out")})
	must(t, err)
	t.Cleanup(func() {
		p.Kill()
		for _, number := range ports { // it always puts its sockets here
			sockets, _ := filepath.Glob(fmt.Sprintf("/tmp/seaweedfs-*-%d.sock", number))
			for _, socket := range sockets {
				os.Remove(socket)
			}
		}
	})
	s := &Server{Address: fmt.Sprint("127.0.0.1:", ports["s3.port"])}
	s.Admin, err = minio.New(s.Address, &minio.Options{Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), Region: "us-east-1"})
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	if err := p.Settle(ctx, 100*time.Millisecond, func() bool { _, err := s.Admin.ListBuckets(ctx); return err == nil }); err != nil {
		t.Fatalf("%v\n%s", err, p.Tail(20))
	}
	return s
}

// NewBucket creates a bucket and returns its name.
func (s *Server) NewBucket(t testing.TB, objectLock bool) string {
	t.Helper()
	name := "b-" + strings.ToLower(rand.Text())
	must(t, s.Admin.MakeBucket(t.Context(), name, minio.MakeBucketOptions{ObjectLocking: objectLock}))
	return name
}

func split(location string) (bucket, key string) {
	bucket, key, _ = strings.Cut(strings.TrimPrefix(location, "s3://"), "/")
	return bucket, key
}

// Overwrite writes to s3://BUCKET/KEY as another user of the bucket would.
func (s *Server) Overwrite(t testing.TB, location, content string) {
	t.Helper()
	bucket, key := split(location)
	_, err := s.Admin.PutObject(t.Context(), bucket, key, strings.NewReader(content), int64(len(content)), minio.PutObjectOptions{})
	must(t, err)
}

// Delete deletes s3://BUCKET/KEY without naming a version. In a bucket with object lock, that adds a delete marker.
func (s *Server) Delete(t testing.TB, location string) {
	t.Helper()
	bucket, key := split(location)
	must(t, s.Admin.RemoveObject(t.Context(), bucket, key, minio.RemoveObjectOptions{}))
}

// Hold places or releases the store's legal hold on a version. Unlike a period, it ends exactly when a test says so.
func (s *Server) Hold(t testing.TB, location, version string, on bool) {
	t.Helper()
	bucket, key := split(location)
	status := minio.LegalHoldDisabled
	if on {
		status = minio.LegalHoldEnabled
	}
	must(t, s.Admin.PutObjectLegalHold(t.Context(), bucket, key, minio.PutObjectLegalHoldOptions{VersionID: version, Status: &status}))
}
