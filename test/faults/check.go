//go:build linux

package main

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// settle is how long a healed system may refuse an answer: on a busy machine it elects another leader now and then.
const settle = 30 * time.Second

// check asks the healed system for everything that was promised.
func (e *deployment) check(ctx context.Context, l *load) error {
	if err := e.plane.Ready(ctx); err != nil {
		return fmt.Errorf("healed, but not whole again: %w", err)
	}
	if len(l.odd) > 0 {
		return fmt.Errorf("answers that no request should get:\n%s", strings.Join(l.odd[:min(len(l.odd), 5)], "\n"))
	}
	// These reads are the end of the history: what was acknowledged and is lost contradicts it.
	for _, host := range l.hosts {
		for _, key := range append([]string{"p0", "p1", "p2"}, l.issued...) {
			err := controllers.Eventually(ctx, settle, func() error {
				began := time.Now()
				s, err := l.read(ctx, host, key, "?consistency=linearizable")
				if err == nil {
					l.history.Add(0, Input{Do: Get, Key: key}, Output{State: s, By: l.names[host]}, began)
				}
				return err
			})
			if err != nil {
				return fmt.Errorf("%s does not tell of %s: %w", l.names[host], key, err)
			}
		}
	}
	for _, host := range l.hosts {
		var all []issuer
		err := controllers.Eventually(ctx, settle, func() (err error) {
			all, err = l.issuers(ctx, host)
			return err
		})
		if err == nil {
			err = rotated(l.rotations, all, l.signatures)
		}
		if err != nil {
			return fmt.Errorf("issuing CAs of %s: %w", l.names[host], err)
		}
	}
	if err := controllers.Eventually(ctx, settle, func() error { return l.findSilentUses(ctx) }); err != nil {
		return err
	}
	if err := l.history.Check(); err != nil {
		return err
	}
	if err := controllers.Eventually(ctx, settle, func() error { return e.serials(ctx) }); err != nil {
		return err
	}
	if err := e.listed(ctx, l); err != nil {
		return err
	}
	return controllers.Eventually(ctx, settle, func() error { return e.equal(ctx) })
}

// serials are unique for each issuer.
func (e *deployment) serials(ctx context.Context) error {
	seen := map[[2]string]string{}
	for token := ""; ; {
		var page struct {
			Items         []struct{ Name, Issuer, Serial string }
			NextPageToken string
		}
		if err := e.plane.API.Do(ctx, http.MethodGet, "/v1/tenants/default/certificates?pageSize=500&pageToken="+token, nil,
			&page); err != nil {
			return err
		}
		for _, c := range page.Items {
			id := [2]string{c.Issuer, c.Serial}
			if other := seen[id]; other != "" {
				return fmt.Errorf("%s and %s have the serial %s of %s", other, c.Name, c.Serial, c.Issuer)
			}
			seen[id] = c.Name
		}
		if token = page.NextPageToken; token == "" {
			return nil
		}
	}
}

// listed: every acknowledged revocation is in the list that the certificate names, on each controller.
func (e *deployment) listed(ctx context.Context, l *load) error {
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DialContext: e.office.DialContext, DisableKeepAlives: true}}
	for _, name := range l.revoked {
		var c struct{ PEM string }
		if err := e.plane.API.Do(ctx, http.MethodGet, "/v1/"+name, nil, &c); err != nil {
			return err
		}
		block, _ := pem.Decode([]byte(c.PEM))
		if block == nil {
			return fmt.Errorf("%s is no certificate: %q", name, c.PEM)
		}
		leaf, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return err
		}
		if len(leaf.CRLDistributionPoints) == 0 {
			return fmt.Errorf("%s names no list", name)
		}
		at, err := url.Parse(leaf.CRLDistributionPoints[0])
		if err != nil {
			return err
		}
		for _, k := range e.keepers {
			at.Host = k.Address(9643)
			if err := controllers.Eventually(ctx, 30*time.Second, func() error {
				return lists(ctx, client, at.String(), leaf)
			}); err != nil {
				return fmt.Errorf("%s was revoked: %w", name, err)
			}
		}
	}
	return nil
}

func lists(ctx context.Context, client *http.Client, at string, leaf *x509.Certificate) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, at, nil)
	if err != nil {
		return err
	}
	res, err := client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	der, err := io.ReadAll(io.LimitReader(res.Body, 16<<20))
	if err != nil {
		return err
	}
	list, err := x509.ParseRevocationList(der)
	if err != nil {
		return fmt.Errorf("%s: %s: %w", at, res.Status, err)
	}
	if now := time.Now(); now.Before(list.ThisUpdate) || now.After(list.NextUpdate) {
		return fmt.Errorf("%s is valid from %s to %s", at, list.ThisUpdate, list.NextUpdate)
	}
	for _, r := range list.RevokedCertificateEntries {
		if r.SerialNumber.Cmp(leaf.SerialNumber) == 0 && !r.RevocationTime.After(time.Now()) {
			return nil
		}
	}
	return fmt.Errorf("%s (number %s of %s) does not have it", at, list.Number, list.ThisUpdate)
}

// equal is what `csm status --verify` asks.
func (e *deployment) equal(ctx context.Context) error {
	var sums struct {
		Consistent  bool
		Controllers []map[string]any
	}
	if err := e.plane.API.Do(ctx, http.MethodPost, "/v1/system:verify", struct{}{}, &sums); err != nil {
		return err
	}
	if !sums.Consistent || len(sums.Controllers) != len(e.keepers) {
		return fmt.Errorf("the states of the controllers differ: %v", sums.Controllers)
	}
	return nil
}
