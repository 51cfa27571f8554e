package trustrule

import (
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestPatternsMatchWholeValues(t *testing.T) {
	for _, test := range []struct {
		pattern, value string
		want           bool
	}{
		{"acme/orders", "acme/orders", true}, {"acme/orders", "acme/orders2", false}, {"a.c", "abc", false},
		{"acme/*", "acme/a/b", true}, {"acme/*", "x/acme/a", false}, {"*:main", "a:main2", false},
		{"a*b*c", "a1b2c", true}, {"a*b*c", "a1c", false}, {"ab*ba", "aba", false},
	} {
		if matches(test.pattern, test.value) != test.want {
			t.Errorf("%+v", test)
		}
	}
}

func TestARuleMustNotAcceptStrangers(t *testing.T) {
	const github, own = "https://token.actions.githubusercontent.com", "https://ci.example.com"
	for _, test := range []struct {
		issuer, claim string
		values        []string
		reason        string
	}{
		{github, "repository", []string{"acme/*"}, ""},
		{github, "sub", []string{"repo:acme/orders:*"}, ""},
		{github, "sub", []string{"repo:*"}, "rule-too-wide"},
		{github, "repository", []string{"acme/orders", "acme*"}, "rule-too-wide"},
		{github, "ref", []string{"refs/heads/main"}, "rule-too-wide"},
		{github + "/", "ref", []string{"refs/heads/main"}, "bad-issuer"},
		{own, "ref", []string{"main"}, ""},
		{own, "sub", []string{"*"}, "rule-too-wide"},
		{own, "aud", []string{"csm"}, "rule-too-wide"},
		{own, "sub", []string{""}, "bad-claim"},
		{"http://ci.example.com", "sub", []string{"a"}, "bad-issuer"},
	} {
		err := Spec{Issuer: test.issuer, Audience: "csm", TTL: DefaultTTL, Claims: map[string][]string{test.claim: test.values}}.Check()
		if (test.reason == "") != (err == nil) || err != nil && !fault.HasReason(err, test.reason) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
