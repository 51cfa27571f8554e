package securing

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The audit log of a canary shows what its list of clients cannot: a wrong password, also of a job that is too short to be listed.

const (
	// maxFailedLogins bounds the stored clients. The newest stay, so the gate does not open earlier for it.
	maxFailedLogins = 64
	// minFailurePause spans two reports of a client that keeps trying. An agent sends one a minute.
	minFailurePause = 90 * time.Second
)

// A failedLogin is a client whose password a node has refused.
type failedLogin struct {
	Address, Role, Node string
	// First and Last are when the controllers learned of it.
	First, Last int64
}

// NoteFailedLogins passes failed logins from a node's audit log to the run that is turning on the logins of its ring, if there is one.
func (m Migrations) NoteFailedLogins(ctx context.Context, node string, events []*agentv1.SecurityEvent) error {
	c := &clusterv1.RecordFailedLogins{Node: node}
	for _, e := range events {
		if address, err := netip.ParseAddr(e.Client); err == nil { // the sum of all other clients has none
			c.Logins = append(c.Logins, &clusterv1.FailedLogin{Address: address.WithZone("").Unmap().String(), Role: e.Role})
		}
	}
	if len(c.Logins) == 0 {
		return nil
	}

	runs, err := state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) ([]*run, error) {
		return readRuns(ctx, q, `cluster = ? AND end_ms = 0`, resource.Parent(node))
	})
	if err != nil {
		return fmt.Errorf("read the migration of %s: %w", node, err)
	}
	if len(runs) == 0 || !runs[0].isAddingLogins() {
		return nil
	}

	c.Migration = runs[0].name
	_, err = m.propose(ctx, c.Migration, "migration watch", "", c)
	return err
}

func (r *run) isAddingLogins() bool {
	if !r.isLive() {
		return false
	}
	return r.turnsOn(StageLogins) && r.passInProgress()
}

func decideFailedLogins(in *state.Deciding, c *clusterv1.RecordFailedLogins) (*result, error) {
	in.Routine()

	r, err := readRun(in.Context(), in.Querier(), c.Migration)
	if err != nil || !r.isAddingLogins() {
		return &result{Migration: c.Migration}, err
	}

	for _, l := range c.Logins {
		r.Secure.noteFailedLogin(failedLogin{Address: l.Address, Role: l.Role, Node: c.Node, First: in.Now.UnixMilli(), Last: in.Now.UnixMilli()})
	}
	in.Touch(state.Updated, r.name)
	return r.result(in.Context(), in.Querier())
}

// noteFailedLogin keeps one entry for each address, oldest first.
func (s *securing) noteFailedLogin(l failedLogin) {
	if at := slices.IndexFunc(s.FailedLogins, func(x failedLogin) bool { return x.Address == l.Address }); at >= 0 {
		l.First, l.Role = s.FailedLogins[at].First, cmp.Or(l.Role, s.FailedLogins[at].Role)
		s.FailedLogins = slices.Delete(s.FailedLogins, at, at+1)
	}

	s.FailedLogins = append(s.FailedLogins, l)
	s.FailedLogins = s.FailedLogins[max(len(s.FailedLogins)-maxFailedLogins, 0):]
}

// wrongPasswords names the clients that a node has refused within the quiet period.
func (s step) wrongPasswords() (out []Reason) {
	if !s.addsLogins() {
		return nil
	}

	for _, l := range s.Secure.FailedLogins {
		until := time.UnixMilli(l.Last).Add(max(s.Spec.Quiet, minFailurePause))
		if !s.now.Before(until) || covers(s.Allowed, l.Address) {
			continue
		}

		role := ""
		if l.Role != "" {
			role = fmt.Sprintf(" for the role %q", l.Role)
		}
		out = append(out, Reason{Code: "wrong-password", Since: state.Time(l.First), Except: l.Address, NeedsPerson: true,
			Cause: cause.Cause{Code: cause.WrongPassword, Node: l.Node, Client: l.Address, Detail: role, Time: state.Time(l.Last),
				WayOn: cause.AllowClient, Except: l.Address}})
	}
	return out
}
