package term

import "testing"

func TestAServiceManagerGetsItsOwnExitCodeForAnInvalidConfiguration(t *testing.T) {
	for _, c := range []struct {
		asked      string
		code, want int
	}{{"", 2, 2}, {"78", 2, 78}, {"78", 0, 0}, {"78", 1, 1}, {"0", 2, 2}, {"300", 2, 2}, {"x", 2, 2}} {
		t.Setenv(ExitInvalidEnv, c.asked)
		if got := superviseExit(c.code); got != c.want {
			t.Errorf("%s=%q turns %d into %d, want %d", ExitInvalidEnv, c.asked, c.code, got, c.want)
		}
	}
}
