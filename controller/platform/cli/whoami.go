package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// caller is the answer of whoami. A controller of an earlier release sends only the first four fields.
type caller struct {
	Name, Actor, Role    string
	CertificateNotAfter  time.Time
	Subject, Method      string
	MFA, Limited         bool
	Groups, Applications []string
	Bindings             []struct{ Role, Scope string }
}

func (a *App) whoamiCommand() *cobra.Command {
	c := &cobra.Command{Use: "whoami", Short: "Show the identity that you are logged in with, and its roles", Args: cobra.NoArgs,
		Example: "  csm whoami\n  csm whoami -o json | jq .grants"}
	return a.Run(c, func(s *Session, _ []string) error {
		v, raw, err := Read[caller](s, "whoami", nil)
		if err != nil {
			return err
		}
		var p ui.Pairs
		p.Add("name", "%s", v.Name)
		p.Add("subject", "%s", v.Subject)
		p.Add("role", "%s", v.roles())
		p.Add("groups", "%s", v.groups())
		p.Add("applications", "%s", strings.Join(v.Applications, "\n"))
		p.Add("actor", "%s", v.Actor)
		if v.CertificateNotAfter.IsZero() {
			p.Add("login", "%s", v.login())
		} else {
			p.Add("certificate ends", "%s", s.At(v.CertificateNotAfter))
		}
		p.Add("context", "%s", s.Target.Name)
		return s.Print(ui.View{Object: raw, Pairs: p})
	})
}

func (c caller) roles() string {
	if len(c.Bindings) == 0 || len(c.Bindings) == 1 && c.Role != "none" {
		return Pick(c.Role, "admin")
	}
	lines := make([]string, len(c.Bindings))
	for i, b := range c.Bindings {
		lines[i] = resource.Last(b.Role) + " on " + b.Scope
	}
	return strings.Join(lines, "\n")
}

func (c caller) groups() string {
	const shown = 10
	if more := len(c.Groups) - shown; more > 0 {
		return fmt.Sprintf("%s\nand %d more (-o json shows all)", strings.Join(c.Groups[:shown], "\n"), more)
	}
	return strings.Join(c.Groups, "\n")
}

func (c caller) login() string {
	text := c.Method
	if c.MFA {
		text += " with a second factor"
	}
	if c.Limited {
		text += ", limited to a part of these roles"
	}
	return text
}
