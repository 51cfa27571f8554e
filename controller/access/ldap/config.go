package ldap

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/shared/config"
)

// Config is one entry of the list ldap in controller.yaml.
type Config struct {
	directory.Common `yaml:",inline"`
	// `openldap` or `active-directory`. It chooses the defaults of `users` and `groups`. Default: `openldap`.
	Type string `yaml:"type"`
	// Up to five servers with the same data, in order of preference. `ldaps://HOST` uses TLS, and `ldap://HOST` StartTLS.
	Servers []string `yaml:"servers"`
	// Account that searches for users and groups. Default: the account of `certificate`, or else search anonymously.
	BindDN string `yaml:"bind_dn"`
	// Where the password of `bind_dn` is.
	BindPassword config.Reference `yaml:"bind_password"`
	// PEM file with a client certificate and its chain. Without `bind_dn`, the controller binds with it (SASL EXTERNAL).
	Certificate string `yaml:"certificate"`
	// Where the private key of `certificate` is, in PEM.
	Key config.Reference `yaml:"key"`
	// How to find a user.
	Users Users `yaml:"users"`
	// How to find a user's groups.
	Groups Groups `yaml:"groups"`
}

// Users says where users are and what their attributes are called.
type Users struct {
	// DN below which the users are.
	Base string `yaml:"base"`
	// Up to 15 more DNs to search like `base`.
	MoreBases []string `yaml:"more_bases"`
	// Filter that every user who may log in matches. The controller adds the condition for the name.
	Filter string `yaml:"filter"`
	// Attribute with the name in subjects such as `user:corp/alice`. Users can log in with it.
	NameAttribute string `yaml:"name_attribute"`
	// More attributes that users can log in with, such as `mail`.
	LoginAttributes []string `yaml:"login_attributes"`
	// Attribute that never changes and is never reused.
	IDAttribute string `yaml:"id_attribute"`
}

// Groups says where groups are and what their attributes are called.
type Groups struct {
	// DN below which the groups are. Default: users have no groups.
	Base string `yaml:"base"`
	// Up to 15 more DNs to search like `base`.
	MoreBases []string `yaml:"more_bases"`
	// Filter that every group matches. The controller adds the condition for the member.
	Filter string `yaml:"filter"`
	// Attribute with the name in subjects such as `group:corp/dbas`, or `dn` for the whole DN.
	NameAttribute string `yaml:"name_attribute"`
	// Attribute that lists the members: `member`, `uniqueMember`, or `memberUid`, which holds user names. Default:
	// `member`.
	MemberAttribute string `yaml:"member_attribute"`
	// `true`: ignore groups that contain the user only through other groups.
	DirectOnly bool `yaml:"direct_only"`
}

func (u Users) bases() []string  { return append([]string{u.Base}, u.MoreBases...) }
func (g Groups) bases() []string { return append([]string{g.Base}, g.MoreBases...) }

const (
	openLDAP        = "openldap"
	activeDirectory = "active-directory"
	maxServers      = 5
	maxMoreBases    = 15
)

// presets are the defaults of each type.
var presets = map[string]Config{
	openLDAP: {
		Users:  Users{Filter: "(objectClass=person)", NameAttribute: "uid", IDAttribute: "entryUUID"},
		Groups: Groups{Filter: "(objectClass=*)", NameAttribute: "cn"},
	},
	activeDirectory: {
		Users: Users{Filter: "(&(objectCategory=person)(objectClass=user))", NameAttribute: "sAMAccountName",
			LoginAttributes: []string{"userPrincipalName"}, IDAttribute: "objectGUID"},
		// Security groups only: distribution lists are often open for anyone to join.
		Groups: Groups{Filter: "(&(objectClass=group)(groupType:1.2.840.113556.1.4.803:=2147483648))",
			NameAttribute: "sAMAccountName"},
	},
}

// Check reports problems under key, such as "ldap[0]", and fills in defaults. taken holds the names of earlier sources.
func (c *Config) Check(p *config.Problems, key string, taken map[string]bool) {
	c.Common.Check(p, key, taken)
	c.Type = cmp.Or(c.Type, openLDAP)
	preset, ok := presets[c.Type]
	if !ok {
		p.Add(key+".type", fmt.Sprintf("%.40q is not a type of directory", c.Type),
			"use active-directory, or openldap for all others")
		preset = presets[openLDAP]
	}
	c.fill(preset)
	if len(c.Servers) == 0 || len(c.Servers) > maxServers {
		p.Add(key+".servers", fmt.Sprintf("needs 1 to %d servers", maxServers), "for example [ldaps://ldap1.example.net]")
	}
	for i, s := range c.Servers {
		if _, ok := parseServer(s); !ok { // the text is not repeated, because it may hold a password
			p.Add(fmt.Sprintf("%s.servers[%d]", key, i), "is not the URL of an LDAP server",
				"write ldaps://HOST or ldap://HOST, with an optional port and nothing else")
		} else if slices.Index(c.Servers, s) < i {
			p.Add(fmt.Sprintf("%s.servers[%d]", key, i), "is listed twice", "remove one")
		}
	}
	if (c.BindDN == "") != (c.BindPassword == "") {
		p.Add(key+".bind_password", "bind_dn and bind_password belong together",
			"set both, or neither to search anonymously")
	}
	if (c.Certificate == "") != (c.Key == "") {
		p.Add(key+".key", "certificate and key belong together", "set both, or neither")
	} else if c.Certificate != "" && !filepath.IsAbs(c.Certificate) {
		p.Add(key+".certificate", fmt.Sprintf("%.80q is not an absolute path", c.Certificate), "for example /etc/csm/ldap-client.pem")
	}
	checkBases(p, key+".users", c.Users.Base, c.Users.MoreBases)
	if c.Groups.Base != "" || c.Groups.Filter != preset.Groups.Filter || len(c.Groups.MoreBases) > 0 || len(c.AllowedGroups) > 0 {
		checkBases(p, key+".groups", c.Groups.Base, c.Groups.MoreBases)
	}
	checkFilter(p, key+".users.filter", &c.Users.Filter)
	checkFilter(p, key+".groups.filter", &c.Groups.Filter)
	checkAttributes(p, key+".users.name_attribute", c.Users.NameAttribute)
	checkAttributes(p, key+".users.login_attributes", c.Users.LoginAttributes...)
	checkAttributes(p, key+".users.id_attribute", c.Users.IDAttribute)
	checkAttributes(p, key+".groups.name_attribute", c.Groups.NameAttribute)
	checkAttributes(p, key+".groups.member_attribute", c.Groups.MemberAttribute)
}

func (c *Config) fill(preset Config) {
	u, g := &c.Users, &c.Groups
	u.Filter = cmp.Or(u.Filter, preset.Users.Filter)
	u.NameAttribute = cmp.Or(u.NameAttribute, preset.Users.NameAttribute)
	u.IDAttribute = cmp.Or(u.IDAttribute, preset.Users.IDAttribute)
	if u.LoginAttributes == nil {
		u.LoginAttributes = preset.Users.LoginAttributes
	}
	g.Filter = cmp.Or(g.Filter, preset.Groups.Filter)
	g.NameAttribute = cmp.Or(g.NameAttribute, preset.Groups.NameAttribute)
	g.MemberAttribute = cmp.Or(g.MemberAttribute, "member")
}

// address is a parsed entry of Config.Servers.
type address struct {
	host, hostPort string
	startTLS       bool
}

func parseServer(s string) (a address, ok bool) {
	u, err := url.Parse(s)
	if err != nil || u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" {
		return a, false
	}
	port, ok := map[string]string{"ldap": "389", "ldaps": "636"}[u.Scheme]
	port = cmp.Or(u.Port(), port)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return a, false
	}
	return address{u.Hostname(), net.JoinHostPort(u.Hostname(), port), u.Scheme == "ldap"}, ok
}

func checkBases(p *config.Problems, key, base string, more []string) {
	checkDN(p, key+".base", base)
	if key += ".more_bases"; len(more) > maxMoreBases {
		p.Add(key, fmt.Sprintf("has more than %d entries", maxMoreBases), "use a base that contains several of them, and a filter")
	}
	for _, dn := range more {
		checkDN(p, key, dn)
		// Inside [...], YAML splits a DN without quotes at its commas, and each part is a valid DN.
		if lower := strings.ToLower(dn); strings.HasPrefix(lower, "ou=") && !strings.Contains(dn, ",") && strings.Contains(base, ",") {
			p.Add(key, fmt.Sprintf("%.120q is only a part of a distinguished name", dn), "write the whole DN, in quotes")
		}
	}
}

func checkDN(p *config.Problems, key, dn string) {
	if parsed, err := goldap.ParseDN(dn); err != nil || len(parsed.RDNs) == 0 {
		p.Add(key, fmt.Sprintf("%.120q is not a distinguished name", dn),
			`for example "ou=people,dc=example,dc=net"; inside {...} it needs the quotes`)
	}
}

// placeholder matches what other products replace with the user's name.
var placeholder = regexp.MustCompile(`%[su]|\{\{?[ .]*\w+ *\}`)

// checkFilter also adds the outer parentheses if they are missing, as ldapsearch does.
func checkFilter(p *config.Problems, key string, filter *string) {
	if *filter = strings.TrimSpace(*filter); !strings.HasPrefix(*filter, "(") {
		*filter = "(" + *filter + ")"
	}
	if found := placeholder.FindString(*filter); found != "" {
		p.Add(key, fmt.Sprintf("has the placeholder %q, which is not replaced", found),
			"remove that condition; the controller adds it from the attribute keys")
	} else if _, err := goldap.CompileFilter(*filter); err != nil {
		p.Add(key, fmt.Sprintf("%.120q is not an LDAP filter", *filter), "check its parentheses; for example (&(a=1)(b=2))")
	}
}

var attributeName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9-]*$`) // RFC 4512, 1.4

func checkAttributes(p *config.Problems, key string, names ...string) {
	for _, name := range names {
		if !attributeName.MatchString(name) {
			p.Add(key, fmt.Sprintf("%.80q is not the name of an attribute", name),
				"use letters, digits and '-', for example uid")
		}
	}
}
