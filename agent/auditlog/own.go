package auditlog

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// maxOwnAttempts bounds the attempts whose entries never came, as on a node without an audit log.
const maxOwnAttempts = 32

// OwnAttempts keeps the agent's attempts on protections out of the security events. Each attempt excuses one entry from this host
// and from its own time, so nobody can hide further ones behind it. It is safe for concurrent use.
type OwnAttempts struct {
	mu   sync.Mutex
	open []*ownAttempt
}

type ownAttempt struct {
	protection string
	host       netip.Addr
	// end is zero while the attempt lasts.
	begin, end time.Time
}

// Begin announces an attempt on the node with that address.
func (o *OwnAttempts) Begin(protection string, host netip.Addr, now func() time.Time) (done func()) {
	end := o.begin(protection, host, now)
	return func() { end(true) }
}

// BeginLogin announces a login with a password that the controllers may have replaced since it last worked.
func (o *OwnAttempts) BeginLogin(role string, host netip.Addr, now func() time.Time) (done func(isRefused bool)) {
	return o.begin(loginOf(role), host, now)
}

func loginOf(role string) string { return "login of " + role }

func (o *OwnAttempts) begin(protection string, host netip.Addr, now func() time.Time) (done func(leavesEntry bool)) {
	o.mu.Lock()
	defer o.mu.Unlock()

	a := &ownAttempt{protection: protection, host: host, begin: now().Truncate(time.Millisecond)}
	o.open = append(o.open[max(len(o.open)+1-maxOwnAttempts, 0):], a)
	return func(leavesEntry bool) {
		o.mu.Lock()
		defer o.mu.Unlock()
		if a.end = now(); !leavesEntry {
			o.open = slices.DeleteFunc(o.open, func(other *ownAttempt) bool { return other == a })
		}
	}
}

// excuses reports whether the entry is that of an attempt, which is then used up.
func (o *OwnAttempts) excuses(e entry) bool {
	protection := protectionTriedBy(e)
	if o == nil || protection == "" {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()

	client, _ := netip.ParseAddr(e.client) // an invalid address matches nothing
	i := slices.IndexFunc(o.open, func(a *ownAttempt) bool {
		return a.protection == protection && (client.IsLoopback() || client == a.host) &&
			!e.time.Before(a.begin) && (a.end.IsZero() || !e.time.After(a.end))
	})
	if i >= 0 {
		o.open = slices.Delete(o.open, i, i+1)
	}
	return i >= 0
}

func protectionTriedBy(e entry) string {
	switch e.kind {
	case "LOGIN_ERROR":
		m := loginName.FindStringSubmatch(e.operation)
		if m == nil || m[1] == nodeconfig.DefaultRole {
			return nodeconfig.NoDefaultPassword
		}
		return loginOf(m[1])
	case "UNAUTHORIZED_ATTEMPT":
		if m := missingPermission.FindStringSubmatch(e.operation); m != nil && m[2] == "table system_auth.roles" {
			return nodeconfig.PermissionsChecked
		}
	}
	return ""
}
