package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func (a *App) whoamiCommand() *cobra.Command {
	c := &cobra.Command{Use: "whoami", Short: "Show the identity that you are logged in with, and its roles", Args: cobra.NoArgs,
		Example: "  csm whoami\n  csm whoami -o json | jq .grants"}
	return a.Run(c, func(s *Session, _ []string) error {
		return PrintGet(s, op.Whoami(), callerView)
	})
}

func callerView(s *Session, v api.WhoAmI) term.View {
	var p term.Pairs
	p.Add("name", "%s", v.Name)
	p.Add("subject", "%s", v.Subject)
	p.Add("role", "%s", rolesText(v))
	p.Add("groups", "%s", groupsText(v))
	p.Add("applications", "%s", strings.Join(v.Applications, "\n"))
	p.Add("actor", "%s", v.Actor)
	if v.CertificateNotAfter.IsZero() {
		p.Add("login", "%s", loginText(v))
	} else {
		p.Add("certificate ends", "%s", s.At(v.CertificateNotAfter))
	}
	p.Add("context", "%s", s.Target.Name)
	return term.View{Pairs: p}
}

func rolesText(c api.WhoAmI) string {
	if len(c.Bindings) == 0 || len(c.Bindings) == 1 && c.Role != "none" {
		return c.Role
	}
	lines := make([]string, len(c.Bindings))
	for i, b := range c.Bindings {
		lines[i] = resource.Last(b.Role) + " on " + b.Scope
	}
	return strings.Join(lines, "\n")
}

func groupsText(c api.WhoAmI) string {
	const shown = 10
	if more := len(c.Groups) - shown; more > 0 {
		return fmt.Sprintf("%s\nand %d more (-o json shows all)", strings.Join(c.Groups[:shown], "\n"), more)
	}
	return strings.Join(c.Groups, "\n")
}

func loginText(c api.WhoAmI) string {
	text := c.Method
	if c.MFA {
		text += " with a second factor"
	}
	if c.Limited {
		text += ", limited to a part of these roles"
	}
	return text
}
