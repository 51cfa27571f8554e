package target

import (
	"fmt"
	"strings"
	"testing"
)

func TestFilesAreReadAsPeopleWriteThem(t *testing.T) {
	for file, want := range map[string]string{
		"# ours\r\nDB.example.:19042/cql # old\r\n\r\n10.2.0.0/24":  "db.example:19042/cql 10.2.0.0/24",
		"https://ada:secret@a.example/x?y#z\nldaps://[2001:db8::1]": "a.example:443 [2001:db8::1]:636",
		"2001:db8::1\nbücher.example\n_db.example":                  "2001:db8::1 xn--bcher-kva.example _db.example",
		"10.2.0.7 a.example b.example":                              "a.example@10.2.0.7 b.example@10.2.0.7",
		"a.example:443:10.2.0.7\na.example@[2001:db8::1]:1":         "a.example@10.2.0.7:443 a.example@[2001:db8::1]:1",
		"a.example 443 8443\n10.2.0.1, 10.2.0.2":                    "a.example:443 a.example:8443 10.2.0.1 10.2.0.2",
		"db1\nserver\ndb2":                                          "db1 server db2",

		"Our servers\nOwner;IP address;Port;SNI\n\"Ada;\nBob\";10.2.0.7;443;a.example\n;;;": "a.example@10.2.0.7:443",
	} {
		if got, err := ParseFile([]byte(file)); fmt.Sprint(got) != "["+want+"]" {
			t.Errorf("%q: %v, %v", file, got, err)
		}
	}
}

func TestAnUnclearLineIsNamed(t *testing.T) {
	for _, line := range []string{"10.2.0.256", "db:0", "db:70000", "*.example", "10.2.0.0/24 443", "10.2.0.0/24:443", "a@b", "443",
		"our other servers", "kafka://db", "https://ada:secret@db:x"} {
		_, err := ParseFile([]byte("a.example\n" + line))
		if err == nil || !strings.Contains(err.Error(), "line 2") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", line, err)
		}
	}
}

// A target is stored as its text, so the text must give the same target again.
func FuzzParseFile(f *testing.F) {
	f.Add([]byte("host,port\na.example@[::1],443\nhttps://bücher.example"))
	f.Fuzz(func(t *testing.T, data []byte) {
		all, _ := ParseFile(data)
		for _, want := range all {
			if got, err := Parse(want.String()); err != nil || got != want {
				t.Errorf("%s: %v, %v", want, got, err)
			}
		}
	})
}
