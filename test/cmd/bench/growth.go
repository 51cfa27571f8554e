//go:build linux

package main

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// growth asks a controller the same about many certificates and about ten times as many. Nothing that gives one page
// may take longer because there are more.
func (b *bench) growth(ctx context.Context) error {
	few := 100_000
	if b.short {
		few = 5_000
	}
	p, release, err := b.plane(ctx, "growth", 1)
	if err != nil {
		return err
	}
	defer release()
	if err := b.authority(ctx, p); err != nil {
		return err
	}
	if err := p.API.Do(ctx, http.MethodPost, filepath.Dir(clusterPath),
		map[string]string{"id": "c7", "authority": authorityID}, nil); err != nil {
		return err
	}
	c := p.Controllers[0]
	questions, der, err := ledgerQuestions(ctx, p)
	if err != nil {
		return err
	}
	var before []time.Duration
	for from, to := 0, few; to <= 10*few; from, to = to, 10*to {
		if err := c.Stop(ctx); err != nil {
			return err
		}
		if _, err := fillWith(ctx, filepath.Join(c.Data(), "state"), from, to, der); err != nil {
			return err
		}
		if err := nameAndRevoke(ctx, filepath.Join(c.Data(), "state"), from, to); err != nil {
			return err
		}
		if err := c.Start(); err != nil {
			return err
		}
		if err := awaitIdle(ctx, p); err != nil {
			return err
		}
		took, err := asked(ctx, p, questions)
		if err != nil {
			return err
		}
		if before == nil {
			before = took
			continue
		}
		b.grown(questions, before, took, few, to, "certificates")
	}
	return b.searches(ctx, p, 10*few, len(der))
}

// awaitIdle returns when the controllers are ready and use less than a fifth of a core. A new leader first assesses
// and counts all certificates, which takes minutes for a million. Both begin within firstPasses.
func awaitIdle(ctx context.Context, p *controllers.Plane) error {
	const firstPasses = 85 * time.Second
	if err := p.Ready(ctx); err != nil {
		return err
	}
	if err := pause(ctx, firstPasses); err != nil {
		return err
	}
	return awaitRest(ctx, p, 0.2)
}

// awaitRest returns once the controllers have used at most the given share of a core for five seconds.
func awaitRest(ctx context.Context, p *controllers.Plane, share float64) error {
	const span = 5 * time.Second
	defer p.API.Client.CloseIdleConnections() // a controller may have closed them meanwhile

	return controllers.Eventually(ctx, 30*time.Minute, func() error {
		before, err := spent(p)()
		if err := errors.Join(err, pause(ctx, span)); err != nil {
			return err
		}
		after, err := spent(p)()
		if err == nil && (after.CPU-before.CPU).Seconds() > share*span.Seconds() {
			err = errors.New("the controllers are still busy")
		}
		return err
	})
}

const searchesEach = 40

// searches adds the p95 of each kind of search, and of all of them together. N in a query differs from call to call.
func (b *bench) searches(ctx context.Context, p *controllers.Plane, rows, size int) error {
	load := fmt.Sprintf("REST, pages of 100, certificates of %d bytes, %d names, %d searches of each kind", size, rows/10, searchesEach)
	add := func(kind string, took []time.Duration) {
		r, _ := summary(took, time.Second) // took is not empty
		b.add(figure{Name: fmt.Sprintf("search by %s, with %d certificates, p95", kind, rows), Value: ms(r.p95), Unit: "ms",
			Goal: "<= 20 ms", Holds: yes(r.p95 <= 20*time.Millisecond), Load: load})
	}
	var all []time.Duration
	for _, s := range []struct{ kind, query string }{
		{"a fingerprint", ":search?query=0123456789abcN"},
		{"part of a name", ":search?query=appN.gro"},
		{"an unused name", ":search?query=nowhereN.example"},
		{"a name that all have", ":search?query=.example"},
		{"a node", "?filter=node%3Dc0/nN"},
	} {
		var took []time.Duration
		for i := range searchesEach {
			path := "/v1/tenants/default/certificates" + strings.ReplaceAll(s.query, "N", strconv.Itoa(20*i))
			began := time.Now()
			if err := p.API.On(ctx, p.Controllers[0].Address(9640), http.MethodGet, path, nil, nil); err != nil {
				return fmt.Errorf("search by %s: %w", s.kind, err)
			}
			took = append(took, time.Since(began))
		}
		add(s.kind, took)
		all = append(all, took...)
	}
	add("any of these", all)
	return nil
}

// grown adds the times of questions about many things beside those about few.
func (b *bench) grown(questions []question, before, took []time.Duration, few, many int, things string) {
	factor := float64(many) / float64(few)
	for i, q := range questions {
		b.add(figure{Name: fmt.Sprintf("%s, with %d %s", q.name, many, things), Value: ms(took[i]), Unit: "ms",
			Peer: fmt.Sprintf("with %d %s", few, things), PeerValue: num(ms(before[i])),
			Goal: fmt.Sprintf("<= %.3g of peer", factor), Holds: yes(ms(took[i]) <= factor*ms(before[i])),
			Load: fmt.Sprintf("REST, pages of 100, median of %d", questionsAsked)})
	}
}

const questionsAsked = 15

// question is a request that is timed. One with a body is posted.
type question struct {
	name, path string
	body       any
}

func (q question) method() string {
	if q.body != nil {
		return http.MethodPost
	}
	return http.MethodGet
}

// ledgerQuestions issues the one certificate that is exported, and returns its DER for the other rows.
func ledgerQuestions(ctx context.Context, p *controllers.Plane) ([]question, []byte, error) {
	const all = "/v1/tenants/default/certificates"
	csrs, err := requests()
	if err != nil {
		return nil, nil, err
	}
	var made struct{ Name, Issuer, PEM string }
	if err := p.API.Do(ctx, http.MethodPost, all+":issue", bodyFor(authorityID, csrs[0]), &made); err != nil {
		return nil, nil, err
	}
	leaf, _ := pem.Decode([]byte(made.PEM))
	if leaf == nil {
		return nil, nil, errors.New("the answer holds no certificate")
	}
	return []question{
		{"newest certificates", all, nil},
		{"certificates that end next", all + "?orderBy=notAfter", nil},
		{"newest certificates of a CA", all + "?filter=authority%3Dp384", nil},
		{"certificates of a CA that end next", all + "?orderBy=notAfter&filter=authority%3Dp384", nil},
		{"certificates of a cluster", all + "?filter=cluster%3Dc7", nil},
		{"search by a fingerprint", all + ":search?query=0123456789abcdef", nil},
		{"search by part of a name", all + ":search?query=app77.gro", nil},
		{"search by an unused name", all + ":search?query=nowhere.example", nil},
		{"export of a certificate", "/v1/" + made.Name + ":export", struct{}{}},
		{"revocation lists of a CA built", "/v1/" + made.Issuer + "/crls:build", struct{}{}},
	}, leaf.Bytes, nil
}

// fleetQuestions are about the whole fleet, and about one of its rings.
var fleetQuestions = []question{
	{"status", "/v1/system", nil},
	{"clusters", "/v1/tenants/default/clusters", nil},
	{"nodes of all clusters", "/v1/tenants/default/clusters/-/nodes", nil},
	{"health of a ring", "/v1/tenants/default/clusters/ring1:checkHealth", nil},
	{"readiness of a ring", "/v1/tenants/default/clusters/ring1:checkReadiness", nil},
	{"plan of a rotation", "/v1/tenants/default/trustDomains/ring1/rotations:plan", map[string]string{"authority": nextAuthority}},
}

// nameAndRevoke gives DNS names to the certificates that fill has made, each to ten of them, and puts one in a hundred
// on the revocation lists. It also fills the tail of unindexed names, as the worst case for a search.
func nameAndRevoke(ctx context.Context, stateDir string, first, rows int) error {
	db, err := openState(stateDir)
	if err != nil {
		return err
	}
	defer db.Close()
	for _, q := range []string{
		`WITH RECURSIVE n(i) AS (SELECT ?1 UNION ALL SELECT i + 10 FROM n WHERE i + 10 < ?2) INSERT INTO certificate_names (id, kind, value) SELECT 1000000 + i / 10, 'dns', 'app' || (i / 10) || '.growth.example' FROM n`,
		`INSERT INTO certificate_name_uses (name, seq) SELECT 1000000 + (-1 - seq) / 10, seq FROM certificates WHERE seq <= -1 - ?1 AND seq > -1 - ?2`,
		`INSERT INTO certificate_name_tail (seq, value, kind) SELECT seq, 'tail' || -seq || '.growth.example', 'dns' FROM certificates WHERE seq <= -1 - ?1 AND seq > max(-1 - ?2, -1000)`,
		`INSERT INTO revocations (issuer, serial, serial_low, revoke_time, reason, not_after, revision)
			SELECT issuer, serial, -seq / 100, create_time, 4, unixepoch('now', '+1 day') * 1000, 1 FROM certificates WHERE seq <= -1 - ?1 AND seq > -1 - ?2 AND seq % 100 = 0`,
	} {
		if _, err := db.ExecContext(ctx, q, first, rows); err != nil {
			return err
		}
	}
	return nil
}

// asked returns the median time of each question.
func asked(ctx context.Context, p *controllers.Plane, questions []question) (out []time.Duration, err error) {
	for _, q := range questions {
		took := make([]time.Duration, questionsAsked)
		for i := range took {
			began := time.Now()
			ask := func() error { return p.API.On(ctx, p.Controllers[0].Address(9640), q.method(), q.path, q.body, nil) }
			if err := untilAnswered(ctx, ask); err != nil {
				return nil, fmt.Errorf("%s: %w", q.name, err)
			}
			took[i] = time.Since(began)
		}
		slices.Sort(took)
		if longest := took[len(took)-1]; longest > time.Second { // the status sums up the nodes once, and keeps that
			fmt.Fprintf(os.Stderr, "  %s took %s at most\n", q.name, longest.Round(time.Millisecond))
		}
		out = append(out, took[len(took)/2])
	}
	return out, nil
}
