//go:build linux

package appring

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/deploy/gocql/bundledial"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// Session is an application's open session.
type Session struct{ *gocql.Session }

// Connect opens a session through the gateway, with a bundle in Dir. Stop closes it.
func (s *System) Connect(ctx context.Context, file string) (Session, error) {
	// The gateway learns of a node a moment after the controller does.
	var c *gocql.ClusterConfig
	err := controllers.Eventually(ctx, 30*time.Second, func() (err error) {
		c, err = bundledial.NewCluster(ctx, filepath.Join(s.Dir, file))
		return err
	})
	if err != nil {
		return Session{}, err
	}
	c.Logger = gocql.NewLogger(gocql.LogLevelNone)
	session, err := c.CreateSession()
	if err == nil {
		s.stops = append(s.stops, func() { go session.Close() })
	}
	return Session{session}, err
}

// Read reads from shop.orders.
func (s Session) Read(ctx context.Context) error {
	return s.Query(`SELECT id FROM shop.orders LIMIT 1`).ExecContext(ctx)
}

// Refused reports whether Cassandra itself refused a query, on a connection that works.
func Refused(err error) bool {
	var refusal gocql.RequestError
	return errors.As(err, &refusal) && refusal.Code() == gocql.ErrCodeUnauthorized
}

// AwaitRefusal reads until Cassandra refuses, and returns when that was. Any other failure is an error.
func (s Session) AwaitRefusal(ctx context.Context) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if err := s.Read(ctx); Refused(err) {
			return time.Now(), nil
		} else if err != nil {
			return time.Time{}, fmt.Errorf("waiting for the open session to be refused: %w", err)
		}
		<-tick.C
	}
}
