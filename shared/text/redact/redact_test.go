package redact

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
)

const (
	cert = "-----BEGIN CERTIFICATE-----\nQ0VSVA==\n-----END CERTIFICATE-----\n"
	key  = "-----BEGIN EC PRIVATE KEY-----\nU0VDUkVU\n-----END EC PRIVATE KEY-----\n"
)

func TestTheOutputOfAProgramLosesItsSecrets(t *testing.T) {
	for text, want := range map[string]string{
		"GET https://ada:hunter2@dns.example/add failed": "GET https://… failed",
		"GET https://dns.example/add?token=hunter2: 403": "GET https://dns.example/… 403",
		"+ DNS_API_KEY=hunter2 lego run":                 "+ DNS_API_KEY=… lego run",
		`got {"password": "hunter 2", "user": "ada"}`:    `got {"password": …, "user": "ada"}`,
		"Authorization: Basic aHVudGVyMg== refused":      "Authorization: Basic … refused",
		"+ step ca sign --token hunter2 n1.csr":          "+ step ca sign --token … n1.csr",
		"+ curl -u ada:hunter2 ca.example":               "+ curl -u ada:… ca.example",
		"bad hvs.CAESIJ0123456789abcdef":                 "bad hvs.…",
		"read " + key:                                    "read -----BEGIN EC PRIVATE KEY-----…",
		"the CA refuses n1.example: no such zone":        "the CA refuses n1.example: no such zone",
	} {
		if got := Output(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestADocumentLosesOnlyItsPrivateKeys(t *testing.T) {
	wrap := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	document := func(s string) string {
		out, _ := json.Marshal(map[string]any{"reason": `a "<b>"`, "root": []string{s}})
		return string(out)
	}

	for name, c := range map[string]struct{ text, want string }{
		"no key":         {"subject=Root\n" + cert, "subject=Root\n" + cert},
		"key first":      {key + cert + cert, cert + cert},
		"a dump of it":   {"priv: 53:45\n" + cert + key, cert},
		"no end":         {key[:40] + cert, cert},
		"base64":         {wrap(wrap(cert + key)), wrap(wrap(cert))},
		"UTF-16, base64": {wrap(strings.Join(strings.Split(cert+key, ""), "\x00")), wrap(cert)},
	} {
		if got := string(PrivateKeys([]byte(document(c.text)))); got != document(c.want) {
			t.Errorf("%s: got %s, want %s", name, got, document(c.want))
		}
	}

	if got := string(PrivateKeys([]byte(document(key)))); !strings.Contains(got, "a private key with SHA-256") {
		t.Errorf("only a key: got %s, want its hash", got)
	}
}
