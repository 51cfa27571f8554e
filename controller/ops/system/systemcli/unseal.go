package systemcli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func systemUnseal(a *cli.App) *cobra.Command {
	var file string
	c := &cobra.Command{Use: "unseal [CONTROLLER...]", Short: "Submit your share to unseal controllers",
		ValidArgsFunction: a.CompleteWith(a.ControllerNames),
		Long: "Each custodian logs in and submits their own share, all within 15 minutes. Without a name, the share goes\n" +
			"to every sealed controller. With --dry-run, sealed and unsealed controllers only check the share.",
		Example: "  csm system unseal --share share-2.txt\n  csm system unseal csm1 --share share-2.txt --dry-run"}
	c.Flags().StringVar(&file, "share", "", "file with your share, - for stdin")
	_ = c.MarkFlagRequired("share")
	return a.Run(c, func(s *cli.Session, args []string) error {
		line, err := s.ReadText(file)
		if err != nil {
			return err
		}
		if len(args) == 0 {
			if args, err = sealedControllers(s); err != nil {
				return err
			}
		}
		share := strings.TrimSpace(string(line))
		var done []api.Unsealing
		var failed error
		for _, name := range args {
			v, _, err := cli.Send(s, op.UnsealController(resource.Controller(name), api.UnsealControllerRequest{Share: share}))
			if err != nil {
				if len(args) > 1 {
					s.Say("%s: %s", name, fault.From(err).Error())
				}
				failed = err
				continue
			}
			done = append(done, v)
		}
		if len(done) == 0 {
			return failed
		}
		if err := printUnsealing(s, done); err != nil || failed == nil {
			return err
		}
		return fault.New(fault.Partial, "not-all", "%d of %d controllers did not accept the share", len(args)-len(done), len(args)).
			Do("see the messages above, then repeat it for those")
	})
}

// sealedControllers returns the controllers that custodians can unseal. A dry run includes unsealed ones.
func sealedControllers(s *cli.Session) (names []string, err error) {
	items, _, _, err := cli.List(s, op.ListKeks(), 0)
	if fault.Is(err, fault.Unauthenticated) { // an expired certificate may submit a share, but not list
		return nil, fault.Wrap(err, fault.Unauthenticated, "no-list", "the sealed controllers cannot be listed").
			Do("name them: csm system unseal CONTROLLER --share FILE")
	}
	if err != nil {
		return nil, err
	}
	for _, k := range items {
		if slices.Contains(k.Seals, "custodians") && (k.State == "sealed" || s.DryRun) {
			names = append(names, resource.Last(k.Name))
		}
	}
	if len(names) == 0 {
		return nil, fault.New(fault.NotFound, "none-sealed", "no controller waits for custodians").
			Do("see `csm key kek list`")
	}
	return names, nil
}

func printUnsealing(s *cli.Session, all []api.Unsealing) error {
	t := &term.Table{Columns: []term.Column{{Name: "CONTROLLER"}, {Name: "SHARES", Right: true},
		{Name: "STATE", Style: cli.StateStyle}}}
	for _, v := range all {
		shares, st := fmt.Sprintf("%d of %d", v.Have, v.Need), "sealed"
		if v.Open {
			st = "open"
		}
		if s.DryRun {
			shares = "good share"
		}
		t.Add(resource.Last(v.Controller), shares, st)
	}
	return s.Print(term.View{Object: all, Table: t})
}
