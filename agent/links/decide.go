package links

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

const (
	// BackFor is how long a peer has to reconnect in each direction that was closed. An idle ring connects only when
	// gossip picks the peer, which takes a minute with a hundred nodes.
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
	// timeout, has passed since Settled: the arrival of the request, or the return of the previous peer.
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
	PeerReconnected Step = "back"   // the peer has reconnected
	Finish          Step = "finish" // the request is finished
)

// Action is a decision and its explanation.
type Action struct {
	Step Step
	Reason
	// Peer and Links name the connections that End closes.
	Peer  netip.Addr
	Links []Link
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
	busy := v.Busy.Code != "" && v.Now.Before(v.Asked.Add(busyFor))
	if m.Cut != nil {
		if ignoredDrain(v, *m.Cut) && v.Closed.Code == "" && !busy {
			return Action{Step: CloseLinks, Peer: m.Cut.Peer, Links: m.Cut.Links,
				Reason: Reason{"not-drained", fmt.Sprintf("drained connections with %s stayed open, so the agent resets them", m.Cut.Peer)}}
		}
		return comeBack(v, *m.Cut)
	}
	if len(m.Old) == 0 {
		return finish(ResultDone, "no connection from before the last reload is left")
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

// comeBack waits for a new connection in each direction that was closed, before the next peer is handled.
func comeBack(v View, c Cut) Action {
	var missing, left []string
	for _, outbound := range []bool{true, false} {
		was := slices.ContainsFunc(c.Links, func(l Link) bool { return l.Outbound == outbound })
		is := slices.ContainsFunc(v.Present, func(l Link) bool {
			return l.Peer() == c.Peer && l.Outbound == outbound && !v.old(l) && !slices.ContainsFunc(c.Links, l.same)
		})
		if was && !is && !spared(v, c, outbound) {
			missing = append(missing, map[bool]string{true: "to it", false: "from it"}[outbound])
		}
	}
	for _, l := range c.Links {
		if slices.ContainsFunc(v.Present, l.same) {
			left = append(left, l.String())
		}
	}
	switch {
	case len(missing) == 0 && len(left) == 0:
		return Action{Step: PeerReconnected, Peer: c.Peer, Reason: Reason{"back", fmt.Sprintf("%s has come back", c.Peer)}}
	case v.Now.Before(c.At.Add(BackFor)):
		return Action{Step: Wait,
			Reason: Reason{"coming-back", fmt.Sprintf("%s has to come back before the next peer's turn", c.Peer)},
			Again:  v.Now.Add(lookBack)}
	case len(left) > 0:
		return Action{Step: Finish,
			Reason: Reason{ResultNotCut,
				fmt.Sprintf("%d connections with %s are still there after they were ended: %s", len(left), c.Peer, left[0])}}
	}
	return Action{Step: Finish,
		Reason: Reason{ResultNotBack, fmt.Sprintf("%s did not come back within %s: no connection %s", c.Peer, BackFor, missing[0])}}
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
