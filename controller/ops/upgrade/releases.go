package upgrade

import (
	"regexp"
	"strings"
)

// earlyReleases call themselves by their commit, shortened to seven digits or more. Those from 1.0.0 on do so if
// `make build` built them.
var earlyReleases = []struct{ number, commit string }{
	{"0.1", "92579f9a68a0f3275188752342f3aef2f3e1ab10"},
	{"0.2", "0e8e2e3043163fb191a2e62b586cdf70f14133b8"},
	{"0.3", "18a3b2831fa4f9a0f3f9290b44d3a5e134c2d9fe"},
	{"0.4", "4038dbab054626ee09be9b105fdb7f2f98615279"},
	{"0.5", "0548a253ab9459103ccf44b6a30b4f3258fa3075"},
	{"1.0.0", "4859acb8e8a6e93da28e6129aed996495f3dd111"},
	{"1.1.0", "9231b420525471de73ecd6c286b7cde4f8e663dc"},
}

var commitWord = regexp.MustCompile(`\b[0-9a-f]{7,40}\b[-+\w]*`)

// NumberReleases replaces the commits of early releases in a text by their numbers. Other builds keep their names.
func NumberReleases(text string) string {
	return commitWord.ReplaceAllStringFunc(text, func(word string) string {
		for _, r := range earlyReleases {
			if strings.HasPrefix(r.commit, word) {
				return r.number
			}
		}
		return word
	})
}
