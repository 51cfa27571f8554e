package rbac

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Application is a set of certificate names with their owners. Within a tenant, a name belongs to one application.
type Application struct {
	// Name is tenants/T/applications/ID.
	Name string
	// Owners are subjects.
	Owners []string
	// DNS holds host names, and patterns "*.DOMAIN" that stand for every name below DOMAIN.
	DNS, IPs, URIs []string
	// Authority and Templates, if set, are the only ones that the owners may use.
	Authority string
	Templates []string
}

// Normalise checks the names, and spells them as certificates do.
func (a *Application) Normalise() error {
	var hosts, patterns []string
	for _, name := range a.DNS {
		domain, wildcard := strings.CutPrefix(name, "*.")
		if !wildcard {
			hosts = append(hosts, name)
			continue
		}
		parsed, err := certificate.ParseNames([]string{domain}, nil, nil)
		if err != nil {
			return err
		}
		if !strings.Contains(parsed.DNS[0], ".") {
			return fault.New(fault.Invalid, "bad-name", "%.80q stands for a whole top-level domain", name).
				Do("name a domain of the application, such as *.orders.example.com")
		}
		patterns = append(patterns, "*."+parsed.DNS[0])
	}
	names, err := certificate.ParseNames(hosts, a.IPs, a.URIs)
	if err != nil {
		return err
	}
	a.DNS, a.IPs, a.URIs = sortedSet(append(names.DNS, patterns...)), names.IPStrings(), names.URIs
	a.Owners, a.Templates = sortedSet(a.Owners), sortedSet(a.Templates)
	return nil
}

func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// Names returns all names and patterns, and the application's ID, which certificates may have as their common name.
func (a *Application) Names() []string {
	return slices.Concat([]string{resource.Last(a.Name)}, a.DNS, a.IPs, a.URIs)
}

func (a *Application) hasHost(name string) bool {
	return slices.ContainsFunc(a.DNS, func(own string) bool {
		return own == name || strings.HasPrefix(own, "*.") && strings.HasSuffix(name, own[1:])
	})
}

func (a *Application) hasIPOrURI(name string) bool {
	return slices.Contains(a.IPs, name) || slices.Contains(a.URIs, name)
}

// hasCommonName reports whether cn is the application's ID or one of its names. A pattern matches only host names, so
// that "admin,OU=x.orders.example.com" cannot pass for one.
func (a *Application) hasCommonName(cn string) bool {
	if cn == resource.Last(a.Name) || a.hasIPOrURI(cn) {
		return true
	}
	host, err := certificate.ParseNames([]string{cn}, nil, nil)
	return err == nil && a.hasHost(host.DNS[0])
}

// Foreign returns the names of a certificate that are not the application's.
func (a *Application) Foreign(names certificate.Names, commonName string) (foreign []string) {
	add := func(list []string, own func(string) bool) {
		for _, name := range list {
			if !own(name) && !slices.Contains(foreign, name) {
				foreign = append(foreign, name)
			}
		}
	}
	add(names.DNS, a.hasHost)
	add(names.IPStrings(), func(ip string) bool { return slices.Contains(a.IPs, ip) })
	add(names.URIs, func(uri string) bool { return slices.Contains(a.URIs, uri) })
	if commonName != "" && !slices.Contains(names.DNS, commonName) {
		add([]string{commonName}, a.hasCommonName)
	}
	return foreign
}

// MayRequest reports whether a certificate has a name, and no name that is not the application's. Only then may the application get it,
// renew it, or take its key.
func (a *Application) MayRequest(names certificate.Names, commonName string) bool {
	return (commonName != "" || !names.Empty()) && len(a.Foreign(names, commonName)) == 0
}

// Owns is the one rule for whose certificate a leaf is. Its URIs decide, because they are identities and outlast a change of address.
// A leaf without any needs all its host names and addresses to be the application's, or else its common name if it has neither.
// The applications of a tenant share no name, so at most one owns a leaf.
func (a *Application) Owns(names certificate.Names, commonName string) bool {
	return a.MayRequest(deciding(names, commonName))
}

// deciding returns the part of a certificate's names that Owns looks at.
func deciding(names certificate.Names, commonName string) (certificate.Names, string) {
	switch {
	case len(names.URIs) > 0:
		return certificate.Names{URIs: names.URIs}, ""
	case !names.Empty():
		return names, ""
	}
	return names, commonName
}

// Overlap returns a name that both applications claim, or "".
func (a *Application) Overlap(b *Application) string {
	for _, pair := range [][2]*Application{{a, b}, {b, a}} {
		one, other := pair[0], pair[1]
		for _, name := range one.Names() {
			if other.hasHost(name) || other.hasIPOrURI(name) {
				return name
			}
		}
	}
	return ""
}
