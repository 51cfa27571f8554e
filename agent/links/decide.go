package links

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

const (
	// BackFor is how long a peer has to reconnect in each direction that was closed.
	BackFor = 3 * time.Minute
	// lookBack is how often to check whether the peer has reconnected. busyFor is the delay before asking a streaming
	// Cassandra again.
	lookBack = time.Second
	busyFor  = 30 * time.Second
)

// Results of a cycle request.
const (
	ResultDone    = "done"
	ResultLapsed  = "lapsed"
	ResultNotBack = "not-back"
	ResultNotCut  = "not-cut"
)

// View is everything that the next step of a cycle depends on.
type View struct {
	Now time.Time
	// Request is the number of the latest cycle request, or 0. Until is when it expires.
	Request uint64
	Until   time.Time
	Orders  Orders
	// CanCall is true if the agent can make Cassandra call its peers. Called is the last call.
	CanCall bool
	Called  RollCall
	// Closed is why the node forbids changes now: mode, HOLD, freeze, suspension, or a state other than normal.
	Closed Reason
	// Busy is why Cassandra must not be disturbed, as of the time Asked.
	Busy  Reason
	Asked time.Time
	// Uncuttable is why this kernel cannot close connections. Unread is why its table cannot be read.
	Uncuttable, Unread error
	Memory             Memory
	Present            []Link
	// MustReset is true if the host cannot drain connections. Each reset then waits until Spacing, Cassandra's request
	// timeout, has passed since Settled: the arrival of the request at this process, or the return of the previous peer.
	MustReset bool
	Spacing   time.Duration
	Settled   time.Time
}

// Reason is a stable code and a message. The zero value means no reason.
type Reason struct {
	Code    string `json:"code,omitempty"`
	Message string `json:"message,omitempty"`
}

// Step is the kind of an Action.
type Step string

// The kinds of action.
const (
	Rest            Step = "rest"
	Wait            Step = "wait"
	CloseLinks      Step = "cut"    // close the connections of one peer, unless Cassandra is streaming
	CallPeers       Step = "call"   // make Cassandra send a message to its peers
	PeerReconnected Step = "back"   // the peer has reconnected
	Finish          Step = "finish" // the request is finished
)

// Action is a decision and its explanation.
type Action struct {
	Step Step
	Reason
	// Links are the connections to close. Peer is their other end, unless they are with several peers. Addresses are all of its
	// addresses in a redial.
	Peer      netip.Addr
	Addresses []netip.Addr
	Links     []Link
	// Drain is false if they are to be reset.
	Drain bool
	Again time.Time
}

// Decide says what comes next. It is pure.
func Decide(v View) Action {
	m := v.Memory
	if v.Request == 0 || v.Request <= m.Done {
		return Action{Step: Rest}
	}
	finish := func(result, format string, args ...any) Action {
		return Action{Step: Finish, Reason: Reason{result, fmt.Sprintf(format, args...)}}
	}
	wait := func(r Reason, again time.Time) Action { return Action{Step: Wait, Reason: r, Again: again} }
	if v.Unread != nil {
		return finish("links-unread", "%s", v.Unread)
	}
	busy := v.Busy.Code != "" && !v.Orders.Urgent && v.Now.Before(v.Asked.Add(busyFor))
	if m.Cut != nil {
		if ignoredDrain(v, *m.Cut) && v.Closed.Code == "" && !busy {
			return Action{Step: CloseLinks, Peer: m.Cut.Peer, Addresses: m.Cut.Addresses, Links: m.Cut.Links,
				Reason: Reason{"not-drained", "drained connections stayed open, so the agent resets them"}}
		}
		return comeBack(v, *m.Cut)
	}
	if why := v.whyFinished(); why != "" {
		return finish(ResultDone, "%s", why)
	}
	if v.Uncuttable != nil {
		return finish("kernel-cannot-cut", "%s", v.Uncuttable)
	}
	if !v.Until.IsZero() && !v.Now.Before(v.Until) {
		why := "there was not enough time"
		if r := first(v.Closed, v.Busy); r.Code != "" {
			why = r.Message
		}
		return finish(ResultLapsed, "the request expired with %d connections to %d peers left: %s", len(m.Old), len(Peers(m.Old)), why)
	}
	if v.Closed.Code != "" {
		return wait(v.Closed, v.Until)
	}
	if busy {
		return wait(v.Busy, v.Asked.Add(busyFor))
	}
	switch v.Orders.Method {
	case Redial:
		return redial(v)
	case Sweep, Evict:
		return sweep(v)
	}
	peer := Peers(m.Old)[0]
	a := Action{Step: CloseLinks, Peer: peer, Drain: !v.MustReset,
		Reason: Reason{"cycle", fmt.Sprintf("the connections with %s from before the last reload are ended", peer)}}
	for _, o := range m.Old {
		if o.Peer() == peer && len(a.Links) < MaxCut {
			a.Links = append(a.Links, o.Link)
		}
	}
	if v.MustReset {
		return spacedReset(v, a)
	}
	return a
}

// comeBack waits until the closed connections are gone, and until those that the method needs are back.
func comeBack(v View, c Cut) Action {
	left, missing := c.stillOpen(v.Present), missingReturn(v, c)
	// An agent that was stopped has not watched the peer, and has not called it.
	isLate := !v.Now.Before(c.At.Add(BackFor)) && !v.Now.Before(v.Settled.Add(BackFor))

	switch {
	case missing == "" && len(left) == 0:
		return Action{Step: PeerReconnected, Peer: c.Peer, Reason: Reason{"back", "the closed connections have ended"}}
	case isLate && len(left) > 0:
		return Action{Step: Finish, Reason: Reason{ResultNotCut,
			fmt.Sprintf("%d connections with %s are still there after they were ended: %s", len(left), left[0].Peer(), left[0])}}
	case isLate:
		return Action{Step: Finish, Reason: Reason{ResultNotBack, fmt.Sprintf("%s did not come back within %s: %s", c.Peer, BackFor, missing)}}
	case c.Method == Sweep, c.Method == Evict:
		return Action{Step: Wait, Reason: Reason{"closing", "the closed connections deliver their last messages"}, Again: v.Now.Add(lookBack)}
	}

	waits := Reason{"coming-back", fmt.Sprintf("%s has to come back before the next peer's turn", c.Peer)}
	if len(left) == 0 && isCallDue(v, c) {
		return Action{Step: CallPeers, Reason: waits}
	}
	return Action{Step: Wait, Reason: waits, Again: v.Now.Add(lookBack)}
}

// missingReturn says what a cut still waits for, or returns "". Peer by peer, that is a new connection in each direction that was closed.
func missingReturn(v View, c Cut) string {
	switch c.Method {
	case Sweep, Evict:
		return ""
	case Redial:
		return missingRedial(v, c)
	}
	if isStranger(v, c) {
		return ""
	}

	for _, outbound := range []bool{true, false} {
		was := slices.ContainsFunc(c.Links, func(l Link) bool { return l.Outbound == outbound })
		is := slices.ContainsFunc(v.Present, func(l Link) bool {
			return l.Peer() == c.Peer && l.Outbound == outbound && !v.old(l) && !slices.ContainsFunc(c.Links, l.same)
		})
		if was && !is && !spared(v, c, outbound) {
			return map[bool]string{true: "no connection to it", false: "no connection from it"}[outbound]
		}
	}
	return missingInstance(v, c)
}

// missingInstance keeps one node from standing in for another at the same address. An inbound connection does not show which of
// them opened it, so all must answer a call.
func missingInstance(v View, c Cut) string {
	closed, open := dialledPorts(c.Links, c.Peer), dialledPorts(v.Present, c.Peer)
	for _, port := range closed {
		if !slices.Contains(open, port) && !spared(v, c, true) {
			return fmt.Sprintf("no connection to its port %d", port)
		}
	}

	haveAnswered := !v.Called.At.Before(c.At) && !slices.Contains(v.Called.Silent, c.Peer)
	if len(closed) > 1 && v.CanCall && !haveAnswered {
		return "no answer from one of the nodes at that address"
	}
	return ""
}

func (v View) old(l Link) bool {
	return slices.ContainsFunc(v.Memory.Old, func(o Old) bool { return o.same(l) })
}

func first(all ...Reason) Reason {
	for _, r := range all {
		if r.Code != "" {
			return r
		}
	}
	return Reason{}
}

// Peers returns the distinct remote addresses, sorted.
func Peers(old []Old) (out []netip.Addr) {
	for _, o := range old {
		out = append(out, o.Peer())
	}
	slices.SortFunc(out, netip.Addr.Compare)
	return slices.Compact(out)
}
