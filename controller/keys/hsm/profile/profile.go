// Package profile describes kinds of HSMs: how many calls they take, what their errors mean, and which attributes keys
// need. A new kind is one YAML file.
package profile

import (
	"cmp"
	"embed"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Profile describes a kind of HSM.
type Profile struct {
	// Name and Vendor are for display only.
	Name   string `yaml:"name" json:"name"`
	Vendor string `yaml:"vendor" json:"vendor"`
	// Sessions is how many calls the token processes at once.
	Sessions int `yaml:"sessions"`
	// Timeout is the time after which a call counts as lost.
	Timeout time.Duration `yaml:"timeout"`
	// Throttled lists the error codes with which the HSM signals that it is busy. The call is then retried on the same
	// token after a pause.
	Throttled []string `yaml:"throttled"`
	// PrivateKey and PublicKey override the default attributes of new keys: true, false, or omit.
	PrivateKey map[string]string `yaml:"private_key"`
	PublicKey  map[string]string `yaml:"public_key"`
	// KeyWrap is the mechanism number of AES key wrap with padding (RFC 5649), for tokens whose AES-GCM deviates from
	// PKCS#11. C_Encrypt then uses it to encrypt keys. If it is zero, keys are encrypted with AES-GCM.
	KeyWrap uint `yaml:"key_wrap"`
	// TokenMakesIV is for tokens that choose the AES-GCM IV themselves and accept only zeros from the caller.
	TokenMakesIV bool `yaml:"token_makes_iv"`
	// Environment holds variables for the vendor's library, as NAME=value. The token's configuration takes precedence.
	Environment []string `yaml:"environment"`
	// Notes are quirks that the operator should know, each with its source.
	Notes []Note `yaml:"notes"`
}

// Note describes a quirk of a kind of HSM.
type Note struct {
	Text   string `yaml:"text"`
	Source string `yaml:"source"`
}

//go:embed known/*.yaml
var known embed.FS

// Names returns the names of the built-in profiles.
func Names() (out []string) {
	files, _ := known.ReadDir("known") // embedded: cannot fail
	for _, f := range files {
		out = append(out, strings.TrimSuffix(f.Name(), ".yaml"))
	}
	return out
}

// MaxSessions is the maximum number of concurrent calls to one token.
const MaxSessions = 256

// attributeNames lists the attributes that a profile may set.
var attributeNames = map[string]uint{"CKA_TOKEN": 0x1, "CKA_PRIVATE": 0x2, "CKA_SENSITIVE": 0x103, "CKA_ENCRYPT": 0x104,
	"CKA_DECRYPT": 0x105, "CKA_WRAP": 0x106, "CKA_UNWRAP": 0x107,
	"CKA_SIGN": 0x108, "CKA_SIGN_RECOVER": 0x109, "CKA_VERIFY": 0x10a, "CKA_VERIFY_RECOVER": 0x10b, "CKA_DERIVE": 0x10c,
	"CKA_EXTRACTABLE": 0x162, "CKA_MODIFIABLE": 0x170}

// Read reads a built-in profile, or a file if name is an absolute path. An empty name selects softhsm, whose values
// suit any token.
func Read(name string) (Profile, error) {
	if filepath.IsAbs(name) {
		text, err := readFile(name)
		if err != nil {
			return Profile{}, fault.Wrap(err, fault.Invalid, "no-profile", "the HSM profile %.200q cannot be read", name).
				Do("check its path and owner")
		}
		return parse(name, text)
	}
	name = cmp.Or(name, "softhsm")
	text, err := known.ReadFile("known/" + name + ".yaml")
	if err != nil {
		return Profile{}, fault.New(fault.Invalid, "no-profile", "there is no HSM profile %.80q", name).
			Do("use one of %s, or the absolute path of your own", strings.Join(Names(), ", "))
	}
	return parse(name, text)
}

// readFile reads one byte more than a document may have, so that parse refuses a larger file.
func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, config.MaxFile+1))
}

func parse(name string, text []byte) (Profile, error) {
	p, err := config.Text[Profile](name, text)
	if err != nil {
		f := *fault.From(err)
		f.Reason = "bad-profile"
		return p, &f
	}
	return p, nil
}

// attributeValues maps each accepted spelling of a value to its canonical form.
var attributeValues = map[string]string{
	"true": "true", "yes": "true", "ck_true": "true", "false": "false", "no": "false", "ck_false": "false", "omit": "omit",
}

// Check implements config.Checker.
func (p *Profile) Check(out *config.Problems) {
	if p.Sessions < 1 || p.Sessions > MaxSessions {
		out.Add("sessions", fmt.Sprintf("sessions is %d, not 1 to %d", p.Sessions, MaxSessions),
			"write how many calls the token takes at once")
	}
	if p.Timeout < 100*time.Millisecond || p.Timeout > time.Minute {
		out.Add("timeout", fmt.Sprintf("timeout is %s, not 100ms to 1m", p.Timeout), "write 'timeout: 10s'")
	}
	for i, code := range p.Throttled {
		if _, known := wire.CodeOf(code); !known {
			out.Add(fmt.Sprintf("throttled[%d]", i), fmt.Sprintf("%.60q is no error code of PKCS#11", code),
				"write it like CKR_FUNCTION_FAILED")
		}
	}
	for i, e := range p.Environment {
		if name, _, ok := strings.Cut(e, "="); !ok || name == "" || strings.Contains(name, " ") { // the value may be a secret
			out.Add(fmt.Sprintf("environment[%d]", i), "this is no environment variable", "write NAME=value")
		}
	}
	checkAttributes(out, "private_key.", p.PrivateKey)
	checkAttributes(out, "public_key.", p.PublicKey)
	if p.PrivateKey["CKA_EXTRACTABLE"] == "true" {
		out.Add("private_key.CKA_EXTRACTABLE", "keys of CAs never leave the token", "write false or omit")
	}
}

// checkAttributes also rewrites each value as true, false or omit.
func checkAttributes(out *config.Problems, prefix string, attributes map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		key, typed := fmt.Sprintf("%s%.60s", prefix, name), attributes[name]
		attributes[name] = attributeValues[strings.ToLower(typed)]
		if _, known := attributeNames[name]; !known {
			out.Add(key, "a profile cannot set this attribute", "use one of "+strings.Join(slices.Sorted(maps.Keys(attributeNames)), ", "))
		} else if attributes[name] == "" {
			out.Add(key, fmt.Sprintf("%.20q is not true, false or omit", typed), "correct the value")
		}
	}
}

// Attributes converts a profile's PrivateKey or PublicKey to attributes, sorted by type.
func Attributes(m map[string]string) (out []wire.Attribute) {
	for name, v := range m {
		out = append(out, wire.Attribute{Type: attributeNames[name], Value: v == "true", Omit: v == "omit"})
	}
	slices.SortFunc(out, func(a, b wire.Attribute) int { return cmp.Compare(a.Type, b.Type) })
	return out
}
