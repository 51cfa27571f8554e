package profile

import (
	"strings"
	"testing"
)

func TestEveryBuiltInProfileIsGoodAndHasSources(t *testing.T) {
	for _, name := range Names() {
		p, err := Read(name)
		if err != nil {
			t.Error(err)
		}
		for _, n := range p.Notes {
			if !strings.HasPrefix(n.Source, "https://") {
				t.Errorf("%s: %q has no source", name, n.Text)
			}
		}
	}
}

func TestABadProfileNamesItsFault(t *testing.T) {
	const good = "name: X\nsessions: 2\ntimeout: 1s\n"
	for text, want := range map[string]string{
		good: "", "\ufeff" + strings.ReplaceAll(good, "\n", "\r\n"): "",
		good + "sesions: 3":                                        "sesions",
		"name: X\ntimeout: 1s":                                     "sessions is 0",
		"name: X\nsessions: 2":                                     "timeout is 0s",
		good + "throttled: [CKR_SLOW]":                             "CKR_SLOW",
		good + "private_key: {CKA_EXTRACTABLE: true}":              "never leave",
		good + "private_key: {CKA_SIGN: maybe}":                    "maybe",
		good + "public_key: {CKA_LOUD: true}":                      "CKA_LOUD",
		good + "key_wrap: 0x80002171\nthrottled: CKR_DEVICE_ERROR": "",
		good + "private_key: {CKA_EXTRACTABLE: True}":              "my.yaml:4: private_key.CKA_EXTRACTABLE: keys of CAs never leave",
		good + "environment: [DEBUG]":                              "my.yaml:4: environment[0]: ",
		good + "---\nsessions: 3":                                  "my.yaml:4: a second YAML document",
		"\tname: X":                                                "tab",
	} {
		if _, err := parse("my.yaml", []byte(text)); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
