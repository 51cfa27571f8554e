package hostsetup

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestFlagsKeepTheFileAndNeverChangeAController(t *testing.T) {
	dir := t.TempDir()
	path, own := dir+"/controller.yaml", "# ours\ndata_dir: "+dir+"\n"
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	wantFile := func(want string) {
		t.Helper()
		if got, _ := os.ReadFile(path); strings.TrimSpace(string(got)) != strings.TrimSpace(want) {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
	}
	must(os.WriteFile(path, []byte(own), 0o600))

	for _, bad := range []Choices{{Name: "a", Advertise: "h"}, {Name: "A!", Region: "eu", Advertise: "h"},
		{Name: "a", Region: "eu", Advertise: "h:1"}, {Name: "a", Region: "eu", Advertise: "h", Seal: "vault"}} {
		if err := bad.Write(path, nil); !fault.Is(err, fault.Invalid) {
			t.Errorf("%v: got %v, want it refused as invalid", bad, err)
		}
	}
	wantFile(own)

	must(Choices{Name: "a", Region: "typo", Advertise: "h"}.Write(path, []string{"b:9642"}))
	must(Choices{Region: "eu"}.Write(path, nil))
	must(os.WriteFile(dir+"/node.json", []byte("{}"), 0o600))
	must(Choices{Region: "eu", Seal: "file"}.Write(path, nil))
	if err := (Choices{Region: "us"}).Write(path, nil); !fault.HasReason(err, "already-initialised") {
		t.Errorf("another region: got %v, want already-initialised", err)
	}
	wantFile(own + "name: a\nregion: eu\nadvertise: h\njoin_peers:\n  - b:9642")
}

func TestTheFirstControllerNeedsNoRegionButKeepsItsOwn(t *testing.T) {
	for present, want := range map[string]string{"": "region: default", "region: eu\n": "region: eu"} {
		dir := t.TempDir()
		path := dir + "/controller.yaml"
		if err := os.WriteFile(path, []byte("data_dir: "+dir+"\nadvertise: h\nname: a\n"+present), 0o600); err != nil {
			t.Fatal(err)
		}

		if err := (Choices{IsFirst: true, FillsAll: true}).Write(path, nil); err != nil {
			t.Fatal(err)
		}
		if got, _ := os.ReadFile(path); !strings.Contains(string(got), want) {
			t.Errorf("got\n%s\nwant %s", got, want)
		}
	}
}
