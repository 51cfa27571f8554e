package keyringcli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func shred(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "shred TENANT", Short: "Destroy the data encryption keys of a tenant, for good", Args: cobra.ExactArgs(1),
		Long: "The tenant's keys that are encrypted in the state can never be used again, not even with the recovery share.\n" +
			"Backups that were made before can still open them: delete those too.\n" +
			"Keys in an HSM or in Vault are not destroyed, and their CAs go on signing. The plan names them.",
		Example: "  csm key shred acme --reason \"contract ended\" --dry-run"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		name := resource.Tenant(args[0])
		authorities, _, _, err := cli.List[view.Authority](s, name+"/authorities", nil, 0)
		if err != nil {
			return err
		}
		destroyed, left := shredEffects(authorities)
		effects := slices.Concat(destroyed, left, []string{"this cannot be undone"})
		if err := s.Confirm(cli.Change{Verb: "shred", Name: name, Grave: true, Effects: effects}); err != nil {
			return err
		}
		if _, err := s.Post(name+":shred", map[string]any{"reason": s.Reason}); err != nil || s.DryRun {
			return err
		}
		for _, text := range left {
			s.Say("warning: %s", text)
		}
		return nil
	})
}

// shredEffects says which CAs lose their keys, and which keep them outside of the state.
func shredEffects(authorities []view.Authority) (destroyed, left []string) {
	for _, a := range authorities {
		issuers := map[string][]string{} // by the place of their keys
		for _, i := range a.Issuers {
			if len(i.Keys) > 0 {
				issuers[i.Keys[0].Place] = append(issuers[i.Keys[0].Place], resource.Last(i.Name))
			}
		}
		cas := func(place string) string {
			return fmt.Sprintf("%s (%s)", resource.Last(a.Name), strings.Join(issuers[place], ", "))
		}
		if len(issuers["state"]) > 0 {
			destroyed = append(destroyed, "the keys of "+cas("state")+" are destroyed: no more certificates or revocation lists")
		}
		if len(issuers["hsm"]) > 0 {
			left = append(left, "the keys of "+cas("hsm")+" stay in the HSM and go on signing: delete them with the vendor's tools")
		}
		if len(issuers["vault"]) > 0 {
			left = append(left, "the keys of "+cas("vault")+" stay in Vault and go on signing: delete them in the transit engine")
		}
	}
	return destroyed, left
}
