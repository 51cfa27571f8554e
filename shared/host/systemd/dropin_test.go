package systemd

import "testing"

func TestOnlyRootReadsTheVariablesOfADropIn(t *testing.T) {
	d := DropIn{Unit: "a.service", Name: "proxy", Environment: map[string]string{"B": `p$"\%20`, "A": "1"}}

	want := file{"/etc/systemd/system/a.service.d/proxy.env", "A=\"1\"\n" + `B="p\$\"\\%20"` + "\n", 0o600}
	if got := d.files()[0]; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
