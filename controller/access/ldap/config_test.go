package ldap

import (
	"strings"
	"testing"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/shared/config"
)

func TestMistakesInTheConfigurationAreNamed(t *testing.T) {
	for want, change := range map[string]func(*Config){
		"name: another login source":              func(c *Config) { c.Name = "local" },
		"name: \"Corp/EU\" is not":                func(c *Config) { c.Name = "Corp/EU" },
		"timeout: 1m0s is not":                    func(c *Config) { c.Timeout = time.Minute },
		"type: \"ad\" is not":                     func(c *Config) { c.Type = "ad" },
		"servers: needs":                          func(c *Config) { c.Servers = nil },
		"servers[0]: is not":                      func(c *Config) { c.Servers = []string{"ldap.example.net:636"} },
		"servers[1]: is not":                      func(c *Config) { c.Servers = append(c.Servers, "ldaps://a/o=b") },
		"servers[1]: is listed twice":             func(c *Config) { c.Servers = append(c.Servers, c.Servers...) },
		"bind_password: bind_dn and":              func(c *Config) { c.BindDN = "cn=csm" },
		"users.base: \"example.net\" is not":      func(c *Config) { c.Users.Base = "example.net" },
		"groups.base: \"\" is not":                func(c *Config) { c.Groups.Filter = "(cn=csm-*)" },
		"users.filter: has the placeholder \"%s":  func(c *Config) { c.Users.Filter = "(uid=%s)" },
		"users.filter: has the placeholder \"{0}": func(c *Config) { c.Users.Filter = "(uid={0})" },
		"users.filter: \"(a=1)(b=2)\" is not":     func(c *Config) { c.Users.Filter = "(a=1)(b=2)" },
		"users.name_attribute: \"uid=*\" is not":  func(c *Config) { c.Users.NameAttribute = "uid=*" },
	} {
		c := Config{Common: directory.Common{Name: "corp"}, Servers: []string{"LDAPS://[::1]/"},
			Users: Users{Base: "dc=example"}}
		change(&c)
		var p config.Problems
		c.Check(&p, "ldap[0]", map[string]bool{})
		if got := p.List(); len(got) != 1 || !strings.HasPrefix(got[0].String(), "ldap[0]."+want) {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}

func TestOnlyLastingMarksDisableAUser(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for mark, want := range map[string]bool{
		"userAccountControl=512": false, "userAccountControl=66050": true,
		"accountExpires=0": false, "accountExpires=9223372036854775807": false, "accountExpires=132000000000000000": true,
		"pwdAccountLockedTime=20251231235900Z": false, "pwdAccountLockedTime=000001010000Z": true,
		"nsaccountlock=TRUE": true, "nsAccountLock=false": false,
	} {
		attribute, value, _ := strings.Cut(mark, "=")
		if got := isDisabled(goldap.NewEntry("uid=a", map[string][]string{attribute: {value}}), now); got != want {
			t.Errorf("%s: disabled is %t", mark, got)
		}
	}
}
