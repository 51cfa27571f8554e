package nonce

import (
	"context"
	"errors"
	"testing"

	"google.golang.org/grpc"
)

type unreachable struct{}

func (unreachable) Peers() []string { return []string{"csm2"} }
func (unreachable) Dial(context.Context, string) (grpc.ClientConnInterface, error) {
	return nil, errors.New("down")
}

func TestANonceWorksOnceAndWithinTheWindow(t *testing.T) {
	n := New("csm1", unreachable{})
	used, old, kept := n.Issue(), n.Issue(), n.Issue()
	if !n.Redeem(t.Context(), used) || n.Redeem(t.Context(), used) {
		t.Error("a nonce must work exactly once")
	}
	for range window - 1 {
		n.Issue()
	}
	for why, nonce := range map[string]string{"used, and its bit is taken again": used, "too old": old, "empty": "",
		"from before a restart": New("csm1", nil).Issue(), "of an unreachable controller": New("csm2", nil).Issue(),
		"of an unknown controller": New("csm3", nil).Issue()} {
		if n.Redeem(t.Context(), nonce) {
			t.Errorf("accepted a nonce that is %s", why)
		}
	}
	if !n.Redeem(t.Context(), kept) {
		t.Error("the oldest nonce of the window was refused")
	}
}
