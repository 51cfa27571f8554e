package main

import (
	"io"
	"strings"
	"testing"
)

// Every case fails before a keeper is opened, so no SDK looks for credentials. test/interop/kms tests AWS.
func TestBadUsageIsRefused(t *testing.T) {
	for want, args := range map[string][]string{
		"usage: csm-kms":   {"seal", "awskms://alias/csm"},
		"must begin with":  {"wrap", "base64key://"},
		"three slashes":    {"wrap", "awskms://arn:aws:kms:eu-west-1:1:key/a"},
		"name the version": {"wrap", "azurekeyvault://a.vault.azure.net/keys/csm"},
		"the input must":   {"unwrap", "awskms://alias/csm"},
	} {
		code, err := run(t.Context(), args, strings.NewReader(""), io.Discard)
		if code != exitUsage || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %d and %v, want %d and %q", args, code, err, exitUsage, want)
		}
	}
}

func TestTheKeysOfTheUsageAreAccepted(t *testing.T) {
	for _, key := range strings.Fields(usage[strings.Index(usage, "awskms"):]) {
		if err := checkKey(key); err != nil {
			t.Errorf("%s: got %v, want no error", key, err)
		}
	}
}
