// Package profile holds what is known of kinds of HSMs: how many calls they take, what their errors mean, which attributes keys need. A further
// kind is one YAML file.
package profile

import (
	"bytes"
	"cmp"
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/cassandra-security-manager/csm/controller/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Profile is what is known of a kind of HSM.
type Profile struct {
	// Name and Vendor are for people.
	Name   string `yaml:"name" json:"name"`
	Vendor string `yaml:"vendor" json:"vendor"`
	// Sessions that the token works on at once; more of them only wait inside it.
	Sessions int `yaml:"sessions"`
	// Timeout after which a call counts as lost.
	Timeout time.Duration `yaml:"timeout"`
	// Throttled are error codes by which the HSM says that it is busy: the call is made again after a pause, on the same token.
	Throttled []string `yaml:"throttled"`
	// PrivateKey and PublicKey are attributes of new keys, over the defaults: true, false, or omit.
	PrivateKey map[string]string `yaml:"private_key"`
	PublicKey  map[string]string `yaml:"public_key"`
	// KeyWrap is the number of the mechanism of AES key wrap with padding (RFC 5649) by which C_Encrypt encrypts keys, for tokens whose AES-GCM is
	// not that of PKCS#11. Without it they are encrypted by AES-GCM.
	KeyWrap uint `yaml:"key_wrap"`
	// TokenMakesIV is for tokens that choose the IV of AES-GCM and take only zeros from the caller.
	TokenMakesIV bool `yaml:"token_makes_iv"`
	// Environment of the vendor's library, NAME=value; the configuration of the token goes before it.
	Environment []string `yaml:"environment"`
	// Notes are quirks that the operator should know, each with its source.
	Notes []Note `yaml:"notes"`
}

// Note is something to know about a kind of HSM.
type Note struct {
	Text   string `yaml:"text"`
	Source string `yaml:"source"`
}

//go:embed known/*.yaml
var known embed.FS

// Names are those of the built-in profiles.
func Names() (out []string) {
	files, _ := known.ReadDir("known") // embedded: cannot fail
	for _, f := range files {
		out = append(out, strings.TrimSuffix(f.Name(), ".yaml"))
	}
	return out
}

// MaxSessions bounds the calls that one token gets at once.
const MaxSessions = 256

// attributeNames are those that a profile may set.
var attributeNames = map[string]uint{"CKA_TOKEN": 0x1, "CKA_PRIVATE": 0x2, "CKA_SENSITIVE": 0x103, "CKA_ENCRYPT": 0x104, "CKA_DECRYPT": 0x105, "CKA_WRAP": 0x106, "CKA_UNWRAP": 0x107,
	"CKA_SIGN": 0x108, "CKA_SIGN_RECOVER": 0x109, "CKA_VERIFY": 0x10a, "CKA_VERIFY_RECOVER": 0x10b, "CKA_DERIVE": 0x10c, "CKA_EXTRACTABLE": 0x162, "CKA_MODIFIABLE": 0x170}

// Read reads a built-in profile, or a file when the name is an absolute path. Without a name it is that of softhsm, whose values suit
// any token.
func Read(name string) (Profile, error) {
	if filepath.IsAbs(name) {
		info, err := os.Stat(name)
		if err == nil && info.Size() > config.MaxFile {
			err = errors.New("it is too large")
		}
		var text []byte
		if err == nil {
			text, err = os.ReadFile(name)
		}
		if err != nil {
			return Profile{}, fault.Wrap(err, fault.Invalid, "no-profile", "the HSM profile %.200q cannot be read", name).Do("check its path and owner")
		}
		return parse(name, text)
	}
	name = cmp.Or(name, "softhsm")
	text, err := known.ReadFile("known/" + name + ".yaml")
	if err != nil {
		return Profile{}, fault.New(fault.Invalid, "no-profile", "there is no HSM profile %.80q", name).Do("use one of %s, or the absolute path of your own", strings.Join(Names(), ", "))
	}
	return parse(name, text)
}

func parse(name string, text []byte) (p Profile, err error) {
	bad := func(line int, format string, args ...any) error {
		at := name
		if line > 0 {
			at += ":" + strconv.Itoa(line)
		}
		return fault.New(fault.Invalid, "bad-profile", "%s: %s", at, fmt.Sprintf(format, args...)).Do("correct the profile, then check it with `csm hsm profile check FILE`")
	}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(&p); err != nil {
		line, message, _ := config.Unparsed(text, err)
		return p, bad(line, "%s", message)
	}
	if p.Sessions < 1 || p.Sessions > MaxSessions {
		return p, bad(0, "sessions is %d, not 1 to %d", p.Sessions, MaxSessions)
	}
	if p.Timeout < 100*time.Millisecond || p.Timeout > time.Minute {
		return p, bad(0, "timeout is %s, not 100ms to 1m", p.Timeout)
	}
	for _, code := range p.Throttled {
		if _, known := wire.CodeOf(code); !known {
			return p, bad(0, "throttled names %.60q, which is no error code of PKCS#11", code)
		}
	}
	for _, attributes := range []map[string]string{p.PrivateKey, p.PublicKey} {
		for a, v := range attributes {
			if _, known := attributeNames[a]; !known {
				return p, bad(0, "%.60q is no attribute that a profile can set", a)
			}
			if !slices.Contains([]string{"true", "false", "omit"}, v) {
				return p, bad(0, "%s is %.20q, not true, false or omit", a, v)
			}
		}
	}
	if v := p.PrivateKey["CKA_EXTRACTABLE"]; v == "true" {
		return p, bad(0, "CKA_EXTRACTABLE is true: keys of CAs never leave the token")
	}
	return p, nil
}

// Attributes are those of new keys, of the private or the public half, in a fixed order.
func Attributes(m map[string]string) (out []wire.Attribute) {
	for name, v := range m {
		out = append(out, wire.Attribute{Type: attributeNames[name], Value: v == "true", Omit: v == "omit"})
	}
	slices.SortFunc(out, func(a, b wire.Attribute) int { return cmp.Compare(a.Type, b.Type) })
	return out
}
