package setup

import (
	"maps"
	"strings"
	"testing"
)

func TestTheServiceGetsTheProxyOfTheShell(t *testing.T) {
	const proxy = "http://ada:secret@proxy.test:3128"
	type variables = map[string]string

	for name, c := range map[string]struct {
		shell, want variables
		isKept      bool
	}{
		"in capitals":     {shell: variables{"HTTPS_PROXY": proxy}, want: variables{"HTTPS_PROXY": proxy}},
		"in lower case":   {shell: variables{"https_proxy": proxy, "no_proxy": ".test"}, want: variables{"HTTPS_PROXY": proxy, "NO_PROXY": ".test"}},
		"removed by sudo": {shell: variables{"NO_PROXY": ".test"}, isKept: true},
		"emptied":         {shell: variables{"HTTPS_PROXY": ""}},
	} {
		d, ok := proxyDropIn(func(name string) (string, bool) {
			value, isSet := c.shell[name]
			return value, isSet
		})

		if ok == c.isKept {
			t.Errorf("%s: got a change: %t, want %t", name, ok, !c.isKept)
		}
		if !maps.Equal(d.Environment, c.want) {
			t.Errorf("%s: got %v, want %v", name, d.Environment, c.want)
		}
		if strings.Contains(d.Text, "secret") || strings.Contains(d.Text, d.EnvironmentPath()) != (c.want != nil) {
			t.Errorf("%s: got the drop-in %q, want only the path of the variables", name, d.Text)
		}
	}
}
