package rest

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// AnsweredAtAnyAge lists the reads that Limits.ReadAge does not refuse. Public routes, such as health, never ask for the age.
var AnsweredAtAnyAge = []string{
	// The status, and what csm and the web interface need to show it.
	"getSystem", "getDiagnosis", "listControllers", "getController", "listRegions", "getRegion", "whoami", "openStream",
	// Revocation lists have their own limit, pki_max_state_age. csm finds them through their authority.
	"listCRLs", "downloadCRL", "getAuthority",
	// Custodians open sealed controllers before there is a quorum.
	"listKeks",
}

// reportAge sets the header CSM-Age, and refuses a read of a state that is older than the limit.
func (s *API) reportAge(r *http.Request, w http.ResponseWriter, operationID string) error {
	isLimited := s.Limits.ReadAge > 0 && needsRecentState(r, operationID)
	if isLimited {
		if err := s.awaitFirstLeader(r.Context()); err != nil {
			return err
		}
	}

	age := s.Quorum.Age()
	if RequestOf(r.Context()).unconfirmed.Load() == nil { // the quorum has just confirmed the state
		age = 0
	}
	w.Header().Set(HeaderAge, staleness.Format(age))

	if !isLimited {
		return nil
	}
	return s.checkAge(age)
}

func needsRecentState(r *http.Request, operationID string) bool {
	if r.Method != http.MethodGet || slices.Contains(AnsweredAtAnyAge, operationID) {
		return false
	}
	sub, ok := r.Context().Value(subscriptionKey{}).(*subscription)
	return !ok || !sub.namesOnly()
}

// awaitFirstLeader keeps a controller that has just started from refusing reads during an ordinary election.
func (s *API) awaitFirstLeader(ctx context.Context) error {
	u := RequestOf(ctx).unconfirmed.Load()
	if u == nil || s.Quorum.Age() != staleness.Unknown {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, staleness.OldAfter)
	defer cancel()
	if s.catchUp(ctx) == nil {
		return s.authorizeAgain(u)
	}
	return nil
}

func (s *API) checkAge(age time.Duration) error {
	if s.Limits.ReadAge == 0 || age <= s.Limits.ReadAge {
		return nil
	}
	return fault.New(fault.Unavailable, "read-too-old", "%s; limits.max_read_age allows %s",
		staleness.Describe(s.Name, age), s.Limits.ReadAge).
		Do("ask another controller; `csm status` shows which ones this controller cannot reach")
}

// keepAlive sends the periodic bookmark. An error ends the watch.
// A watch of names carries no data, so it outlasts the limit: the web interface learns the age from it.
func (st *stream) keepAlive() error {
	if err := st.checkAge(st.Quorum.Age()); err != nil && !st.namesOnly() {
		_ = st.event(errorEvent(st.since, err)) // the client may already be gone
		return err
	}
	return st.event(st.bookmark())
}

// bookmark says so if the state is old.
func (st *stream) bookmark() Event {
	e := Event{Type: "BOOKMARK", Revision: st.since}
	if age := st.Quorum.Age(); staleness.IsOld(age) {
		e.Age = staleness.Format(age)
	}
	return e
}
