//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/deploy/gocql/bundledial"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// createGateway runs before the nodes get their first certificates, so that those have its name.
func (d *demo) createGateway(ctx context.Context) error {
	metadata, err1 := port.Free()
	cql, err2 := port.Free()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	_, err := d.must(ctx, "csm", "gateway", "create", "main", "-c", clusterShort, "--host", "localhost",
		"--metadata-port", strconv.Itoa(metadata), "--cql-port", strconv.Itoa(cql))
	return err
}

// bundle starts the gateway, makes a bundle, queries the ring with it, and prints how to do that in Python.
func (d *demo) bundle(ctx context.Context) (err error) {
	d.gateway, err = process.Start(process.Spec{Name: "gateway", Path: filepath.Join(d.bin, "csm"), Env: d.environment(),
		Args: []string{"gateway", "run", "main", "-c", clusterShort, "--bind", "127.0.0.1"}, Log: filepath.Join(d.dir, "gateway.log")})
	if err != nil {
		return err
	}
	path := filepath.Join(d.dir, "shop.zip")
	if _, err := d.must(ctx, "csm", "app", "create", "shop"); err != nil {
		return err
	}
	if _, err := d.must(ctx, "csm", "bundle", "create", "shop", "-c", clusterShort, "--out", path, "--allow-unrevocable"); err != nil {
		return err
	}
	if err := controllers.Eventually(ctx, 60*time.Second, func() error { return queryWith(ctx, path) }); err != nil {
		return fmt.Errorf("%w; the gateway's log ends with: %s", err, d.gateway.Tail(3))
	}
	d.screen.text(fmt.Sprintf(`
  An application reaches the ring with one file (pip install cassandra-driver):
    from cassandra.cluster import Cluster
    bundle = %q
    session = Cluster(cloud={"secure_connect_bundle": bundle}).connect()
    row = session.execute("SELECT cluster_name, release_version FROM system.local").one()
    print(row.cluster_name, row.release_version)
  This ring asks for no login, so revoking the bundle would not lock it out. See docs/guides/applications.md.`, path))
	return nil
}

func queryWith(ctx context.Context, bundle string) error {
	cluster, err := bundledial.NewCluster(ctx, bundle)
	if err != nil {
		return err
	}
	session, err := cluster.CreateSession()
	if err != nil {
		return err
	}
	defer func() { go session.Close() }() // it may never return
	return session.Query(`SELECT release_version FROM system.local`).ExecContext(ctx)
}
