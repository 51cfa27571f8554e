package nodeconfig

import (
	"slices"
	"testing"
)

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

func TestEachProtectionIsDeclaredWhole(t *testing.T) {
	earlier := []string{""}
	for _, p := range AllProtections {
		if !slices.Contains(earlier, p.Needs) {
			t.Errorf("%s needs %q, want an earlier row", p.Name, p.Needs)
		}
		earlier = append(earlier, p.Name)

		if got, want := p.Loss != "" && p.Proof != "", p.TryEvery != 0; got != want {
			t.Errorf("%s has texts for its attempt: got %t, want %t", p.Name, got, want)
		}
		if p.has == nil {
			continue
		}

		if has, _ := Secured().Has(p.Name); has == p.IsExtra {
			t.Errorf("a secured ring has %s: got %t, want %t", p.Name, has, !p.IsExtra)
		}

		model := Secured()
		model.SSLStoragePort = "7000"
		p.raise(&model, model)
		if has, _ := Secured(p.Name).Raised([]string{p.Name}, model).Has(p.Name); !has {
			t.Errorf("a repair does not bring back %s", p.Name)
		}
		if has, _ := Secured(p.Name).Has(p.Name); has {
			t.Errorf("a ring that is secured without %s has it", p.Name)
		}
	}
}

func TestEachOptionCrossesTheNetworkAndChangesOnlyBetweenItsValues(t *testing.T) {
	for _, o := range Options {
		for value := range o.written {
			s := Shipped()
			o.Set(&s, value)
			if got := FromProto(s.Proto()); *got != s {
				t.Errorf("%s: got %+v, want %+v", o.Key, *got, s)
			}
			if err := Check(Shipped(), s); err != nil {
				t.Errorf("%s becomes %q: got %v, want no error", o.Key, value, err)
			}
		}

		own := Shipped()
		o.Set(&own, "OPERATORS")
		if Check(own, Shipped()) == nil || Check(Shipped(), own) == nil {
			t.Errorf("%s may change from or to a value of the operator's, want a refusal", o.Key)
		}
		if !slices.Contains(ProtectionNamed(o.Protection).TopKeys(), o.Key) {
			t.Errorf("%s comes back with no protection", o.Key)
		}
	}
}
