package signer

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// In a DNS name, ownName stands for each DNS name of a request. ownAddress is each of its addresses as a DNS name, which some
// CAs add for old clients. A wildcard in their place would let one node's certificate name another host.
const ownName, ownAddress = "{name}", "{address}"

// AddedNames are the names that a CA may add to a certificate: DNS names, addresses and URIs.
type AddedNames []string

// Check returns an error if an entry is no name.
func (a AddedNames) Check() error {
	for _, entry := range a {
		names := AddedNames{entry}.forRequest(certificate.Names{DNS: []string{"node.example"}})
		if _, err := names.Normalise(); err != nil {
			return fault.New(fault.Invalid, "bad-name", "%.260q is not a name that a certificate can have", entry).
				Do("write one DNS name, address or URI. In a DNS name, %[1]s stands for each name of the node, as in www.%[1]s", ownName)
		}
	}
	return nil
}

// forRequest returns the names that the answer to a request may have beside those of the request.
func (a AddedNames) forRequest(asked certificate.Names) certificate.Names {
	out := certificate.Names{Wildcards: true}
	for _, entry := range a {
		address, notAddress := netip.ParseAddr(entry)
		switch {
		case notAddress == nil:
			out.IPs = append(out.IPs, address)
		case entry == ownAddress:
			out.DNS = append(out.DNS, asked.IPStrings()...)
		case strings.Contains(entry, ":"):
			out.URIs = append(out.URIs, entry)
		case strings.Contains(entry, ownName):
			for _, name := range asked.DNS {
				out.DNS = append(out.DNS, strings.ReplaceAll(entry, ownName, name))
			}
		default:
			out.DNS = append(out.DNS, entry)
		}
	}
	return out
}

// allowing returns entries that allow the extra names in the answers to all nodes, not only in the answer to this request.
func allowing(extra, asked certificate.Names) AddedNames {
	entries := slices.Concat(extra.IPStrings(), extra.URIs)
	for _, name := range extra.DNS {
		if slices.Contains(asked.IPStrings(), name) {
			name = ownAddress
		}
		for _, own := range asked.DNS {
			if prefix, isBelow := strings.CutSuffix(name, "."+own); isBelow {
				name = prefix + "." + ownName
			}
		}
		entries = append(entries, name)
	}

	slices.Sort(entries)
	return slices.Compact(entries)
}

// addedNamesRemedy leaves out an entry that is no name, because the CA chose its text and a user will paste it into a shell.
func addedNamesRemedy(entries AddedNames) string {
	var flags string
	for _, entry := range entries {
		if (AddedNames{entry}).Check() == nil && !strings.Contains(entry, "'") {
			flags += " --allow-name '" + entry + "'"
		}
	}

	if flags == "" {
		return "have the CA add no names"
	}
	return "have the CA add no names, or return this answer again after you have repeated your `csm ca set-signer` with all its flags, " +
		"--reason and" + clip.Ellipsis(flags, 600)
}
