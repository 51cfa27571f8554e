package vault

import (
	"testing"

	"github.com/hashicorp/vault/api"
)

// What the real server of the other tests does not answer.
func TestRareAnswersAreExplained(t *testing.T) {
	for _, c := range []struct {
		status    int
		said      string
		reason    string
		elsewhere bool
	}{
		{500, "storage is gone", Failing, true},
		{502, "<html>bad gateway</html>", Unreachable, false},
		{503, "Vault server is temporarily overloaded", Unreachable, false},
		{400, "Vault is in standby mode", Standby, false},
	} {
		f := toFault(&api.ResponseError{StatusCode: c.status, Errors: []string{c.said}}, "read a")
		if f.Reason != c.reason || f.Remedy == "" || !isDown(f) || serverResponds(f) != c.elsewhere {
			t.Errorf("%d %s: %+v", c.status, c.said, f)
		}
	}
	messages := []string{"2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n"}
	if got := joinMessages(messages); got != "permission denied; invalid token" {
		t.Error(got)
	}
}
