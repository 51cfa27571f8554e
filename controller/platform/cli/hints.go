package cli

import (
	"errors"
	"regexp"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// suggestedCommand matches a command about a cluster, up to its closing backquote or the end of its line.
var suggestedCommand = regexp.MustCompile("\\bcsm (cluster|node|why|rollout|rotation|migration|protection|db) [^`\n]*")

// withTenant repeats the user's -T in the commands that a text suggests. Without it, they would act on a cluster of the same
// name in the context's tenant.
func (s *Session) withTenant(text string) string {
	if s.App == nil || !s.leavesTenant {
		return text
	}

	return suggestedCommand.ReplaceAllStringFunc(text, func(command string) string {
		return health.NewCommand(resource.Tenant(s.Target.Tenant), command).Line
	})
}

// Print is like Global.Print, and keeps suggested commands in the user's tenant.
func (s *Session) Print(v term.View) error {
	v.Note = s.withTenant(v.Note)
	if v.Prose {
		v.Text = s.withTenant(v.Text)
	}
	return s.Global.Print(v)
}

// addTenantToRemedy changes the fault in err, if there is one.
func (s *Session) addTenantToRemedy(err error) {
	if f, ok := errors.AsType[*fault.Error](err); ok && s.withTenant(f.Remedy) != f.Remedy {
		f.Remedy = s.withTenant(f.Remedy)
	}
}
