package compliancecli

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func profileName(s *cli.Session, arg string) string {
	return s.TenantName() + "/complianceProfiles/" + resource.Last(arg)
}

func profile(a *cli.App) *cobra.Command {
	list := a.Run(&cobra.Command{Use: "list", Short: "List the built-in profiles and the tenant's own", Args: cobra.NoArgs,
		Example: "  csm compliance profile list"}, listProfiles)
	get := a.Run(&cobra.Command{Use: "get PROFILE", Short: "Print a profile as YAML", Args: cobra.ExactArgs(1),
		Long: "The profile baseline defines all built-in rules.", Example: "  csm compliance profile get pci-dss"},
		func(s *cli.Session, args []string) error {
			return cli.PrintGet(s, op.GetComplianceProfile(profileName(s, args[0])), func(_ *cli.Session, v api.ComplianceProfile) term.View {
				return term.View{Text: v.Document}
			})
		})
	remove := a.Run(&cobra.Command{Use: "delete PROFILE", Short: "Delete a profile of the tenant", Args: cobra.ExactArgs(1),
		Example: "  csm compliance profile delete internal --yes"},
		func(s *cli.Session, args []string) error {
			return cli.SayConfirmed(s, op.DeleteComplianceProfile(profileName(s, args[0])), "deleted profile %s", args[0])
		})
	return cli.Group("profile", "Manage the tenant's own rules and profiles", list, get, setProfile(a), remove)
}

func listProfiles(s *cli.Session, _ []string) error {
	columns := []term.Column{{Name: "PROFILE"}, {Name: "TITLE"}, {Name: "BUILT IN"}}
	return cli.PrintList(s, op.ListComplianceProfiles(s.TenantName()), columns, func(p api.ComplianceProfile) []string {
		return []string{resource.Last(p.Name), p.Title, cli.YesNo(p.BuiltIn)}
	})
}

func setProfile(a *cli.App) *cobra.Command {
	var file string
	c := &cobra.Command{Use: "set PROFILE", Short: "Create or replace a profile from a YAML file", Args: cobra.ExactArgs(1),
		Long: "With --dry-run, it only compiles the rules.", Example: "  csm compliance profile set internal -f internal.yaml --yes"}
	c.Flags().StringVarP(&file, "file", "f", "", "the YAML file; - for standard input")
	_ = c.MarkFlagRequired("file") // the flag exists
	return a.Run(c, func(s *cli.Session, args []string) error {
		text, err := s.ReadText(file)
		if err != nil {
			return err
		}
		r := op.SetComplianceProfile(profileName(s, args[0]), api.ComplianceDocument{Document: string(text), File: filepath.Base(file)})
		return cli.PrintConfirmed(s, r, func(*cli.Session, api.ComplianceProfile) term.View {
			return term.View{Text: "saved profile " + args[0] + "; `csm compliance assess` applies it now\n"}
		})
	})
}
