package term

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestWrap(t *testing.T) {
	for text, want := range map[string]string{
		"one two three four":               "one two\nthree four",
		"one two three\nfour":              "one two\nthree four",
		"One.\nTwo.":                       "One.\nTwo.",
		"a\n\n  an indented line stays\nb": "a\n\n  an indented line stays\nb",
		"a\n- b\n- c":                      "a\n- b\n- c",
	} {
		if got := wrap(text, 10); got != want {
			t.Errorf("wrap(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestHelpOpensWithWhatTheCommandDoes(t *testing.T) {
	root := Root("tool", "Do things", "", "")
	start := &cobra.Command{Use: "start", Short: "Start a rotation", Long: "Exit code 6 when the plan is outdated.",
		Run: func(*cobra.Command, []string) {}}
	start.Flags().String("to", "", strings.Repeat("long words ", 30))
	root.AddCommand(start)
	var out strings.Builder
	Of(root).Out = &out
	Run(t.Context(), root, []string{"start", "--help"})
	if !strings.HasPrefix(out.String(), "Start a rotation.\n\nExit code 6") {
		t.Errorf("the help is:\n%s", &out)
	}
	for line := range strings.Lines(out.String()) {
		if len(line) > helpWidth+1 {
			t.Errorf("too wide: %s", line)
		}
	}
}
