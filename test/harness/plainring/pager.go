//go:build linux

package plainring

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

// A Page is a message to a channel that takes what a pager takes.
type Page struct {
	Type, Summary, Remedy string
	Details               struct{ AlertType string }
	Received              time.Time
}

var quotedCommand = regexp.MustCompile("`(csm [^`]+)`")

// Command returns the first command in the remedy, or "".
func (p Page) Command() string {
	if found := quotedCommand.FindStringSubmatch(p.Remedy); found != nil {
		return found[1]
	}
	return ""
}

// ConnectPager creates a channel for high alerts, and delivers those that are raised from now on. It also delivers the
// messages of further types, such as alert.update.
func (s *System) ConnectPager(ctx context.Context, types ...string) (<-chan Page, error) {
	types = append(types, "alert.raise")
	pages := make(chan Page, 100)
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if p := (Page{Received: time.Now()}); json.NewDecoder(r.Body).Decode(&p) == nil && slices.Contains(types, p.Type) {
			s.Say("PAGE  " + p.Summary)
			pages <- p
		}
	}))
	s.stop = append(s.stop, server.Close)

	trust := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := errors.Join(os.WriteFile(filepath.Join(s.Dir, "pager.pem"), trust, 0o600),
		os.WriteFile(filepath.Join(s.Dir, "pager.secret"), []byte(rand.Text()+rand.Text()), 0o600)); err != nil {
		return nil, err
	}

	_, err := s.CSM(ctx, "notify", "create", "system/pager", "--type", "webhook", "--severity", "high", "--trust-file", "pager.pem",
		"--secret-file", "pager.secret", "--url", server.URL, "--yes")
	return pages, err
}
