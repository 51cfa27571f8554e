//go:build linux

package plainring

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// Securing is a run of `csm cluster secure` in the background.
type Securing struct {
	// Interrupt kills the command.
	Interrupt func()
	// Context ends when the command does.
	Context context.Context
	out     string
	err     error
	ended   chan struct{}
}

// Secure starts the command, and confirms its plan.
func (s *System) Secure(ctx context.Context, flags ...string) *Securing {
	ctx, cancel := context.WithCancel(ctx)
	x := &Securing{Interrupt: cancel, Context: ctx, ended: make(chan struct{})}
	go func() {
		defer close(x.ended)
		defer cancel()
		if x.out, x.err = s.CSM(ctx, append([]string{"cluster", "secure", "shop", "--yes"}, flags...)...); x.err != nil && ctx.Err() == nil {
			s.Say(x.err.Error())
		}
	}()
	return x
}

// Wait returns the command's output once it has ended.
func (x *Securing) Wait() (string, error) {
	<-x.ended
	return x.out, x.err
}

// PasswordFile is where the command saves the passwords.
func (s *System) PasswordFile() string { return filepath.Join(s.Dir, "shop-passwords.json") }

// SavedPasswords returns the passwords in PasswordFile by role.
func (s *System) SavedPasswords() (map[string]string, error) {
	type login struct{ Role, Password string }
	var saved struct {
		Superuser    login
		Applications []login
	}
	data, err := os.ReadFile(s.PasswordFile())
	err = cmp.Or(err, json.Unmarshal(data, &saved))
	out := map[string]string{}
	for _, l := range append(saved.Applications, saved.Superuser) {
		out[l.Role] = l.Password
	}
	return out, err
}

// Login is Driver with a role and its password.
func (s *System) Login(config *tls.Config, role, password string) *gocql.ClusterConfig {
	c := s.Driver(config)
	c.Authenticator = gocql.PasswordAuthenticator{Username: role, Password: password}
	return c
}

// A Stranger is a client that a secured ring must refuse.
type Stranger struct {
	Name   string
	Driver *gocql.ClusterConfig
}

// CheckRefused fails if the stranger gets in. It also fails after a timeout, because silence is no refusal.
func (x Stranger) CheckRefused() error {
	began := time.Now()
	switch err := Connects(x.Driver); {
	case err == nil:
		return fmt.Errorf("%s got in", x.Name)
	case time.Since(began) >= x.Driver.ConnectTimeout:
		return fmt.Errorf("%s got no answer: %w", x.Name, err)
	}
	return nil
}

// Strangers returns clients that each lack one thing of a working login.
func (s *System) Strangers(config *tls.Config, role, password string) []Stranger {
	return []Stranger{
		{"a plaintext client", s.Login(nil, role, password)},
		{"a client without a certificate", s.Login(&tls.Config{RootCAs: config.RootCAs}, role, password)},
		{"a client without a login", s.Driver(config)},
		{"a client with Cassandra's default password", s.Login(config, "cassandra", "cassandra")},
	}
}

// Exec runs statements in a new session.
func Exec(c *gocql.ClusterConfig, statements ...string) error {
	session, err := c.CreateSession()
	if err != nil {
		return err
	}
	defer session.Close()
	for _, statement := range statements {
		if err := session.Query(statement).Exec(); err != nil {
			return err
		}
	}
	return nil
}
