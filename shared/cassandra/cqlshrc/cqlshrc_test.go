package cqlshrc

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func read(t *testing.T, files map[string]string, variables ...string) (Config, error) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("home", 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile("home/"+name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	env := map[string]string{"HOME": "home"}
	for pair := range slices.Chunk(variables, 2) {
		env[pair[0]] = pair[1]
	}
	return Read("~/cqlshrc", func(name string) string { return env[name] })
}

func TestEverySpellingGivesTheSameLogin(t *testing.T) {
	const login = "username = ada\npassword = \"a#b ;%c=\n"
	const rest = "; note\n[connection]\nhostname = db1\nport = 9142\n[ssl]\ncertfile = ~/ca.pem\nusercert = me.pem\nvalidate = False\n"
	const whole = "[authentication]\n" + login + rest
	want := Config{Host: "db1", Port: 9142, User: "ada", Password: `"a#b ;%c=`, CAFile: "home/ca.pem", CertFile: "home/me.pem",
		SkipVerify: true}

	for name, files := range map[string]map[string]string{
		"plain":       {"cqlshrc": whole},
		"Windows":     {"cqlshrc": "\ufeff" + strings.ReplaceAll(whole, "\n", " \r\n")},
		"UTF-16":      {"cqlshrc": "\xfe\xff\x00" + strings.Join(strings.Split(whole, ""), "\x00")},
		"colons":      {"cqlshrc": strings.NewReplacer(" = ", ":", "user", "User").Replace(whole)},
		"defaults":    {"cqlshrc": "[DEFAULT]\nport = 9142\nhostname = db2\n[certfiles]\n" + strings.Replace(whole, "port = 9142\n", "", 1)},
		"long value":  {"cqlshrc": "[copy]\nskipcols = a,\n  b\n" + whole},
		"percent":     {"cqlshrc": rest + "[auth_provider]\n" + strings.Replace(login, "%", "%%", 1)},
		"reference":   {"cqlshrc": "[DEFAULT]\nname = me\n" + strings.Replace(whole, "me.pem", "%(name)s.pem", 1)},
		"credentials": {"cqlshrc": rest, "credentials": "[PlainTextAuthProvider]\n" + login},
		"named file":  {"cqlshrc": rest + "[authentication]\nusername = old\ncredentials = mine", "mine": "[plain_text_auth]\n" + login},
	} {
		if got, err := read(t, files); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v, want %+v", name, got, err, want)
		}
	}
}

func TestErrorsNameThePlaceButNoValue(t *testing.T) {
	for text, want := range map[string]string{
		"password = secret": "cqlshrc:1", "[a]\npassword secret": "cqlshrc:2", "[a]\npassword = secret\npassword = secret": "cqlshrc:3",
		"[a]\npassword = secret\xe4": "UTF-8", "[connection]\nport = 9042 ; secret": "port", "[authentication]\ncredentials = lost": "lost",
		"[a]\nusername = ada # secret": "comment", "[a]\npassword = a\n  secret": "cqlshrc:3",
	} {
		_, err := read(t, map[string]string{"cqlshrc": text})
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%q: got %s, want an error with %q", text, got, want)
		}
	}
}

func TestVariablesOverrideTheFile(t *testing.T) {
	files := map[string]string{"cqlshrc": "[connection]\nhostname = db1\n[ssl]\ncertfile = ca.pem\n[certfiles]\ndb2 = db2.pem\n"}
	got, err := read(t, files, "CQLSH_HOST", "db2", "CQLSH_PORT", "9142", "SSL_CERTFILE", "~/env.pem", "SSL_VALIDATE", "false")

	if want := (Config{Host: "db2", Port: 9142, CAFile: "home/env.pem", SkipVerify: true}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestOnlyTheCAFileOfAGivenHostMustExist(t *testing.T) {
	c, err := read(t, map[string]string{"cqlshrc": "[ssl]\ncertfile = all.pem\n[certfiles]\ndb1 = a.pem\ndb2 = b.pem\ndb3 = c.pem\n", "c.pem": ""})
	if err != nil {
		t.Fatal(err)
	}

	for host, want := range map[string][]string{"DB1": {"home/a.pem", "home/c.pem"}, "db4": {"home/all.pem", "home/c.pem"}} {
		if got := c.CAFiles([]string{host}); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", host, got, want)
		}
	}
}
