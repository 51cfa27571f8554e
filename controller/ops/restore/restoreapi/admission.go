package restoreapi

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/restore"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// header is "held" or "rehearsal" in the responses of such a system. The web interface shows its notice by it, so its
// requests, which carry webHeader, get no warning.
const header, webHeader = "CSM-Restored", "CSM-CSRF"

// rehearsedOperations are the writes that a rehearsal allows besides logins. None of them signs a certificate or has an effect
// outside the copy.
var rehearsedOperations = strings.Fields(`canI explainAccess verifySystem finalizeUpgrade buildCRLs exportCertificate
	changeOwnPassword beginTOTP confirmTOTP createLoginLink`)

func (s api) admit(ctx context.Context, c *rest.Call, next func() error) error {
	login := strings.HasPrefix(c.Path, "/v1/auth")
	if s.Rehearsal && c.Method != http.MethodGet && !login && !slices.Contains(rehearsedOperations, c.Operation) {
		return restored.ErrRehearsal()
	}
	if s.Rehearsal || login {
		return next()
	}
	held, err := s.isHeld(ctx)
	switch refused := slices.Contains(s.refused, c.Operation); {
	case refused && err != nil:
		return err
	case refused && held:
		return restored.ErrLocked()
	case held:
		c.AddHeader(header, "held")
		if !strings.HasSuffix(c.Operation, "Restore") && c.Header(webHeader) == "" {
			rest.AddWarning(ctx, "the system was restored, and unfinished work waits: "+restored.Remedy)
		}
	}
	return next()
}

// holdResources change when a hold begins or ends. A new era creates its controllers again.
var holdResources = []string{resource.Controller(""), restore.Name}

// isHeld is cached, because every request asks.
func (s api) isHeld(ctx context.Context) (bool, error) {
	return s.held.Get(s.Store, holdResources, func(bool) (bool, error) { return restored.IsHeld(ctx, s.Store) })
}

// MarkRehearsal makes every response say that it comes from a rehearsal, also one before the login.
func MarkRehearsal(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(header, "rehearsal")
		if r.Header.Get(webHeader) == "" {
			w.Header().Add(plan.WarningHeader, "REHEARSAL: this is a read-only copy from a backup, not the real system")
		}
		next.ServeHTTP(w, r)
	})
}
