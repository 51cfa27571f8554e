package cassandra_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestHintedHostsComeFromTheFilesNewestFirst(t *testing.T) {
	const older, newer = "11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"
	dir := t.TempDir()
	inst := parseWithNames(t, "hints_directory: "+dir+"\n")

	if got, err := inst.HintedHosts(); len(got) != 0 || err != nil {
		t.Errorf("an empty folder: got %v and %v, want no host", got, err)
	}

	for _, name := range []string{older + "-1700000000500-2.hints", newer + "-1700000000000-2.hints", newer + "-1700000000900-2.hints",
		"33333333-3333-4333-8333-333333333333-1700000000000-2.crc32", "lost+found"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	got, err := inst.HintedHosts()
	if want := "[" + newer + " " + older + "]"; fmt.Sprint(got) != want || err != nil {
		t.Errorf("got %v and %v, want %s", got, err, want)
	}
}

func TestHintsThatCannotBeListedAreNotTakenForNone(t *testing.T) {
	for _, yaml := range []string{"cluster_name: a\n", "hints_directory: " + filepath.Join(t.TempDir(), "missing") + "\n"} {
		if got, err := parseWithNames(t, yaml).HintedHosts(); err == nil {
			t.Errorf("%q: got %v, want an error", yaml, got)
		}
	}
}
