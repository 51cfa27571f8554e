package shell

import (
	"os/exec"
	"testing"
)

func TestWordsReachTheProgramUnchanged(t *testing.T) {
	for _, word := range []string{"plain", "[::1]:9641", "/opt/it's here/$HOME", "a;b", ""} {
		for _, line := range []string{Join("printf", "<%s>", word), JoinQuoted("printf", "<%s>", word)} {
			got, err := exec.CommandContext(t.Context(), "sh", "-c", line).Output()
			if err != nil {
				t.Fatalf("run %s: %v", line, err)
			}

			if want := "<" + word + ">"; string(got) != want {
				t.Errorf("%s: got %q, want %q", line, got, want)
			}
		}
	}
}
