//go:build linux

package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

const pageWithin = 5 * time.Minute

// page is a message to a channel that takes what a pager takes.
type page struct {
	Type, Summary, Remedy string
	Details               struct{ AlertType string }
	received              time.Time
}

func (d *drill) connectPager(ctx context.Context) error {
	d.pages = make(chan page, 100)
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if p := (page{received: time.Now()}); json.NewDecoder(r.Body).Decode(&p) == nil && p.Type == "alert.raise" {
			d.say("PAGE  %s", p.Summary)
			d.pages <- p
		}
	}))
	context.AfterFunc(ctx, server.Close)

	trust := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := errors.Join(os.WriteFile(filepath.Join(d.Dir, "pager.pem"), trust, 0o600),
		os.WriteFile(filepath.Join(d.Dir, "pager.secret"), []byte(rand.Text()+rand.Text()), 0o600)); err != nil {
		return err
	}

	_, err := d.enter(ctx, "csm notify create system/pager --type webhook --severity high --trust-file pager.pem "+
		"--secret-file pager.secret --url "+server.URL)
	return err
}

var quotedCommand = regexp.MustCompile("`(csm [^`]+)`")

// answerPage waits for the page about a weakening, and runs the command in its remedy.
func (d *drill) answerPage(ctx context.Context, alertType, weakening string, since time.Time) error {
	var p page
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Until(since.Add(pageWithin))):
		return fmt.Errorf("%s: no page within %s", weakening, pageWithin)
	case p = <-d.pages:
	}

	command := quotedCommand.FindStringSubmatch(p.Remedy)
	if p.Details.AlertType != alertType || command == nil {
		return fmt.Errorf("got the page %+v, want one of the type %s with a command", p, alertType)
	}

	d.delays = append(d.delays, fmt.Sprintf("%5.0f  %s\n", p.received.Sub(since).Seconds(), weakening))
	return d.show(ctx, command[1])
}

func (d *drill) putOldFileBack(ctx context.Context) error {
	const weakening = "the old cassandra.yaml is back on n2"
	d.say("planted: " + weakening)

	if err := os.WriteFile(d.Ring.Nodes[1].Config, d.stock, 0o640); err != nil {
		return err
	}
	return d.answerPage(ctx, "settings-weakened", weakening, time.Now())
}

// restartWithoutLogins leaves TLS on, because a node that cannot reach its seed exits. The alert about the file is still open.
func (d *drill) restartWithoutLogins(ctx context.Context) error {
	const weakening = "n2 is restarted with a file that lacks logins"
	d.say("planted: " + weakening)

	n, since := d.Ring.Nodes[1], time.Now()
	secured, err := os.ReadFile(n.Config)
	if err != nil {
		return err
	}

	open := strings.NewReplacer("PasswordAuthenticator", "AllowAllAuthenticator", "CassandraAuthorizer", "AllowAllAuthorizer")
	if err := cmp.Or(os.WriteFile(n.Config, []byte(open.Replace(string(secured))), 0o640), d.Restart(ctx, n)); err != nil {
		return err
	}
	return d.answerPage(ctx, "protection-lost", weakening, since)
}

func (d *drill) reviveDefaultRole(ctx context.Context) error {
	const weakening = "the superuser cassandra has its default password again"
	d.say("planted: " + weakening)

	if err := plainring.Exec(d.as("admin"), `ALTER ROLE cassandra WITH LOGIN = true AND SUPERUSER = true AND PASSWORD = 'cassandra'`); err != nil {
		return err
	}
	if err := d.answerPage(ctx, "default-password-accepted", weakening, time.Now()); err != nil {
		return err
	}

	if plainring.Connects(d.Login(d.tls, "cassandra", "cassandra")) == nil {
		return errors.New("the default password still works")
	}
	return nil
}
