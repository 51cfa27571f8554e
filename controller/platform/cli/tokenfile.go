package cli

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/filelock"
)

// tokens is a stored session.
type tokens struct {
	// Servers and CAPin identify the system that issued the tokens. No other one gets to see them.
	Servers []string `json:"servers"`
	CAPin   string   `json:"caPin,omitempty"`

	Access  string `json:"accessToken"`
	Refresh string `json:"refreshToken"`
	// RefreshTime and ExpireTime come from the local clock, which may differ from the controller's.
	RefreshTime time.Time `json:"refreshTime"`
	ExpireTime  time.Time `json:"expireTime"`
	// RetryKey is stored before a refresh is sent. If the response is lost, the next process repeats the request with it,
	// and the controller does not take that for the reuse of a stolen token.
	RetryKey string `json:"retryKey,omitempty"`
}

func (t *tokens) take(g api.LoginResult, now time.Time) {
	lifetime := time.Duration(g.ExpiresIn) * time.Second
	t.Access, t.Refresh, t.RetryKey = g.AccessToken, g.RefreshToken, ""
	t.RefreshTime, t.ExpireTime = now.Add(lifetime*4/5), now.Add(lifetime)
}

func (t *tokens) belongTo(c Context) bool {
	foreign := func(server string) bool { return !slices.Contains(t.Servers, server) }
	return c.CAPin != "" && c.CAPin == t.CAPin || !slices.ContainsFunc(c.Servers, foreign)
}

// tokenFile is the path of one context's session: for config.yaml, config.sessions/CONTEXT.json.
type tokenFile string

func tokenFileOf(config, context string) tokenFile {
	folder := strings.TrimSuffix(config, filepath.Ext(config)) + ".sessions"
	return tokenFile(filepath.Join(folder, url.PathEscape(Pick(context, "-"))+".json"))
}

func (f tokenFile) unusable(err error) error {
	return fault.Wrap(err, fault.Unauthenticated, "session-file", "the session in %s cannot be used", string(f)).
		Do("check the owner of its folder and the disk, then log in again with `csm login`")
}

// load returns nil if no session is stored.
func (f tokenFile) load() (*tokens, error) {
	b, err := os.ReadFile(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	t := &tokens{}
	if err == nil {
		err = json.Unmarshal(b, t)
	}
	if err != nil {
		return nil, f.unusable(err)
	}
	return t, nil
}

// save replaces the file atomically, so readers need no lock.
func (f tokenFile) save(t *tokens) error {
	b, err := json.Marshal(t)
	if err == nil {
		err = atomicfile.Replace(string(f), b, 0o600)
	}
	if err != nil {
		return f.unusable(err)
	}
	return nil
}

// lock waits until no other process is changing the session.
func (f tokenFile) lock(ctx context.Context) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(string(f)), 0o700); err != nil {
		return nil, f.unusable(err)
	}
	file, err := os.OpenFile(string(f)+".lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, f.unusable(err)
	}
	for {
		locked, err := filelock.Try(file)
		if locked {
			return func() { file.Close() }, nil
		}
		if err != nil {
			file.Close()
			return nil, f.unusable(err)
		}
		if err := Pause(ctx, 20*time.Millisecond); err != nil {
			file.Close()
			return nil, timedOut(ctx, errors.New("another csm process is refreshing the session"))
		}
	}
}
