package rbac

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Index finds the application that owns a certificate without trying each one. The zero value is empty.
type Index struct {
	applications []*Application
	// claims holds, for each name and pattern, the positions of the applications that have it.
	claims map[string][]int
}

// Add appends an application.
func (x *Index) Add(a *Application) {
	if x.claims == nil {
		x.claims = map[string][]int{}
	}
	for _, name := range a.Names() {
		x.claims[name] = append(x.claims[name], len(x.applications))
	}
	x.applications = append(x.applications, a)
}

// Owning returns the first application that owns a certificate with these names, or nil. x may be nil.
func (x *Index) Owning(names certificate.Names, commonName string) *Application {
	if x == nil {
		return nil
	}

	// An owner has all the deciding names, so any one of them finds it.
	names, commonName = deciding(names, commonName)
	var candidates []int
	if all := slices.Concat(names.DNS, names.IPStrings(), names.URIs); len(all) > 0 {
		candidates = x.claiming(all[0])
	} else {
		candidates = x.claiming(commonName)
		if host, err := certificate.ParseNames([]string{commonName}, nil, nil); err == nil {
			candidates = append(candidates, x.claiming(host.DNS[0])...)
		}
	}

	slices.Sort(candidates)
	for _, i := range candidates {
		if x.applications[i].Owns(names, commonName) {
			return x.applications[i]
		}
	}
	return nil
}

// claiming returns the positions of the applications that have the name, or a pattern above it.
func (x *Index) claiming(name string) []int {
	found := slices.Clone(x.claims[name])
	for _, domain, ok := strings.Cut(name, "."); ok; _, domain, ok = strings.Cut(domain, ".") {
		found = append(found, x.claims["*."+domain]...)
	}
	return found
}
