//go:build linux && components

package secured

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

const pageWithin = 5 * time.Minute

// answerPage waits for the page about a weakening, and runs the command in its remedy.
func (d *story) answerPage(ctx context.Context, alertType, weakening string, since time.Time) error {
	var p plainring.Page
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Until(since.Add(pageWithin))):
		return fmt.Errorf("%s: no page within %s", weakening, pageWithin)
	case p = <-d.pages:
	}

	if d.isAboutRevivedRole(p) {
		return d.answerPage(ctx, alertType, weakening, since)
	}
	if p.Details.AlertType != alertType || p.Command() == "" {
		return fmt.Errorf("got the page %+v, want one of the type %s with a command", p, alertType)
	}

	d.delays = append(d.delays, fmt.Sprintf("%5.0f  %s\n", p.Received.Sub(since).Seconds(), weakening))
	return d.show(ctx, p.Command())
}

// isAboutRevivedRole recognises a second page about the default superuser. It comes only if CSM surveys the roles before the repair.
func (d *story) isAboutRevivedRole(p plainring.Page) bool {
	return d.hasRevivedRole && p.Details.AlertType == "unknown-superuser" && strings.HasSuffix(p.Summary, `: "cassandra"`)
}

func (d *story) putOldFileBack(ctx context.Context) error {
	const weakening = "the old cassandra.yaml is back on n2"
	d.say("planted: " + weakening)

	if err := os.WriteFile(d.Ring.Nodes[1].Config, d.stock, 0o640); err != nil {
		return err
	}
	return d.answerPage(ctx, "settings-weakened", weakening, time.Now())
}

// restartWithoutLogins leaves TLS on, because a node that cannot reach its seed exits. The alert about the file is still open.
func (d *story) restartWithoutLogins(ctx context.Context) error {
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

func (d *story) reviveDefaultRole(ctx context.Context) error {
	const weakening = "the superuser cassandra has its default password again"
	d.say("planted: " + weakening)
	d.hasRevivedRole = true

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

// dismissReopening ends the notice that the weakenings have left. Only a person can end it.
func (d *story) dismissReopening(ctx context.Context) error {
	out, err := d.enter(ctx, "csm protection dismiss shop --reason drill")
	if err != nil {
		return err
	}

	if !strings.HasPrefix(out, "Dismissed: ") {
		return fmt.Errorf("got %q, want a dismissed notice of the reopening", out)
	}
	d.say("%s", strings.TrimSpace(out))
	return nil
}
