//go:build linux

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/clock"
)

// prologue is how much earlier the system begins, so that the shortest certificate has expired when the rings join.
const prologue = 2 * 24 * time.Hour

//go:embed features.sh
var featureScript string

// setAge sets the clock of the programs that start from now on.
func (m *maker) setAge(age time.Duration) error {
	m.age = age
	name, value, _ := strings.Cut(clock.Shift(-age), "=")
	return os.Setenv(name, value)
}

// expire issues a certificate for the archive, and restarts the controllers after the prologue.
func (m *maker) expire() error {
	if m.release.Since(released.Third) {
		err := m.run(strings.Fields("certificate issue --ca next --server-key P-384 --dns archived.example --validity 24h"))
		if err != nil {
			return err
		}
	}
	if err := m.setAge(m.age - prologue); err != nil {
		return err
	}
	for _, c := range m.Controllers {
		c.Kill()
	}
	for _, c := range m.Controllers {
		if err := c.Start(); err != nil {
			return err
		}
	}
	return m.Ready(m.ctx)
}

// features stores the kinds of data that came with the fixture of 18a3b28.
func (m *maker) features() error {
	if !m.release.Since(released.Third) {
		return nil
	}
	ctx, cancel := context.WithTimeout(m.ctx, 2*patience)
	defer cancel()
	if err := m.runScript(ctx, featureScript); err != nil {
		return err
	}
	if err := m.EnrolAuthenticator(ctx, time.Now().Add(-m.age)); err != nil {
		return err
	}
	return m.orderByACME(ctx)
}

// runScript runs a script in the fixture's folder, with the release's csm.
func (m *maker) runScript(ctx context.Context, text string) error {
	script := exec.CommandContext(ctx, "bash", "-c", text)
	script.Dir = m.Dir
	script.Env = append(os.Environ(), "HOME="+m.Dir, "CSM_CONFIG="+m.Contexts(), "PATH="+m.CSM+":"+os.Getenv("PATH"))
	if out, err := script.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out[max(0, len(out)-2000):])
	}
	return nil
}

// orderByACME registers an account, and leaves an order with its authorization pending.
func (m *maker) orderByACME(ctx context.Context) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	client := &acme.Client{Key: key, HTTPClient: m.API.Client,
		DirectoryURL: "https://" + m.Controllers[0].Address(9640) + "/acme/default/open/directory"}
	if _, err := client.Register(ctx, &acme.Account{}, acme.AcceptTOS); err != nil {
		return err
	}
	_, err = client.AuthorizeOrder(ctx, acme.DomainIDs("shop.apps.example"))
	return err
}
