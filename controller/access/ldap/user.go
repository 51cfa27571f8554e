package ldap

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	goldap "github.com/go-ldap/ldap/v3"
	"golang.org/x/text/unicode/norm"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// User is a user's entry.
type User struct {
	login.Identity
	DN string
	// Disabled says that the entry is marked as disabled or expired.
	Disabled bool
}

// userAttributes are read in addition to the configured ones. Servers ignore those that they do not know.
var userAttributes = []string{"displayName", "cn", "mail", "userAccountControl", "accountExpires", "pwdAccountLockedTime",
	"nsAccountLock"}

// anyOf returns a filter that matches if one of the attributes has one of the values.
func anyOf(attributes []string, values ...string) string {
	var b strings.Builder
	for _, a := range attributes {
		for _, v := range values {
			b.WriteString("(" + a + "=" + goldap.EscapeFilter(v) + ")")
		}
	}
	return "(|" + b.String() + ")"
}

func userFilter(u Users, username string, aliases []string) string {
	// An umlaut can be one character or two, and not every server treats both as equal.
	spellings := slices.Compact([]string{username, norm.NFC.String(username)})
	return "(&" + u.Filter + anyOf(append([]string{u.NameAttribute}, aliases...), spellings...) + ")"
}

// findUser returns the user with this name, or with this value in one of the alias attributes. It returns nil if there
// is none. The user has no groups yet.
func (c *conn) findUser(username string, aliases []string) (*User, error) {
	u := c.config.Users
	names := append([]string{u.NameAttribute}, aliases...)
	entries, err := c.search(u.bases(), userFilter(u, username, aliases),
		slices.Concat(names, userAttributes, []string{u.IDAttribute})...)
	if err != nil {
		return nil, err
	}
	// Servers ignore extra spaces and some other characters. Each such spelling would get its own lock-out counter.
	entries = slices.DeleteFunc(entries, func(e *goldap.Entry) bool { return !hasValue(e, names, username) })
	if len(entries) == 0 {
		return nil, nil
	}
	if len(entries) > 1 {
		return nil, fault.New(fault.Conflict, "ambiguous-user", "both %s and %s have the name %q", entries[0].DN,
			entries[1].DN, username).
			Do("make the name unique, or narrow users.base or users.filter")
	}
	e := entries[0]
	name, id := nameOf(e, u.NameAttribute), idOf(e, u.IDAttribute)
	if name == "" || id == "" {
		return nil, fault.New(fault.Conflict, "missing-attribute", "%s needs the attributes %s and %s", e.DN,
			u.NameAttribute, u.IDAttribute).
			Do("check users.name_attribute and users.id_attribute, and that bind_dn may read them")
	}
	value := e.GetEqualFoldAttributeValue
	who := login.Identity{Source: c.config.Name, ExternalID: id, Username: name,
		DisplayName: cmp.Or(value("displayName"), value("cn")), Email: value("mail")}
	return &User{Identity: who, DN: e.DN, Disabled: isDisabled(e, c.now)}, nil
}

func hasValue(e *goldap.Entry, attributes []string, want string) bool {
	return slices.ContainsFunc(attributes, func(a string) bool {
		return slices.ContainsFunc(e.GetEqualFoldAttributeValues(a), func(v string) bool {
			return strings.EqualFold(norm.NFC.String(v), norm.NFC.String(want))
		})
	})
}

// nameOf returns the same one of an attribute's values every time: the one in the entry's DN, or else the smallest.
func nameOf(e *goldap.Entry, attribute string) string {
	values := e.GetEqualFoldAttributeValues(attribute)
	if len(values) == 0 {
		return ""
	}
	if len(values) > 1 {
		if dn, err := goldap.ParseDN(e.DN); err == nil && len(dn.RDNs) > 0 {
			for _, a := range dn.RDNs[0].Attributes {
				if strings.EqualFold(a.Type, attribute) {
					return a.Value
				}
			}
		}
	}
	return slices.Min(values)
}

// idOf returns an attribute as text, in hex if it is binary.
func idOf(e *goldap.Entry, attribute string) string {
	raw := e.GetEqualFoldRawAttributeValue(attribute)
	if !utf8.Valid(raw) || slices.ContainsFunc(raw, func(b byte) bool { return b < ' ' || b == 0x7f }) {
		return hex.EncodeToString(raw)
	}
	return string(raw)
}

// isDisabled reads the marks by which servers disable an account. A refresh has no password, so no bind would notice
// them. A temporary lock-out does not count, because anyone can cause one.
func isDisabled(e *goldap.Entry, now time.Time) bool {
	const (
		accountDisable = 2           // a bit of userAccountControl (MS-ADTS, 2.2.16)
		epochOffset    = 11644473600 // seconds from 1601 to 1970; accountExpires counts 100 ns from 1601, and 0 is never
		lockedForever  = "000001010000Z"
	)
	flags, _ := strconv.ParseInt(e.GetEqualFoldAttributeValue("userAccountControl"), 10, 64)
	expires, _ := strconv.ParseInt(e.GetEqualFoldAttributeValue("accountExpires"), 10, 64)
	return flags&accountDisable != 0 || expires > 0 && expires/1e7-epochOffset <= now.Unix() ||
		e.GetEqualFoldAttributeValue("pwdAccountLockedTime") == lockedForever ||
		strings.EqualFold(e.GetEqualFoldAttributeValue("nsAccountLock"), "true")
}
