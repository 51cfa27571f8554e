package issuance

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Change is a difference between a request and its certificate. A value that the request left open is not a change.
type Change struct {
	Field  string `json:"field" enum:"subject,names,usages,keyUsage,extension,validity"`
	Asked  string `json:"asked"`
	Issued string `json:"issued" doc:"empty when it was left out"`
	Reason string `json:"reason"`
}

// listChanges compares a user's request with the certificate that it gets. It leaves out the validity, which depends on
// the issuer.
func (o order) listChanges() []Change {
	out := subjectChanges(o.parsedRequest.request.Subject.Names, o.subject)
	for i, c := range out {
		if o.onlyCommonName && !strings.HasPrefix(c.Asked, "CN=") {
			out[i].Reason = "the owner of an application chooses only the common name"
		}
	}
	if left := o.names.Missing(o.parsedRequest.names); !left.Empty() {
		out = append(out, Change{"names", left.String(), "", "template " + o.template.Name + " leaves them out"})
	}
	for _, e := range o.parsedRequest.request.Extensions {
		switch {
		case e.Id.Equal(oidSubjectAltName):
			for _, n := range unsupportedNames(e.Value) {
				out = append(out, Change{"names", n, "", "certificates carry DNS names, addresses and URIs"})
			}
		case e.Id.Equal(oidExtKeyUsage):
			if asked, issued := usagesAsked(e.Value), usageNames(o.template.Usages); asked != issued {
				out = append(out, Change{"usages", asked, issued, "the usages of profile " + o.template.Name})
			}
		case e.Id.Equal(oidKeyUsage):
			if asked, issued := keyUsageAsked(e.Value), strings.Join(certificate.KeyUsageNames(keyUsage(o.parsedRequest.public,
				o.template)), ", "); asked != issued {
				out = append(out, Change{"keyUsage", asked, issued, "what TLS needs with this kind of key"})
			}
		case e.Id.Equal(oidBasic):
			if ca, _ := asksForCA(e.Value); ca {
				out = append(out, Change{"extension", "CA:TRUE", "CA:FALSE", "CA certificates are made with `csm ca`"})
			}
		case e.Id.Equal(oidSubjectKeyID): // always computed from the key
		default:
			out = append(out, Change{"extension", extensionName(e.Id), "", "not supported"})
		}
	}
	return out
}

// validityChange returns the change for a validity that was cut at the issuer's expiry, or nil.
func validityChange(asked, issued time.Duration) []Change {
	if asked <= issued {
		return nil
	}
	return []Change{{"validity", formatValidity(asked), formatValidity(issued), "cut at the end of the issuing CA"}}
}

func formatValidity(d time.Duration) string {
	if d > 3*day {
		return duration.Short(d)
	}
	return duration.Whole(d.Truncate(time.Hour))
}

func subjectChanges(asked []pkix.AttributeTypeAndValue, subject pkix.Name) (out []Change) {
	var issued []pkix.AttributeTypeAndValue
	for _, set := range subject.ToRDNSequence() {
		issued = append(issued, set...)
	}
	for _, a := range asked {
		same := func(b pkix.AttributeTypeAndValue) bool { return a.Type.Equal(b.Type) && a.Value == b.Value }
		if a.Value == "" || slices.ContainsFunc(issued, same) {
			continue
		}
		c := Change{Field: "subject", Asked: attributeText(a),
			Reason: "the subject carries CN, O, OU, C, ST and L within the lengths of RFC 5280"}
		if a.Type.Equal(oidCommonName) && subject.CommonName != "" {
			c.Issued = "CN=" + subject.CommonName
		}
		if text, ok := a.Value.(string); ok && a.Type.Equal(oidCommonName) {
			c.Reason = "another common name was given"
			if utf8.RuneCountInString(text) > maxCommonName {
				c.Reason = fmt.Sprintf("a common name has at most %d characters; the name is among the DNS names, where it counts",
					maxCommonName)
			}
		}
		out = append(out, c)
	}
	return out
}

// attributeNames holds the names of common attributes that pkix does not know.
var attributeNames = map[string]string{"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
	"1.2.840.113549.1.9.1": "emailAddress",
	"2.5.4.4":              "SN", "2.5.4.12": "title", "2.5.4.42": "GN"}

func attributeText(a pkix.AttributeTypeAndValue) string {
	if name, ok := attributeNames[a.Type.String()]; ok {
		return name + "=" + fmt.Sprint(a.Value)
	}
	return pkix.RDNSequence{{a}}.String()
}

// unsupportedNames describes the alternative names of a request that crypto/x509 ignores (RFC 5280, 4.2.1.6).
func unsupportedNames(san []byte) (out []string) {
	names, one := cryptobyte.String(san), cryptobyte.String(nil)
	if !names.ReadASN1(&names, cbasn1.SEQUENCE) {
		return nil
	}
	for !names.Empty() {
		var tag cbasn1.Tag
		if !names.ReadAnyASN1(&one, &tag) {
			return out
		}
		switch tag & 0x1f {
		case 0:
			kind := "other name"
			var id asn1.ObjectIdentifier
			if one.ReadASN1ObjectIdentifier(&id) {
				kind += " " + id.String()
			}
			out = append(out, kind)
		case 4:
			out = append(out, "directory name")
		case 8:
			out = append(out, "registered ID")
		case 3, 5:
			out = append(out, "X.400 or EDI name")
		}
	}
	return out
}

func usageNames(list []x509.ExtKeyUsage) string {
	var out []string
	for _, u := range list {
		out = append(out, certificate.UsageName(u))
	}
	slices.Sort(out)
	return strings.Join(out, ", ")
}

func extensionName(id asn1.ObjectIdentifier) string {
	known := map[string]string{"2.5.29.32": "certificatePolicies", "1.3.6.1.5.5.7.1.24": "tlsfeature",
		"2.16.840.1.113730.1.13": "nsComment", "2.16.840.1.113730.1.1": "nsCertType",
		"1.3.6.1.4.1.311.20.2": "certificate template name", "1.3.6.1.4.1.311.21.7": "certificate template",
		"1.3.6.1.4.1.311.21.10": "application policies",
		"1.2.840.113549.1.9.15": "S/MIME capabilities", "2.5.29.31": "crlDistributionPoints", "1.3.6.1.5.5.7.1.1": "authorityInfoAccess"}
	if n, ok := known[id.String()]; ok {
		return n
	}
	return id.String()
}
