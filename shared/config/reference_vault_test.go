package config_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/config"
)

func TestAnIncompleteVaultReferenceShowsTheForm(t *testing.T) {
	for _, text := range []string{"vault://secret/csm/hsm", "vault:secret/csm/hsm#pin"} {
		if _, err := config.ParseReference(text); err == nil || !strings.Contains(err.Message, "vault://MOUNT/PATH#FIELD") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
