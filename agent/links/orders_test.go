package links_test

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/links"
)

func peers(last ...byte) (all []netip.Addr) {
	for _, b := range last {
		all = append(all, netip.AddrFrom4([4]byte{10, 0, 0, b}))
	}
	return all
}

// orderedView has an old connection in each direction with the peers 2, 3 and 4.
func orderedView(orders links.Orders) links.View {
	now := time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC)
	v := links.View{Now: now, Request: 5, Until: now.Add(time.Hour), Orders: orders, CanCall: true, Spacing: 5 * time.Second,
		Present: []links.Link{in(2, 1), out(2, 2), in(3, 3), out(3, 4), in(4, 5), out(4, 6)}}
	for _, l := range v.Present {
		v.Memory.Old = append(v.Memory.Old, links.Old{Link: l})
	}
	return v
}

type orderCase struct {
	change    func(*links.View)
	step      links.Step
	code      string
	wantLinks []links.Link
}

func checkOrders(t *testing.T, orders links.Orders, cases map[string]orderCase) {
	t.Helper()
	for name, c := range cases {
		v := orderedView(orders)
		c.change(&v)

		got := links.Decide(v)
		if got.Step != c.step || got.Code != c.code || !slices.Equal(got.Links, c.wantLinks) {
			t.Errorf("%s: got %s %s %v (%s), want %s %s %v", name, got.Step, got.Code, got.Links, got.Message, c.step, c.code, c.wantLinks)
		}
	}
}

func TestARedialClosesOnlyItsOwnLinksAndNeedsAnAnswer(t *testing.T) {
	closed := func(ago time.Duration, silent []netip.Addr, present ...links.Link) func(*links.View) {
		return func(v *links.View) {
			v.Memory.Cut = &links.Cut{Request: 5, Method: links.Redial, Peer: peers(3)[0], Addresses: peers(3, 4), Links: []links.Link{out(3, 4)},
				At: v.Now.Add(-ago)}
			v.Present, v.Called = present, links.RollCall{At: v.Now, Silent: silent}
		}
	}
	uncalled := func(change func(*links.View)) func(*links.View) {
		return func(v *links.View) {
			change(v)
			v.Called = links.RollCall{}
		}
	}
	failedCall := func(ago time.Duration, open ...links.Link) func(*links.View) {
		return func(v *links.View) {
			closed(time.Minute, nil, out(3, 9))(v)
			v.Called = links.RollCall{At: v.Now.Add(-ago), Failed: true, Open: open}
		}
	}
	restarted := func(v *links.View) {
		uncalled(closed(time.Hour, nil, out(3, 9)))(v)
		v.Settled = v.Now
	}
	after := func(request uint64, redials int) func(*links.View) {
		return func(v *links.View) { v.Memory.RedialsOf, v.Memory.Redials = request, redials }
	}
	first := []links.Link{out(3, 4), out(4, 6)}

	checkOrders(t, links.Orders{Method: links.Redial, Groups: [][]netip.Addr{peers(3, 4), peers(2)}}, map[string]orderCase{
		"the first peer, at both addresses":  {func(*links.View) {}, links.CloseLinks, "redial", first},
		"the second peer":                    {after(5, 1), links.CloseLinks, "redial", []links.Link{out(2, 2)}},
		"all peers":                          {after(5, 2), links.Finish, "done", nil},
		"the peers of an earlier request":    {after(4, 2), links.CloseLinks, "redial", first},
		"the old link is still open":         {uncalled(closed(time.Second, nil, out(3, 4))), links.Wait, "coming-back", nil},
		"a quiet peer is called at once":     {uncalled(closed(0, nil)), links.CallPeers, "coming-back", nil},
		"a socket without an answer":         {closed(time.Second, peers(3), out(3, 9)), links.Wait, "coming-back", nil},
		"an answer and a link from the peer": {closed(time.Second, nil, in(3, 9)), links.Wait, "coming-back", nil},
		"an answer and a link to it":         {closed(time.Second, peers(2), out(4, 9)), links.PeerReconnected, "back", nil},
		"no answer in time":                  {closed(links.BackFor, peers(3), out(3, 9)), links.Finish, "not-back", nil},
		"the agent was stopped for long":     {restarted, links.CallPeers, "coming-back", nil},
		"no nodetool, and a young socket":    {failedCall(time.Second, out(3, 9)), links.Wait, "coming-back", nil},
		"no nodetool, and another attempt":   {failedCall(5*time.Second, out(3, 8)), links.Wait, "coming-back", nil},
		"no nodetool, and a lasting socket":  {failedCall(5*time.Second, out(3, 9)), links.PeerReconnected, "back", nil},
	})
}

func TestASweepTakesOneRackAtATimeAndAwaitsNoRedial(t *testing.T) {
	racks := links.Orders{Method: links.Sweep, Urgent: true, Groups: [][]netip.Addr{peers(9), peers(2, 3), peers(8)}}
	firstRack := []links.Link{in(2, 1), out(2, 2), in(3, 3), out(3, 4)}
	closed := func(present ...links.Link) func(*links.View) {
		return func(v *links.View) {
			v.Memory.Cut, v.Present = &links.Cut{Request: 5, Method: links.Sweep, Links: firstRack, At: v.Now, Drained: true}, present
		}
	}

	checkOrders(t, racks, map[string]orderCase{
		"the first rack with old links": {func(*links.View) {}, links.CloseLinks, "sweep", firstRack},
		"Cassandra streams": {func(v *links.View) { v.Busy, v.Asked = links.Reason{Code: "streaming"}, v.Now }, links.CloseLinks, "sweep",
			firstRack},
		"a freeze":                       {func(v *links.View) { v.Closed.Code = "frozen" }, links.Wait, "frozen", nil},
		"just after another rack":        {func(v *links.View) { v.Settled = v.Now }, links.Wait, "spacing", nil},
		"a link still delivers":          {closed(out(3, 4)), links.Wait, "closing", nil},
		"all are gone, and none is back": {closed(), links.PeerReconnected, "back", nil},
		"only other racks are left":      {func(v *links.View) { v.Memory.Old = v.Memory.Old[4:] }, links.Finish, "done", nil},
		"without groups": {func(v *links.View) { v.Orders.Groups, v.Memory.Old = nil, v.Memory.Old[4:] }, links.CloseLinks, "sweep",
			[]links.Link{in(4, 5), out(4, 6)}},
	})
}

func TestAnEvictionClosesOnlyTheLinksOfOtherAddresses(t *testing.T) {
	stranger := []links.Link{in(4, 5), out(4, 6)}
	checkOrders(t, links.Orders{Method: links.Evict, Groups: [][]netip.Addr{peers(2), peers(3)}}, map[string]orderCase{
		"a stranger":        {func(*links.View) {}, links.CloseLinks, "sweep", stranger},
		"Cassandra streams": {func(v *links.View) { v.Busy, v.Asked = links.Reason{Code: "streaming"}, v.Now }, links.Wait, "streaming", nil},
		"the stranger is not awaited": {func(v *links.View) {
			v.Memory.Cut, v.Present = &links.Cut{Request: 5, Method: links.Evict, Links: stranger, At: v.Now}, v.Present[:4]
		}, links.PeerReconnected, "back", nil},
		"only members, on a host that cannot close any": {func(v *links.View) {
			v.Memory.Old, v.Uncuttable = v.Memory.Old[:4], links.ErrUncuttable("a pod")
		}, links.Finish, "done", nil},
	})
}

func TestPeerByPeerCallsAPeerThatStaysQuiet(t *testing.T) {
	closed := func(ago time.Duration) func(*links.View) {
		return func(v *links.View) {
			v.Memory.Cut = &links.Cut{Request: 5, Peer: peers(2)[0], Links: v.Present[:2], At: v.Now.Add(-ago)}
			v.Present, v.Memory.Old = v.Present[2:], v.Memory.Old[2:]
		}
	}

	checkOrders(t, links.Orders{}, map[string]orderCase{
		"a busy peer needs no call": {closed(time.Second), links.Wait, "coming-back", nil},
		"a quiet one":               {closed(3 * time.Second), links.CallPeers, "coming-back", nil},
	})
}

func TestPeerByPeerDoesNotAwaitAnAddressThatTheRingCanSpare(t *testing.T) {
	called := func(call links.RollCall, closed ...links.Link) func(*links.View) {
		return func(v *links.View) {
			v.Memory.Cut = &links.Cut{Request: 5, Peer: peers(9)[0], Links: closed, At: v.Now.Add(-5 * time.Second)}
			v.Called, v.Called.At = call, v.Now
		}
	}

	checkOrders(t, links.Orders{}, map[string]orderCase{
		"all members answer":       {called(links.RollCall{}, in(9, 7)), links.PeerReconnected, "back", nil},
		"a member is silent":       {called(links.RollCall{Silent: peers(2)}, in(9, 7)), links.Wait, "coming-back", nil},
		"nodetool failed":          {called(links.RollCall{Failed: true}, in(9, 7)), links.Wait, "coming-back", nil},
		"Cassandra had dialled it": {called(links.RollCall{}, in(9, 7), out(9, 8)), links.Wait, "coming-back", nil},
	})
}
