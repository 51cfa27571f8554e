package inspect

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"net"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// generalName reads one GeneralName (RFC 5280, 4.2.1.6) as openssl writes it: "DNS:n1.example".
func generalName(in *cryptobyte.String) string {
	var value cryptobyte.String
	var tag cbasn1.Tag
	if !in.ReadAnyASN1(&value, &tag) {
		*in = nil
		return "unreadable"
	}
	switch tag &^ 0x20 {
	case 0x80:
		var id asn1.ObjectIdentifier
		if value.ReadASN1ObjectIdentifier(&id) {
			return "otherName:" + id.String()
		}
	case 0x81:
		return "email:" + string(value)
	case 0x82:
		return "DNS:" + string(value)
	case 0x84:
		var name pkix.RDNSequence
		if _, err := asn1.Unmarshal(value, &name); err == nil {
			return "directoryName:" + name.String()
		}
	case 0x86:
		return "URI:" + string(value)
	case 0x87:
		switch len(value) {
		case 4, 16:
			return "IP:" + net.IP(value).String()
		case 8, 32: // of a constraint
			half := len(value) / 2
			return "IP:" + (&net.IPNet{IP: net.IP(value[:half]), Mask: net.IPMask(value[half:])}).String()
		}
	case 0x88:
		return "registeredID:" + hexOf(value)
	}
	return "other:" + hexOf(value)
}

func namesLines(in cryptobyte.String) []string {
	var list cryptobyte.String
	if !in.ReadASN1(&list, cbasn1.SEQUENCE) {
		return nil
	}
	out := []string{}
	for !list.Empty() {
		out = append(out, generalName(&list))
	}
	return out
}

func constraintLines(in cryptobyte.String) []string {
	var body cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) {
		return nil
	}
	out := []string{}
	for n, word := range []string{"permitted ", "excluded "} {
		var trees, tree cryptobyte.String
		var present bool
		if !body.ReadOptionalASN1(&trees, &present, cbasn1.Tag(n).ContextSpecific().Constructed()) {
			return nil
		}
		for !trees.Empty() {
			if !trees.ReadASN1(&tree, cbasn1.SEQUENCE) {
				return nil
			}
			out = append(out, word+generalName(&tree))
		}
	}
	return out
}

// maxDepth bounds how deep urlsWithin looks: a distribution point has its URLs four levels down.
const maxDepth = 6

// urlsWithin collects the URIs of distribution points, ignoring the structure around them.
func urlsWithin(in cryptobyte.String) []string { return urls(in, maxDepth) }

func urls(in cryptobyte.String, depth int) []string {
	out := []string{}
	for !in.Empty() && depth > 0 {
		var value cryptobyte.String
		var tag cbasn1.Tag
		if !in.ReadAnyASN1(&value, &tag) {
			return out
		}
		switch {
		case tag == cbasn1.Tag(6).ContextSpecific():
			out = append(out, "URI:"+string(value))
		case tag&0x20 != 0:
			out = append(out, urls(value, depth-1)...)
		}
	}
	return out
}
