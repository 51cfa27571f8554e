package template

import (
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/net/idna"

	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// maxAdded limits the names that a template adds, because a request may already carry many.
	maxAdded = 8
	// maxExtensions limits the extensions, because a node's chain must stay small.
	maxExtensions = 8
)

var usages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}

// checkUsages requires every usage of the base. A Cassandra node uses one keystore as both server and client of its peers.
func (t *Template) checkUsages(p *config.Problems) {
	if len(t.Document.Usages) == 0 {
		return
	}
	t.Usages = nil
	for i, name := range t.Document.Usages {
		if !slices.ContainsFunc(usages, func(u x509.ExtKeyUsage) bool { return certificate.UsageName(u) == name }) {
			p.Add(fmt.Sprintf("usages[%d]", i), fmt.Sprintf("%.40q is not a usage of certificates for Cassandra", name),
				"use serverAuth and clientAuth")
			return
		}
	}
	for _, u := range usages { // in the order of the built-in templates
		if slices.Contains(t.Document.Usages, certificate.UsageName(u)) {
			t.Usages = append(t.Usages, u)
		}
	}
	for _, u := range t.On.Usages {
		if slices.Contains(t.Usages, u) {
			continue
		}
		why := fmt.Sprintf("certificates of %s need %s", t.Base, certificate.UsageName(u))
		if t.On.Node {
			why += ": a node is server and client of its peers, which would refuse it"
		}
		p.Add("usages", why, "add "+certificate.UsageName(u))
	}
}

func (t *Template) checkValidity(p *config.Problems) {
	if most := t.Document.Validity.Max; most != nil {
		t.Max = *most
	}
	t.Validity = min(t.Validity, t.Max)
	if usual := t.Document.Validity.Default; usual != nil {
		t.Validity = *usual
	}
	switch {
	case t.Max < t.On.Min:
		p.Add("validity.max", fmt.Sprintf("%s is below %s: renewal could not keep up with an outage", t.Max, t.On.Min), "use 7d or more")
	case t.Validity < t.On.Min:
		p.Add("validity.default", fmt.Sprintf("%s is below %s: renewal could not keep up with an outage", t.Validity, t.On.Min),
			"use 7d or more")
	case t.Max > t.On.Max:
		p.Add("validity.max", fmt.Sprintf("%.4g days is above the %d days of %s", t.Max.Hours()/24, t.On.Max/(24*time.Hour), t.Base),
			"use less")
	case t.Validity > t.Max:
		p.Add("validity.default", fmt.Sprintf("the default is above the maximum of %.4g days", t.Max.Hours()/24),
			"use a shorter default or a longer maximum")
	}
}

func (t *Template) checkKeys(p *config.Problems) {
	for i, name := range t.Key.Algorithms {
		k, err := algorithm.Parse(name)
		if err != nil || name == "" {
			p.Add(fmt.Sprintf("key.algorithms[%d]", i), fmt.Sprintf("%.40q is not a key algorithm that may be used", name),
				fmt.Sprintf("use one of %v, %s and %s", algorithm.All(), algorithm.RSA6144, algorithm.RSA8192))
			return
		}
		t.Algorithms = append(t.Algorithms, k)
	}
	if t.On.Node && len(t.Algorithms) > 0 && !slices.Contains(t.Algorithms, t.On.Keys) {
		p.Add("key.algorithms", fmt.Sprintf("agents make %s keys: no node could renew its certificate", t.On.Keys),
			fmt.Sprintf("add %s", t.On.Keys))
	}
}

func (t *Template) checkNames(p *config.Problems) {
	if t.AllowsWildcards() && t.On.Node {
		p.Add("names.wildcards", "a node's certificate cannot have a wildcard", "use 'base: server' or 'base: application'")
	}
	for i, sort := range t.Names.LeaveOut {
		switch {
		case sort != "dns" && sort != "ips" && sort != "uris":
			p.Add(fmt.Sprintf("names.leave_out[%d]", i), fmt.Sprintf("%.20q is not a sort of names", sort), "use dns, ips or uris")
		case t.On.Node:
			p.Add(fmt.Sprintf("names.leave_out[%d]", i),
				"peers compare the names of a node's certificate with its address, and would refuse it", "remove leave_out")
		}
	}
	if len(t.Names.DNS)+len(t.Names.URIs) > maxAdded {
		p.Add("names", fmt.Sprintf("a template adds at most %d names", maxAdded), "leave some out")
	}
	sample := Variables{"t", "a", "c", "n"}
	for i, d := range t.Names.DNS {
		key := fmt.Sprintf("names.dns[%d]", i)
		if !t.checkPattern(p, key, d, 253) {
			continue
		}
		for label := range strings.SplitSeq(d, ".") {
			if maxExpandedLen(label) > maxVariableLen {
				p.Add(key, "a label could be longer than 63 bytes", "put a dot between variables")
				break
			}
		}
		if _, err := (certificate.Names{DNS: []string{sample.Expand(d)}}).Normalise(); err != nil {
			p.Add(key, err.Error(), "write it like '{node}.{cluster}.db.example'")
		} else if why := whyInvalidIDN(d); why != "" && !p.Stored() {
			p.Add(key, why, "copy the ASCII form of the name from its DNS zone")
		}
	}
	for i, u := range t.Names.URIs {
		key := fmt.Sprintf("names.uris[%d]", i)
		if !t.checkPattern(p, key, u, 2048) {
			continue
		}
		if _, err := (certificate.Names{URIs: []string{sample.Expand(u)}}).Normalise(); err != nil {
			p.Add(key, err.Error(), "write it like 'https://{tenant}.example/'")
		}
		if why := certificate.HiddenFromJava(sample.Expand(u)); why != "" {
			p.Add(key, "Java would read none of the names: "+why, "write another URI")
		} else if !p.Stored() && strings.ContainsFunc(u, func(c rune) bool { return c > unicode.MaxASCII }) {
			p.Add(key, "a URI in a certificate holds only ASCII (RFC 5280, 7.4)", "percent-encode the other characters")
		}
		if strings.HasPrefix(strings.ToLower(u), "spiffe:") {
			p.Add(key, "a certificate has one SPIFFE ID, which is the node's or the application's own", "use another scheme")
		}
	}
}

// whyInvalidIDN returns the reason why a label that starts with xn-- is not a valid internationalised name, or "". The
// signer would refuse every certificate with such a name.
func whyInvalidIDN(name string) string {
	for label := range strings.SplitSeq(strings.ToLower(name), ".") {
		if _, err := idna.Lookup.ToUnicode(label); err != nil && strings.HasPrefix(label, "xn--") {
			return fmt.Sprintf("%.63q is not a valid internationalised label", label)
		}
	}
	return ""
}

// checkPattern checks a pattern's variables, length and characters, and reports whether it is valid.
func (t *Template) checkPattern(p *config.Problems, key, text string, most int) bool {
	switch v := firstUnknownVariable(text, t.On.Node); {
	case text == "" || strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c == 0x7f || c == 0xFFFD }):
		p.Add(key, "the value is empty or holds control characters", "write a value")
	case v != "":
		known := "{tenant} and {authority}"
		if t.On.Node {
			known = "{tenant}, {authority}, {cluster} and {node}"
		}
		p.Add(key, fmt.Sprintf("there is no variable %.40s here", v), "use "+known)
	case maxExpandedLen(text) > most:
		p.Add(key, fmt.Sprintf("the value could be longer than %d characters", most),
			"use a shorter text; a variable counts as 63 characters")
	default:
		return true
	}
	return false
}

// reservedArcs lists the arcs whose extensions TLS libraries interpret or CSM writes.
var reservedArcs = []string{"2.5.29.", "1.3.6.1.5.5.7.", "1.3.6.1.4.1.11129.", "2.16.840.1.113730."}

func (t *Template) checkExtensions(p *config.Problems) {
	if len(t.Extensions.Policies)+len(t.Extensions.Text) > maxExtensions {
		p.Add("extensions", fmt.Sprintf("a template adds at most %d policies and extensions", maxExtensions), "leave some out")
		return
	}
	seen := map[string]bool{}
	read := func(key, text string) asn1.ObjectIdentifier {
		id, err := parseOID(text, p.Stored())
		switch {
		case err != nil:
			p.Add(key, err.Message, err.Remedy)
		case seen[text]:
			p.Add(key, text+" stands here twice", "keep one of the two")
		}
		seen[text] = true
		return id
	}
	for i, text := range t.Extensions.Policies {
		t.Policies = append(t.Policies, read(fmt.Sprintf("extensions.policies[%d]", i), text))
	}
	clear(seen)
	for i, e := range t.Extensions.Text {
		key := fmt.Sprintf("extensions.text[%d]", i)
		t.texts = append(t.texts, read(key+".oid", e.OID))
		if slices.ContainsFunc(reservedArcs, func(arc string) bool { return strings.HasPrefix(e.OID, arc) }) {
			p.Add(key+".oid", e.OID+" has a meaning to TLS libraries", "use an identifier of your own organisation, below 1.3.6.1.4.1")
		}
		t.checkPattern(p, key+".value", e.Value, 256)
	}
}

var dotted = regexp.MustCompile(`^([01]\.[1-3]?\d|2\.(0|[1-9]\d*))(\.(0|[1-9]\d*))+$`)

// maxArcs limits the parts of an object identifier.
const maxArcs = 20

// parseOID parses an object identifier. It refuses parts that are too large for crypto/x509.
func parseOID(text string, stored bool) (asn1.ObjectIdentifier, *fault.Error) {
	wrong := func(format string, args ...any) *fault.Error {
		return fault.New(fault.Invalid, "bad-template", format, args...)
	}
	if !dotted.MatchString(text) {
		return nil, wrong("%.60q is not an object identifier", text).Do("write it like 1.3.6.1.4.1.32473.1")
	}
	var id asn1.ObjectIdentifier
	for part := range strings.SplitSeq(text, ".") {
		n, err := strconv.ParseUint(part, 10, 31)
		// Under the first arc 2, DER adds 80 to the second part (X.690, 8.19.4).
		if err != nil || len(id) == 1 && n > math.MaxInt32-80 && !stored {
			return nil, wrong("the part %.40s is too large: CSM and other programs in Go read parts of at most 31 bits", part).
				Do("use an identifier below your enterprise number, 1.3.6.1.4.1.NUMBER, in place of one from a UUID")
		}
		id = append(id, int(n))
	}
	if len(id) > maxArcs {
		return nil, wrong("the object identifier has more than %d parts", maxArcs).Do("use a shorter one")
	}
	return id, nil
}

func (t *Template) checkReplaces(p *config.Problems, exists policy.Exists) {
	if len(t.Replaces.Clusters) > 0 && !t.On.Node {
		p.Add("replaces.clusters", "certificates of applications belong to no cluster", "write replaces.authorities")
	}
	for _, l := range []struct {
		key, kind string
		list      []string
	}{{"clusters", policy.ClusterKind, t.Replaces.Clusters}, {"authorities", policy.AuthorityKind, t.Replaces.Authorities},
		{"regions", policy.RegionKind, t.Replaces.Regions}} {
		for i, name := range l.list {
			key := fmt.Sprintf("replaces.%s[%d]", l.key, i)
			if err := resource.CheckID("name", name); err != nil {
				p.Add(key, fmt.Sprintf("%.80q is not a name", name), "write the short name, like prod")
			} else {
				exists.Require(p, key, l.kind, name)
			}
		}
	}
}
