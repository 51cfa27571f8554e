package documents

import (
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/pictures"
)

func TestEachScreenshotShowsThePresentTexts(t *testing.T) {
	screenshots, err := filepath.Glob("../../../docs/images/*.png")
	if err != nil || len(screenshots) == 0 {
		t.Fatalf("got %d screenshots and error %v, want some", len(screenshots), err)
	}
	phrases, err := pictures.ReadPhrases("../../..")
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range screenshots {
		if err := phrases.Check(name); err != nil {
			t.Errorf("%v: run `make screenshots`", err)
		}
	}
}
