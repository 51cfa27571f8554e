package ceremony

import (
	"encoding/hex"
	"fmt"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/profile"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	day = 24 * time.Hour
	// maxYears bounds the lifetime of a root. A longer-lived root would outlive its algorithms.
	maxYears = 30
	// maxRules bounds each list of a plan.
	maxRules = 64
)

// seconds lists the algorithms for a root's second key: ML-DSA (CNSA 2.0 names ML-DSA-87) and the conservative SLH-DSA.
var seconds = []algorithm.Key{algorithm.MLDSA87, algorithm.MLDSA65, algorithm.SLHDSASHA2192s, algorithm.SLHDSASHA2256s}

// hashBased reports whether the second key signs with SLH-DSA.
func hashBased(k algorithm.Key) bool { return strings.HasPrefix(string(k), "SLH-") }

// Check implements config.Checker. It also fills in the defaults.
func (p *Plan) Check(out *config.Problems) {
	p.fill()
	if out.Stored() {
		return
	}
	p.Root.check(out)
	p.Keep.check(out)
	p.Witnesses.check(out)
	p.Signs.check(out, p.Root)
	if hashBased(p.Root.SecondAlgorithm) && len(p.Signs.CAs) > 0 {
		out.Add("signs.cas", fmt.Sprintf("a root with a key of %s cannot sign CAs of Cassandra nodes: its signature has %d KB, and links between nodes fail when they send more than 15 KB",
			p.Root.SecondAlgorithm, signatureSize[p.Root.SecondAlgorithm]>>10),
			"use second_algorithm: ML-DSA-87; or let this root sign only the cross-certificate of an ML-DSA root, which nodes trust and never send")
	}
	if out.Err() == nil {
		apart := *out // a copy keeps the line numbers, and its problems do not fail the plan
		p.Root.checkNew(&apart)
		p.notForNewRoot = withReason(apart.Err(), "bad-plan")
	}
}

// signatureSize in bytes (FIPS 205, table 2).
var signatureSize = map[algorithm.Key]int{algorithm.SLHDSASHA2192s: 16224, algorithm.SLHDSASHA2256s: 29792}

func (r Root) check(out *config.Problems) {
	if r.CommonName == "" {
		out.Add("root.common_name", "a root needs a common name", "name the root for what it is and its year")
	}
	checkAttribute(out, "root.common_name", r.CommonName)
	checkAttribute(out, "root.organization", r.Organization)
	if strings.Contains(strings.ToUpper(r.CommonName), rehearsalMark) {
		out.Add("root.common_name", "only a rehearsal has this word in its name", "leave it out, and use --rehearsal")
	}
	if r.Country != "" && (len(r.Country) != 2 || strings.ToUpper(r.Country) != r.Country) {
		out.Add("root.country", "is not a country code of two capital letters", "for example DE")
	}
	if life := r.NotAfter.Sub(r.NotBefore.Time); r.NotBefore.IsZero() || life < 365*day || life > maxYears*366*day {
		out.Add("root.not_after", fmt.Sprintf("a root lives one to %d years", maxYears), "write both dates, not_before and not_after")
	}
	if !slices.Contains(algorithm.All(), r.Algorithm) {
		out.Add("root.algorithm", fmt.Sprintf("%.60q is no key that may be used", r.Algorithm),
			fmt.Sprintf("use one of %v", algorithm.All()))
	}
	switch {
	case r.Signatures != Hybrid && r.Signatures != Classical:
		out.Add("root.signatures", fmt.Sprintf("%.60q is not known", r.Signatures), "use hybrid or classical")
	case r.Signatures == Classical && r.SecondAlgorithm != "":
		out.Add("root.second_algorithm", "a classical root has no second key", "leave it out, or use signatures: hybrid")
	case r.Signatures == Hybrid && !slices.Contains(seconds, r.SecondAlgorithm):
		out.Add("root.second_algorithm", fmt.Sprintf("%.60q is no second key of a root", r.SecondAlgorithm),
			fmt.Sprintf("use one of %v", seconds))
	}
}

// maxAttribute is the most characters of a common name or an organization (RFC 5280, A.1).
const maxAttribute = 64

func checkAttribute(out *config.Problems, key, text string) {
	if n := utf8.RuneCountInString(text); n > maxAttribute {
		out.Add(key, fmt.Sprintf("the name has %d characters, and at most %d fit into a certificate", n, maxAttribute), "shorten it")
	}
}

// checkNew holds the rules that apply only before the root exists: afterwards, its section of the plan cannot be corrected.
func (r Root) checkNew(out *config.Problems) {
	for _, a := range [][2]string{{"root.common_name", r.CommonName}, {"root.organization", r.Organization}} {
		if strings.ContainsFunc(a[1], unicode.IsControl) || strings.TrimSpace(a[1]) != a[1] {
			out.Add(a[0], fmt.Sprintf("%q holds a control character, or begins or ends with a space", a[1]), "write the name on one line")
		} else if strings.ContainsAny(a[1], "\u00a0\u00ad\u200b\u2060\ufeff") {
			out.Add(a[0], fmt.Sprintf("%q holds a no-break space or an invisible character", a[1]), "type the name again")
		}
	}
	if strings.ContainsFunc(r.Country, func(c rune) bool { return c < 'A' || c > 'Z' }) {
		out.Add("root.country", "is not a country code of two capital letters", "for example DE")
	}
}

// CheckNewRoot refuses a plan from which no new root may be made. A root that was already made from it can still sign.
func (p *Plan) CheckNewRoot() error { return p.notForNewRoot }

func (k Keep) check(out *config.Problems) {
	if (k.File == nil) == (k.Token == nil) {
		out.Add("keep", "either file or token is needed, and not both", "use file with custodians, or a token with its module and label")
	}
	if f := k.File; f != nil {
		if f.Need < 2 || f.Need > len(f.Custodians) || len(f.Custodians) > shamir.MaxShares {
			out.Add("keep.file.need", fmt.Sprintf("%d of %d custodians cannot be", f.Need, len(f.Custodians)),
				fmt.Sprintf("need at least 2, and name at most %d", shamir.MaxShares))
		}
		checkPeople(out, "keep.file.custodians", f.Custodians)
	}
	if t := k.Token; t != nil {
		if !filepath.IsAbs(t.Module) || t.Label == "" {
			out.Add("keep.token", "module and label are needed",
				"module is the absolute path of the PKCS#11 library, label that of the token")
		}
		if _, err := profile.Read(t.Profile); err != nil {
			out.Add("keep.token.profile", err.Error(), fault.From(err).Remedy)
		}
	}
}

// checkPeople refuses duplicate names and names that cannot be part of a file name.
func checkPeople(out *config.Problems, key string, names []string) {
	for i, n := range names {
		if resource.CheckID("person", n) != nil || slices.Contains(names[:i], n) {
			out.Add(key, fmt.Sprintf("%.60q is not a valid name, or is used twice", n), "use lower-case letters, digits, '.', '-' and '_'")
		}
	}
}

func (w Witnesses) check(out *config.Problems) {
	if w.Need < 1 || w.Need > len(w.Keys) || len(w.Keys) > maxRules {
		out.Add("witnesses", fmt.Sprintf("%d of %d witnesses cannot be", w.Need, len(w.Keys)),
			"make a key for each witness with `csm ca ceremony witness NAME --out FILE`, and copy the line that it prints below witnesses.keys")
	}
	names := w.names()
	checkPeople(out, "witnesses.keys", append(w.names(), byRoot))
	for i, name := range names[:min(len(names), maxRules)] {
		key := w.Keys[name].PublicKey
		same := func(other string) bool {
			return w.Keys[other].PublicKey != nil && certificate.SameKey(key, w.Keys[other].PublicKey)
		}
		if key == nil || slices.ContainsFunc(names[:i], same) {
			out.Add("witnesses.keys."+name, "each witness needs a key of their own", "copy the line that `csm ca ceremony witness` printed")
		}
	}
}

func (s Signs) check(out *config.Problems, r Root) {
	if len(s.CAs) > maxRules || len(s.Cross) > maxRules {
		out.Add("signs", fmt.Sprintf("more than %d rules", maxRules), "use * in common names")
	}
	life := int(r.NotAfter.Sub(r.NotBefore.Time) / day)
	days := func(key string, n int) {
		if n < 1 || n > life {
			out.Add(key, fmt.Sprintf("%d days cannot be", n), fmt.Sprintf("use 1 to %d, the life of the root", life))
		}
	}
	days("signs.crl_days", s.CRLDays)
	for i, c := range s.CAs {
		key := fmt.Sprintf("signs.cas[%d].", i)
		if _, err := path.Match(c.CommonName, ""); err != nil || strings.Trim(c.CommonName, "*? ") == "" {
			out.Add(key+"common_name", fmt.Sprintf("%.60q permits any name or none", c.CommonName),
				"begin with the name of the authority, for example: root *")
		}
		days(key+"days", c.Days)
		if c.PathLength < 0 || c.PathLength > 2 {
			out.Add(key+"path_length", "is not 0 to 2", "0 is right for an issuing CA of CSM")
		}
		if c.Signatures != Classical && (c.Signatures != Hybrid || r.Signatures != Hybrid) {
			out.Add(key+"signatures", fmt.Sprintf("%.60q cannot be below a %s root", c.Signatures, r.Signatures),
				"use classical, or hybrid below a hybrid root")
		}
	}
	for i, c := range s.Cross {
		key := fmt.Sprintf("signs.cross[%d].", i)
		if b, err := hex.DecodeString(plainHash(c.SHA256)); err != nil || len(b) != 32 {
			out.Add(key+"sha256", "is not a SHA-256 fingerprint",
				"copy it from: openssl x509 -in other-root.pem -noout -fingerprint -sha256")
		}
		days(key+"days", c.Days)
		if c.PathLength < 0 || c.PathLength > 4 {
			out.Add(key+"path_length", "is not 0 to 4", "1 is right for a root with issuing CAs")
		}
	}
	checkURL(out, "signs.crl_url", s.CRLURL)
	checkURL(out, "signs.root_url", s.RootURL)
}

// maxURL bounds the length of a URL in a certificate.
const maxURL = 256

func checkURL(out *config.Problems, key, text string) {
	u, err := url.Parse(text)
	switch {
	case text == "":
	case strings.ContainsFunc(text, func(c rune) bool { return c <= ' ' || c > '~' }):
		out.Add(key, "an address in a certificate holds no spaces and only ASCII (RFC 5280, 4.2.1.6)",
			"write %20 for a space, percent-encode other characters of the path, and write the host in its xn-- form")
	case err != nil || u.Scheme != "http" || u.Hostname() == "":
		out.Add(key, fmt.Sprintf("%.100q is no address with http://", text),
			"use plain HTTP: what is there is signed, and a client that checks a certificate cannot use another one for it (RFC 5280, 8)")
	case len(text) > maxURL:
		out.Add(key, fmt.Sprintf("the address has more than %d characters", maxURL), "use a shorter one")
	case certificate.HiddenFromJava(text) != "":
		out.Add(key, "Java cannot read this address: "+certificate.HiddenFromJava(text), "correct the address")
	case u.User != nil:
		out.Add(key, "the address holds a user or password, and every certificate would show it", "publish the file without a login")
	}
}

// plainHash strips the prefix and separators from a fingerprint, as openssl prints it or a user types it.
func plainHash(s string) string {
	s = strings.ToLower(s)
	_, after, found := strings.Cut(s, "=")
	if !found {
		after = s
	}
	return strings.NewReplacer(":", "", " ", "", "sha256:", "").Replace(after)
}
