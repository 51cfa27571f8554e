//go:build linux

package main

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"database/sql"
	"encoding/pem"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/ledgerring"
)

const usualLedgerSize = 1_000_000

var ledgerSize = flag.Int("certificates", usualLedgerSize, "certificates in the part ledger")

const (
	// ledgerName is the name of a certificate. Ten certificates share a number.
	ledgerName     = "app%07d.ledger.example"
	ledgerSearches = 40
	ledgerGoal     = 50 * time.Millisecond
)

// ledgerOnCassandra times searches in an embedded ledger, migrates it to one Cassandra node, and times them again.
func (b *bench) ledgerOnCassandra(ctx context.Context) error {
	rows := *ledgerSize
	if b.short {
		rows = min(rows, 5_000)
	}
	node, err := ledgerring.Start(ctx, filepath.Join(b.work, "cassandra"))
	if err != nil {
		return err
	}
	defer node.Stop()
	p, release, err := b.plane(ctx, "ledger", 1, func(o *controllers.Options) {
		o.Extra += strings.Replace(node.YAML("csm"), "kind: cassandra", "kind: embedded", 1)
	})
	if err != nil {
		return err
	}
	defer release()
	size, err := b.fillLedger(ctx, p, rows)
	if err != nil {
		return err
	}
	embedded, err := searchLedger(ctx, p, rows)
	if err != nil {
		return err
	}
	took, err := migrateLedger(ctx, p)
	if err != nil {
		return err
	}
	load := fmt.Sprintf("%d application certificates of %d bytes, %d names; one controller and one Cassandra node on this machine",
		rows, size, rows/10)
	b.add(figure{Name: "migration to Cassandra, copied and verified", Value: float64(rows) / took.Seconds(), Unit: "certificates/s", Load: load})
	remote, err := searchLedger(ctx, p, rows)
	for i, r := range remote {
		b.add(figure{Name: "search on Cassandra by " + ledgerQueries[i].kind + ", p95", Value: ms(r.p95), Unit: "ms",
			Peer: "embedded", PeerValue: num(ms(embedded[i].p95)), Goal: "<= 50 ms", Holds: yes(r.p95 <= ledgerGoal),
			Load: fmt.Sprintf("%s; REST, pages of 100, %d searches", load, ledgerSearches)})
	}
	return err
}

// ledgerQueries get a number that differs from call to call, and that is the number of a name.
var ledgerQueries = []struct {
	kind string
	path func(n int) string
}{
	{"a serial", func(n int) string { return fmt.Sprintf(":search?query=%x", ledgerSerial(10*n)) }},
	{"part of a name", func(n int) string { return fmt.Sprintf(":search?query=%07d.led", n) }},
	{"part of ten names", func(n int) string { return fmt.Sprintf(":search?query=app%06d", n/10) }},
	{"an unused name", func(n int) string { return fmt.Sprintf(":search?query=nowhere%d", n) }},
	{"a name that all have", func(int) string { return ":search?query=.example" }},
	{"expiry", func(int) string { return "?orderBy=notAfter" }},
}

func ledgerSerial(row int) []byte {
	sum := sha256.Sum256(fmt.Append(nil, row))
	return sum[:19]
}

func searchLedger(ctx context.Context, p *controllers.Plane, rows int) (all []result, err error) {
	for _, q := range ledgerQueries {
		var took []time.Duration
		for i := range ledgerSearches {
			var page struct{ Items []struct{ Withheld bool } }
			began := time.Now()
			path := "/v1/tenants/default/certificates" + q.path(i*(rows/10)/ledgerSearches)
			if err := p.API.Do(ctx, http.MethodGet, path, nil, &page); err != nil {
				return nil, fmt.Errorf("search by %s: %w", q.kind, err)
			}
			took = append(took, time.Since(began))
			if n := len(page.Items); n == 0 && q.kind != "an unused name" || n > 0 && page.Items[0].Withheld {
				return nil, fmt.Errorf("%s returned no whole certificate", path)
			}
		}
		r, _ := summary(took, time.Second) // took is not empty
		all = append(all, r)
	}
	return all, nil
}

func migrateLedger(ctx context.Context, p *controllers.Plane) (time.Duration, error) {
	var job struct{ Name, State string }
	err := controllers.Eventually(ctx, time.Minute, func() error { // until the controller has connected
		return p.API.Do(ctx, http.MethodPost, "/v1/system/ledger:migrate", map[string]string{"to": "cassandra"}, &job)
	})
	began := time.Now()
	for err == nil && (job.State == "queued" || job.State == "running") {
		time.Sleep(100 * time.Millisecond)
		err = p.API.Do(ctx, http.MethodGet, "/v1/"+job.Name, nil, &job)
	}
	if err == nil && job.State != "succeeded" {
		err = fmt.Errorf("the migration is %s: %s", job.State, p.Tails(5))
	}
	return time.Since(began), err
}

// fillLedger issues one certificate and adds copies of it by SQL, each with its own name and fingerprint. Nothing checks
// their signatures. It returns their size.
func (b *bench) fillLedger(ctx context.Context, p *controllers.Plane, rows int) (int, error) {
	if err := b.authority(ctx, p); err != nil {
		return 0, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return 0, err
	}
	name := fmt.Sprintf(ledgerName, 9_999_999)
	csr, err := request(key, name)
	if err != nil {
		return 0, err
	}
	var made struct{ PEM string }
	body := map[string]any{"authority": authorityID, "csr": bodyFor("", csr)["csr"], "subject": name, "dns": []string{name}}
	if err := p.API.Do(ctx, http.MethodPost, "/v1/tenants/default/certificates:issue", body, &made); err != nil {
		return 0, err
	}
	leaf, _ := pem.Decode([]byte(made.PEM))
	c := p.Controllers[0]
	if err := c.Stop(ctx); err != nil {
		return 0, err
	}
	db, err := openState(filepath.Join(c.Data(), "state"))
	if err != nil {
		return 0, err
	}
	const step = 50_000
	for from := 0; from < rows && err == nil; from += step {
		err = copyCertificate(ctx, db, leaf.Bytes, name, from, min(from+step, rows))
	}
	if err := errors.Join(err, db.Close(), c.Start()); err != nil {
		return 0, err
	}
	return len(leaf.Bytes), awaitIdle(ctx, p)
}

// copyCertificate gives the copies keys between those of a new system's first certificates and all later ones.
func copyCertificate(ctx context.Context, db *sql.DB, der []byte, name string, from, to int) error {
	const firstSeq = 1 << 30
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	insert, err := tx.PrepareContext(ctx, `INSERT INTO certificates SELECT ?1, ?2, ?3, NULL, tenant, zone, issuer, cluster, node, store,
		incarnation, identity, template, template_version, algorithm, ?2, 'CN=' || ?4, actor, not_before, not_after + ?1 - ?6, renew_at,
		create_time, state, 0, 0, revision, request_id, ?5 FROM certificates WHERE sha256 = ?7`)
	if err != nil {
		return err
	}
	original := sha256.Sum256(der)
	for i := from; i < to; i++ {
		own := fmt.Sprintf(ledgerName, i/10)
		body := bytes.ReplaceAll(der, []byte(name), []byte(own))
		body[len(body)-1] ^= byte(1 + i%10)
		sum := sha256.Sum256(body)
		if _, err := insert.ExecContext(ctx, firstSeq+i, sum[:], ledgerSerial(i), own, body, firstSeq, original[:]); err != nil {
			return err
		}
	}
	for _, statement := range []string{
		`INSERT INTO certificate_names (id, kind, value) SELECT seq, 'cn', substr(subject, 4) FROM certificates
			WHERE seq >= ?1 AND seq < ?2 AND (seq - ?1) % 10 = 0`,
		`INSERT INTO certificate_name_uses (name, seq) SELECT seq - (seq - ?1) % 10, seq FROM certificates WHERE seq >= ?1 AND seq < ?2`,
	} {
		if _, err := tx.ExecContext(ctx, statement, firstSeq+from, firstSeq+to); err != nil {
			return err
		}
	}
	return tx.Commit()
}
