package ceremony

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// title names the root of a plan.
func (p *Plan) title() string {
	if p.rehearsal {
		return "the rehearsal of " + p.Root.CommonName
	}
	return "the root " + p.Root.CommonName
}

// Words describes what a plan creates and permits, one fact per line, for comparison with the reviewed paper.
func (p *Plan) Words() (out []string) {
	say := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	r := p.Root
	if p.rehearsal {
		say("REHEARSAL: everything below is made with the word REHEARSAL in its name, is valid for 7 days, and opens nothing real.")
	}
	say("The root is named %q%s%s.", r.CommonName, inWords(", of the organization ", r.Organization),
		inWords(", in the country ", r.Country))
	say("It is valid from %s until %s, in UTC.", r.NotBefore.Format("2 January 2006"), r.NotAfter.Format("2 January 2006"))
	if p.hybrid() {
		say("It has two keys, %s and %s, and signs with both.", r.Algorithm, r.SecondAlgorithm)
	} else {
		say("It has one key, %s, and no post-quantum key.", r.Algorithm)
	}
	if f := p.Keep.File; f != nil {
		say("The keys are in a file. Any %d of these %d custodians open it: %s.", f.Need, len(f.Custodians),
			strings.Join(f.Custodians, ", "))
	} else {
		say("The key is in the token %q, and the PIN opens it. The library is %s.", p.Keep.Token.Label, p.Keep.Token.Module)
	}
	for _, name := range p.Witnesses.names() {
		spki, _ := certificate.EncodePublicKey(p.Witnesses.Keys[name].PublicKey) // cannot fail: it was parsed from this form
		sum := sha256.Sum256(spki)
		say("The key of the witness %s has the fingerprint %x.", name, sum[:8])
	}
	say("At least %s must sign the transcript of each session.", count(p.Witnesses.Need, "witness", "witnesses"))
	for _, c := range p.Signs.CAs {
		below := "no further CAs"
		if c.PathLength > 0 {
			below = count(c.PathLength, "further level of CAs", "further levels of CAs")
		}
		second := "one key"
		if c.Signatures == Hybrid {
			second = "a post-quantum key beside the first"
		}
		say("It may sign CAs named %q, for %d days, with %s below them, each with %s.", c.CommonName, c.Days, below, second)
	}
	for _, c := range p.Signs.Cross {
		say("It may sign a cross-certificate for the root with the SHA-256 fingerprint %s, for %d days.", plainHash(c.SHA256), c.Days)
	}
	if len(p.Signs.CAs)+len(p.Signs.Cross) == 0 {
		say("It may sign no CA.")
	}
	say("It may sign revocation lists that are valid for up to %d days%s.", p.Signs.CRLDays, inWords(", published at ", p.Signs.CRLURL))
	if p.Signs.RootURL != "" {
		say("Its certificate is published at %s.", p.Signs.RootURL)
	}
	return out
}

func inWords(before, what string) string {
	if what == "" {
		return ""
	}
	return before + what
}

func count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// Words describes what an order asks for.
func (t Trial) Words() string {
	switch {
	case t.Certificate != nil:
		c := t.Certificate
		return fmt.Sprintf("%s: a certificate for %s, valid until %s, key %x", t.Name, certificate.Subject(c),
			c.NotAfter.Format(time.DateOnly), sha256.Sum256(c.RawSubjectPublicKeyInfo))
	case t.List != nil:
		return fmt.Sprintf("%s: revocation list %d with %d certificates, valid until %s", t.Name, t.List.Number,
			len(t.List.RevokedCertificateEntries), t.List.NextUpdate.Format(time.DateOnly))
	}
	return t.Name + ": signed already, in a session that broke off"
}
