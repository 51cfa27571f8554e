//go:build linux

package main

import (
	"testing"
	"time"
)

func TestARotationThatWasLostOrIgnoredIsFound(t *testing.T) {
	at := time.Unix(1000, 0)
	done := []issuer{{Name: "a", State: "retired"}, {Name: "b", State: active}}
	for name, c := range map[string]struct {
		issuers []issuer
		signed  signature
		holds   bool
	}{
		"the old CA signed before": {done, signature{"c", "a", at.Add(-time.Second)}, true},
		"the new CA signs":         {done, signature{"c", "b", at.Add(time.Second)}, true},
		"the old CA signs on":      {done, signature{"c", "a", at.Add(time.Second)}, false},
		"the new CA is lost":       {done[:1], signature{}, false},
		"the old CA is active":     {[]issuer{{Name: "a", State: active}, done[1]}, signature{}, false},
	} {
		if err := rotated([]rotation{{"a", "b", at}}, c.issuers, []signature{c.signed}); (err == nil) != c.holds {
			t.Errorf("%s: %v", name, err)
		}
	}
}
