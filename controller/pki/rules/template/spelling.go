package template

import "strings"

// spellings maps the words of a template, in lower case and without separators, to how CSM writes them.
var spellings = map[string]string{
	"application": "application", "server": "server", "node": "node", "classical": classical,
	"serverauth": "serverAuth", "clientauth": "clientAuth",
	"dns": "dns", "ips": "ips", "ip": "ips", "uris": "uris", "uri": "uris",
	"p384": "P-384", "secp384r1": "P-384", "p521": "P-521", "secp521r1": "P-521",
	"rsa4096": "RSA-4096", "rsa6144": "RSA-6144", "rsa8192": "RSA-8192",
}

var separators = strings.NewReplacer("-", "", "_", "", " ", "", ":", "")

func spelled(word string) string {
	if s, known := spellings[separators.Replace(strings.ToLower(word))]; known {
		return s
	}
	return word
}

// respell accepts "Server", "client_auth" and "secp384r1". It leaves all text alone that goes into a certificate.
func (d *Document) respell() {
	d.Base, d.Signatures = spelled(d.Base), spelled(d.Signatures)
	for _, list := range [][]string{d.Usages, d.Names.LeaveOut, d.Key.Algorithms} {
		for i, word := range list {
			list[i] = spelled(word)
		}
	}
}
