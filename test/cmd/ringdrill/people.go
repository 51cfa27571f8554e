//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// loginLink returns a link that logs a user in once.
func (d *demo) loginLink(ctx context.Context, user string) (string, error) {
	link, err := d.must(ctx, "csm", "user", "link", user, "--ttl", "1h")
	return strings.TrimSpace(link), err
}

// script runs csm commands, each given as one line without quotes.
func (d *demo) script(ctx context.Context, lines ...string) error {
	for _, line := range lines {
		if _, err := d.must(ctx, "csm", strings.Fields(line)...); err != nil {
			return err
		}
	}
	return nil
}

// openWeb creates an administrator for the web interface, so that the user can watch the renewals there.
func openWeb(ctx context.Context, d *demo) (string, error) {
	if err := d.script(ctx, "user create admin --no-password", "access grant administrator admin"); err != nil {
		return "", err
	}
	link, err := d.loginLink(ctx, "admin")
	return "this link logs you in once (accept the browser's warning about the certificate)\n" + link, err
}

// developer shows a login that gets certificates for one application and nothing else.
func (d *demo) developer(ctx context.Context) error {
	err := d.script(ctx, "user create dana --no-password", "access grant developer dana -T default",
		"app create orders --owner dana --dns orders.demo.example --ca "+authorityShort)
	if err != nil {
		return err
	}
	csm, err := d.wrapper("csm-dana", filepath.Join(d.dir, "dana.yaml"))
	if err != nil {
		return err
	}
	link, err := d.loginLink(ctx, "dana")
	if err != nil {
		return err
	}
	if out, err := shell(ctx, fmt.Sprintf("%s login --link '%s' --ca-pin %s", csm, link, d.plane.API.Pin)); err != nil {
		return fmt.Errorf("login: %w: %s", err, out)
	}
	issue := csm + " certificate issue --app orders --server-key P-384"
	if out, err := shell(ctx, issue); err != nil {
		return fmt.Errorf("%s: %w: %s", issue, err, out)
	}
	refused := []string{issue + " --dns billing.demo.example", csm + " node renew " + clusterShort + "/" + d.agents[0].Node.Name}
	for _, line := range refused {
		if out, _ := shell(ctx, line+"; echo exit $?"); !strings.HasSuffix(out, "exit 3\n") {
			return fmt.Errorf("%s was not refused: %s", line, out)
		}
	}
	if link, err = d.loginLink(ctx, "dana"); err != nil {
		return err
	}
	d.screen.text(fmt.Sprintf("\n  The developer dana is logged in. She gets certificates for one application and nothing else:\n"+
		"    %s\n    %s   # refused\n    %s   # refused\n  Her portal: %s", issue, refused[0], refused[1], link))
	return nil
}

// auditor exports the whole run's audit log and verifies it without a controller.
func (d *demo) auditor(ctx context.Context) error {
	log, keys := filepath.Join(d.dir, "audit.jsonl"), filepath.Join(d.dir, "audit.keys")
	public, err := d.must(ctx, "csm", "audit", "keys")
	if err != nil {
		return err
	}
	_, err = d.must(ctx, "csm", "audit", "export", "--out", log)
	if err := errors.Join(err, os.WriteFile(keys, []byte(public), 0o644)); err != nil {
		return err
	}
	verify := fmt.Sprintf("%s audit verify %s --keys %s --signatures 2", nearby(filepath.Join(d.bin, "csm")), nearby(log), nearby(keys))
	out, err := shell(ctx, verify)
	if err != nil {
		return fmt.Errorf("%s: %w: %s", verify, err, out)
	}
	d.screen.text("\n  Verify this run's audit log offline, as an auditor:\n    " + verify + "\n" + indent(indent(out)))
	return nil
}

// wrapper writes a script that runs csm with a configuration of its own, and returns its path.
func (d *demo) wrapper(name, config string) (string, error) {
	path := filepath.Join(d.dir, name)
	script := fmt.Sprintf("#!/bin/sh\nCSM_CONFIG=%s exec %s \"$@\"\n", config, filepath.Join(d.bin, "csm"))
	return nearby(path), os.WriteFile(path, []byte(script), 0o755)
}

// nearby returns a path relative to the working folder, if it can.
func nearby(path string) string {
	if rel, err := filepath.Rel(must(os.Getwd()), path); err == nil {
		return rel
	}
	return path
}
