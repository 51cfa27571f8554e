package tenantcli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func residency(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "residency [NAME]", Short: "Show a tenant's regions, and what is readable outside them",
		Args: cobra.MaximumNArgs(1), Example: "  csm tenant residency acme\n  csm tenant residency acme -o json   # with the tables of the state"}
	return run(a, c, func(s *cli.Session, name string) error {
		return cli.PrintGet(s, op.GetResidency(name), residencyView(true))
	})
}

func bind(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "bind NAME --regions REGION,...", Short: "Bind a tenant to regions, or change its regions", Args: cobra.ExactArgs(1),
		Long: "Only controllers in these regions can then open the tenant's keys. Others forward its requests there. The plan says\n" +
			"what was readable elsewhere before, and which keys to replace.",
		Example: "  csm tenant bind acme --regions eu-west,eu-north --reason 'contract requires the EU' --dry-run\n" +
			"  csm tenant bind acme --regions eu-north --recovery-share csm-recovery.key --reason 'eu-west is lost' --server https://csm4:9640"}
	regions := c.Flags().StringSlice("regions", nil, "all regions of the tenant")
	share := c.Flags().String("recovery-share", "",
		"file of the recovery share, if every controller with the keys is lost; it is sent to the controller, which must be in the regions")
	return run(a, c, func(s *cli.Session, name string) error {
		if len(*regions) == 0 {
			return fault.New(fault.Invalid, "no-regions", "--regions is missing").Do("name the regions, or use `csm tenant unbind`")
		}
		if *share == "" {
			return changeRegions(s, op.BindTenant(name, api.TenantBinding{Regions: *regions, Reason: s.Reason}))
		}
		line, err := s.ReadText(*share)
		if err != nil {
			return err
		}
		defer clear(line)
		body := api.TenantKeyRecovery{Regions: *regions, RecoveryShare: string(line), Reason: s.Reason}
		return changeRegions(s, op.RecoverTenantKeys(name, body))
	})
}

func unbind(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "unbind NAME", Short: "Let every controller open a tenant's keys again", Args: cobra.ExactArgs(1),
		Example: "  csm tenant unbind acme --reason 'contract changed' --dry-run"}
	return run(a, c, func(s *cli.Session, name string) error {
		return changeRegions(s, op.BindTenant(name, api.TenantBinding{Reason: s.Reason}))
	})
}

func changeRegions(s *cli.Session, r op.Request[api.Residency]) error {
	if err := s.NeedReason(); err != nil {
		return err
	}
	return cli.PrintConfirmed(s, r, residencyView(false))
}

func residencyView(withCatalog bool) cli.Viewer[api.Residency] {
	return func(_ *cli.Session, v api.Residency) term.View {
		return term.View{Text: describeResidency(v, withCatalog)}
	}
}

func describeResidency(v api.Residency, withCatalog bool) string {
	var b strings.Builder
	section := func(title string, lines []string) {
		if len(lines) > 0 {
			fmt.Fprintf(&b, "\n%s:\n  %s\n", title, strings.Join(lines, "\n  "))
		}
	}
	tenant, would := resource.Segment(v.Name, "tenants"), ""
	if len(v.Regions) == 0 {
		would = ", once it is bound"
		fmt.Fprintf(&b, "tenant %s is not bound to regions: every controller can read all its data\n", tenant)
	} else {
		fmt.Fprintf(&b, "tenant %s is bound to %s\ncontrollers with its keys: %s\n", tenant, strings.Join(v.Regions, ", "), holders(v))
		section("Left from before the binding", exposure(v))
	}
	section("Not finished", v.Pending)
	if withCatalog {
		section("Readable only in its regions"+would, sentences(v.Protected))
		section("Readable on every controller and in backups"+would, sentences(v.Readable))
	}
	return b.String()
}

func holders(v api.Residency) string {
	var names []string
	for _, h := range v.Holders {
		if !h.Ready {
			h.Controller += " (not ready)"
		}
		names = append(names, h.Controller)
	}
	return cli.Pick(strings.Join(names, ", "), "none")
}

func exposure(v api.Residency) (lines []string) {
	for _, i := range v.ExposedIssuers {
		lines = append(lines, fmt.Sprintf("the key of %s/%s was readable in other regions: %s", resource.Segment(i.Name, "authorities"),
			resource.Last(i.Name), i.Remedy))
	}
	if v.ReadableCertificates > 0 {
		lines = append(lines, fmt.Sprintf("application certificates that are readable everywhere until they are archived: %d",
			v.ReadableCertificates))
	}
	return lines
}

func sentences(all []api.Data) (lines []string) {
	for _, data := range all {
		lines = append(lines, data.What)
	}
	return lines
}
