package auditlog

import "testing"

func TestOnlyARefusedCredentialNamesItsClient(t *testing.T) {
	for cause, want := range map[string]string{
		"Provided username shop and/or password are incorrect":                              "10.0.0.9",
		"Provided username Unable to perform authentication and/or password are incorrect":  "10.0.0.9",
		"shop is not permitted to log in":                                                   "10.0.0.9",
		"Unable to perform authentication: Operation timed out - received only 0 responses": "",
		"Unable to perform authentication: Cannot achieve consistency level LOCAL_QUORUM":   "",
	} {
		var b backlog
		b.add(entry{kind: "LOGIN_ERROR", client: "10.0.0.9", operation: "LOGIN FAILURE; " + cause})

		if got := b.Pending[failedLogin]; len(got) != 1 || got[0].Client != want {
			t.Errorf("%s: got %v, want one event with the client %q", cause, got, want)
		}
	}
}

func TestADenialSaysThatPermissionsWereUnreadable(t *testing.T) {
	got := describeDenial("SELECT * FROM shop.orders; Unable to perform authorization of permissions: Operation timed out")

	if want := "SELECT statement failed because Cassandra could not read system_auth"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
