package ldap

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// server is one of a directory's servers, with the result of the latest contact.
type server struct {
	url string
	address
	latest atomic.Pointer[directory.Status]
}

func (s *server) status() directory.Status {
	if st := s.latest.Load(); st != nil {
		return *st
	}
	return directory.Status{Server: s.url}
}

// isAnswer reports whether err is a working server's verdict on one user. Another server would give the same one.
func isAnswer(err error) bool {
	return err == nil || fault.Is(err, fault.Unauthenticated) || fault.Is(err, fault.Conflict)
}

// ask runs work on one server after the other until one answers. Servers whose latest contact failed come last.
func (d *Directory) ask(ctx context.Context, work func(*conn) error) (err error) {
	select {
	case d.slots <- struct{}{}:
		defer func() { <-d.slots }()
	case <-ctx.Done():
		return ctx.Err()
	case <-d.clock.After(d.config.Timeout):
		return fault.New(fault.Unavailable, "directory-busy", "%d requests already wait for the directory", maxConnections).
			Do("check how fast its servers answer")
	}
	var working, failed []*server
	for _, s := range d.servers {
		if s.status().Err == nil {
			working = append(working, s)
		} else {
			failed = append(failed, s)
		}
	}
	for _, s := range slices.Concat(working, failed) {
		if err = d.askServer(ctx, s, work); isAnswer(err) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// askServer runs work on a new connection, and records the server's status. Connections are not pooled: a login changes
// the identity of its connection, and firewalls drop idle connections without notice.
func (d *Directory) askServer(ctx context.Context, s *server, work func(*conn) error) error {
	limited, cancel := context.WithTimeout(ctx, d.config.Timeout)
	defer cancel()
	err := d.withConn(limited, s.address, work)
	st := directory.Status{Server: s.url, Time: d.clock.Now()}
	if !isAnswer(err) {
		if ctx.Err() != nil { // the caller gave up, which says nothing about the server
			return ctx.Err()
		}
		if limited.Err() != nil {
			err = fault.New(fault.Unavailable, "directory-timeout", "no complete answer within %s", d.config.Timeout).
				Do("check the network and the server's indexes for names and members, or raise timeout")
		}
		st.Err = err
	}
	switch previous := s.latest.Swap(&st); {
	case st.Err != nil && (previous == nil || previous.Err == nil):
		d.logger.Warn("a directory server failed", "source", d.config.Name, "server", s.url, "error", err)
	case st.Err == nil && previous != nil && previous.Err != nil:
		d.logger.Info("a directory server works again", "source", d.config.Name, "server", s.url)
	}
	return err
}

// Test connects to every server, binds, and reads the search bases.
func (d *Directory) Test(ctx context.Context) []directory.Status {
	var wg panics.WaitGroup
	out := make([]directory.Status, len(d.servers))
	for i, s := range d.servers {
		wg.Go(func() {
			err := d.askServer(ctx, s, (*conn).checkBases)
			out[i] = directory.Status{Server: s.url, Time: d.clock.Now(), Err: err}
		})
	}
	wg.Wait()
	return out
}

// Status returns the result of the latest contact with each server.
func (d *Directory) Status() (out []directory.Status) {
	for _, s := range d.servers {
		out = append(out, s.status())
	}
	return out
}
