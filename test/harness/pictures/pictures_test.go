package pictures

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAPictureIsOutdatedWhenATextOfItChanges(t *testing.T) {
	const source = `who = 'Clients with a certificate or login'; <Button>
		Try now
	</Button>; Sprintf("these roles may read all keyspaces: %q", roles); placeholder="shop"; hint="Not in the picture"`
	phrasesOf := func(source string) Phrases {
		p := Phrases{}
		p.add(source)
		return p
	}

	picture := filepath.Join(t.TempDir(), "cluster.png")
	shown := "Clients with a certificate or login\nTry now\nThese roles may read all keyspaces: \"shop\"\nshop\n89"
	err := errors.Join(os.WriteFile(picture, []byte("pixels"), 0o600), os.WriteFile(recordOf(picture), []byte(shown), 0o600),
		phrasesOf(source).Record(picture))
	if err != nil {
		t.Fatal(err)
	}

	for changed, want := range map[string]bool{"or login": true, "Try": true, "may read": true, "shop": false, "Not in": false} {
		err := phrasesOf(strings.Replace(source, changed, "other words", 1)).Check(picture)
		if got := err != nil; got != want {
			t.Errorf("after a change of %q: got %v, want outdated = %t", changed, err, want)
		}
	}

	if err := os.WriteFile(picture, []byte("other pixels"), 0o600); err != nil {
		t.Fatal(err)
	}
	if phrasesOf(source).Check(picture) == nil {
		t.Error("another picture: got no error, want one")
	}
}
