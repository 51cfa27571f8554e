package template

import "strings"

// spellings maps each keyword of a template, in lower case and without separators, to its canonical form.
var spellings = map[string]string{
	"application": "application", "server": "server", "node": "node", "classical": classical,
	"serverauth": "serverAuth", "clientauth": "clientAuth",
	"dns": "dns", "ips": "ips", "ip": "ips", "uris": "uris", "uri": "uris",
	"p384": "P-384", "secp384r1": "P-384", "p521": "P-521", "secp521r1": "P-521",
	"rsa4096": "RSA-4096", "rsa6144": "RSA-6144", "rsa8192": "RSA-8192",
}

var separators = strings.NewReplacer("-", "", "_", "", " ", "", ":", "")

func canonicalKeyword(word string) string {
	if s, known := spellings[separators.Replace(strings.ToLower(word))]; known {
		return s
	}
	return word
}

// normaliseKeywords accepts variants such as "Server", "client_auth" and "secp384r1". It never changes text that goes
// into a certificate.
func (d *Document) normaliseKeywords() {
	d.Base, d.Signatures = canonicalKeyword(d.Base), canonicalKeyword(d.Signatures)
	for _, list := range [][]string{d.Usages, d.Names.LeaveOut, d.Key.Algorithms} {
		for i, word := range list {
			list[i] = canonicalKeyword(word)
		}
	}
}
