package tlschange

import "testing"

func TestARaisedNodeWritesOptionalOutIfTheOthersDo(t *testing.T) {
	required := []string{InternodeTLS, LoginsRequired}
	node := Settings{Authenticator: NoLogins, Internode: Internode{Mode: "all", OptionalUnset: true}}

	for _, want := range []bool{false, true} {
		others := Settings{Authenticator: Passwords, Internode: Internode{Mode: "all", OptionalUnset: want}}
		if got := node.Raised(required, others).Internode.OptionalUnset; got != want {
			t.Errorf("optional is unset: got %t, want %t as on the other nodes", got, want)
		}
	}
}
