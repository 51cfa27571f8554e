package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/term"
)

// Connect opens a session for a program other than csm. It reads neither the contexts nor csm's flags.
func Connect(cmd *cobra.Command, c Context) (*Session, error) {
	g := term.Of(cmd)
	client, err := newClient(c, g)
	if err != nil {
		return nil, err
	}
	return &Session{App: &App{}, Global: g, Cmd: cmd, Client: client, Target: c}, nil
}

// SaveContext stores a context and returns its name, and whether csm uses it by default.
// It updates the context that has the same certificate file. It never replaces another context or changes the default one.
func SaveContext(env func(string) string, c Context) (name string, isDefault bool, err error) {
	path := configPath(env)
	all, err := loadContexts(path)
	if err != nil {
		return "", false, err
	}
	if all.Current == "" && len(all.Contexts) == 1 {
		all.Current = all.Contexts[0].Name // Resolve uses a single context by default
	}
	if i := slices.IndexFunc(all.Contexts, func(x Context) bool { return x.Auth.Cert == c.Auth.Cert }); i >= 0 {
		all.Contexts[i].Servers, all.Contexts[i].CAPin = c.Servers, c.CAPin
		c = all.Contexts[i]
	} else {
		for n, base := 2, c.Name; slices.ContainsFunc(all.Contexts, func(x Context) bool { return x.Name == c.Name }); n++ {
			c.Name = fmt.Sprintf("%s-%d", base, n)
		}
		all.Contexts = append(all.Contexts, c)
	}
	if len(all.Contexts) == 1 {
		all.Current = c.Name
	}
	return c.Name, Pick(env("CSM_CONTEXT"), all.Current) == c.Name, all.save(path)
}

// SavedCertificate returns the certificate file of a stored context that names this server, or "".
func SavedCertificate(env func(string) string, server string) string {
	all, err := loadContexts(configPath(env))
	if err != nil {
		return ""
	}

	for _, c := range all.Contexts {
		if c.Auth.Cert != "" && slices.Contains(c.Servers, server) {
			return c.Auth.Cert
		}
	}
	return ""
}

// Hash returns the value that --plan must have for this change.
func (c Change) Hash() string { return c.hash() }
