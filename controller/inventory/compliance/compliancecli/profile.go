package compliancecli

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type profileView struct {
	Name, Title, Document string
	BuiltIn               bool
}

func profileName(s *cli.Session, arg string) string {
	return s.TenantName() + "/complianceProfiles/" + resource.Last(arg)
}

// nameOf returns the name of an item of a list, for -o name.
func nameOf(item any) string {
	var v struct{ Name string }
	raw, _ := item.(json.RawMessage)
	_ = json.Unmarshal(raw, &v) // cli.List has decoded it before
	return v.Name
}

func profile(a *cli.App) *cobra.Command {
	list := a.Run(&cobra.Command{Use: "list", Short: "List the built-in profiles and the tenant's own", Args: cobra.NoArgs,
		Example: "  csm compliance profile list"}, listProfiles)
	get := a.Run(&cobra.Command{Use: "get PROFILE", Short: "Print a profile as YAML", Args: cobra.ExactArgs(1),
		Long: "The profile baseline defines all built-in rules.", Example: "  csm compliance profile get pci-dss"},
		func(s *cli.Session, args []string) error {
			v, raw, err := cli.Read[profileView](s, profileName(s, args[0]), nil)
			if err != nil {
				return err
			}
			return s.Print(ui.View{Object: raw, Text: v.Document})
		})
	remove := a.Run(&cobra.Command{Use: "delete PROFILE", Short: "Delete a profile of the tenant", Args: cobra.ExactArgs(1),
		Example: "  csm compliance profile delete internal --yes"},
		func(s *cli.Session, args []string) error {
			_, err := s.SendConfirmed(cli.Call{Method: http.MethodDelete, Path: profileName(s, args[0])})
			if err == nil && !s.DryRun {
				s.Say("deleted profile %s", args[0])
			}
			return err
		})
	return cli.Group("profile", "Manage the tenant's own rules and profiles", list, get, setProfile(a), remove)
}

func listProfiles(s *cli.Session, _ []string) error {
	all, items, raw, err := cli.List[profileView](s, s.TenantName()+"/complianceProfiles", nil, 0)
	if err != nil {
		return err
	}
	t := &ui.Table{Columns: []ui.Column{{Name: "PROFILE"}, {Name: "TITLE"}, {Name: "BUILT IN"}}}
	for _, p := range all {
		t.Add(resource.Last(p.Name), p.Title, cli.YesNo(p.BuiltIn))
	}
	return s.Print(ui.View{Object: raw, Items: items, Name: nameOf, Table: t})
}

func setProfile(a *cli.App) *cobra.Command {
	var file string
	c := &cobra.Command{Use: "set PROFILE", Short: "Create or replace a profile from a YAML file", Args: cobra.ExactArgs(1),
		Long: "With --dry-run, it only compiles the rules.", Example: "  csm compliance profile set internal -f internal.yaml --yes"}
	c.Flags().StringVarP(&file, "file", "f", "", "the YAML file; - for standard input")
	_ = c.MarkFlagRequired("file") // the flag exists
	return a.Run(c, func(s *cli.Session, args []string) error {
		text, err := s.ReadInput(file)
		if err != nil {
			return err
		}
		if !utf8.Valid(text) {
			return fault.New(fault.Invalid, "bad-encoding", "%s is not UTF-8", file).Do("save it as UTF-8")
		}
		answer, err := s.PostConfirmed(profileName(s, args[0])+":set",
			map[string]string{"document": string(text), "file": filepath.Base(file)})
		if err != nil || s.DryRun {
			return err
		}
		return s.Print(ui.View{Object: answer.Body, Text: "saved profile " + args[0] + "; `csm compliance assess` applies it now\n"})
	})
}
