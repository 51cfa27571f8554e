package databasecli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// maxFile leaves room for JSON's escapes within the API's limit on a request.
const maxFile = 220 << 10

func isEmpty(d api.DatabasePlan) bool { return len(d.Statements)+len(d.Records)+len(d.Problems) == 0 }

// asCQL returns valid CQL: all but the statements are comments.
func asCQL(d api.DatabasePlan) string {
	var b strings.Builder
	comments := func(label string, lines ...string) {
		for _, line := range lines {
			fmt.Fprintf(&b, "-- %s%s\n", label, term.OneLine(line))
		}
	}
	comments("warning: ", d.Warnings...)
	comments("changed outside CSM: ", d.Drifted...)
	comments("needs approval: ", d.MassRemovals...)
	comments("", d.Losses...)
	for _, s := range d.Statements {
		b.WriteString(s.Statement + ";\n")
	}
	comments("", d.Records...)
	for _, p := range d.Problems {
		comments("problem: ", p.Role+": "+p.Message)
	}
	if len(d.Adopted) > 0 {
		comments("already on the cluster as declared: ", cli.NamesCell(d.Adopted))
	}
	if isEmpty(d) {
		comments("", "no changes")
	}
	return b.String()
}

func fileFlag(c *cobra.Command) *string {
	return c.Flags().StringP("file", "f", "", "roles file, or - for stdin (default: the file that was last applied)")
}

func bodyOf(s *cli.Session, path string) (api.RolesFile, error) {
	if !s.Cmd.Flags().Changed("file") {
		return api.RolesFile{}, nil
	}
	text, err := cli.ReadTextFile(s.In, path, maxFile)
	if fault.HasReason(err, "file-too-large") {
		err = fault.From(err).Do("shorten it, for example by moving shared grants into one role; " +
			"do not split it: applying one part drops the roles of the other")
	}
	return api.RolesFile{File: new(string(text)), FileName: fmt.Sprintf("%.200s", path)}, err
}

func plan(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "plan", Short: "Show the CQL that would give a cluster the roles of a file", Args: cobra.NoArgs,
		Long:    "Changes nothing. Exits with 10 if the cluster differs from the file and the directory groups.",
		Example: "  csm db plan -c prod-eu -f roles.yaml\n  csm db plan -c prod-eu"}
	file := fileFlag(c)
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		body, err := bodyOf(s, *file)
		if err != nil {
			return err
		}
		d, raw, err := cli.Send(s, op.PlanDatabase(cluster, body))
		if err != nil {
			return err
		}
		if err := printDifference(s, d, raw); err != nil || isEmpty(d) {
			return err
		}
		return errDiffers
	})
}

func printDifference(s *cli.Session, d api.DatabasePlan, raw json.RawMessage) error {
	if err := s.Print(term.View{Object: raw, Text: asCQL(d)}); err != nil {
		return err
	}
	if len(d.Needs) > 0 {
		s.Say("a superuser must run:")
	}
	for _, grant := range d.Needs {
		s.Say("  %s;", grant)
	}
	return nil
}

func apply(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "apply", Short: "Give a cluster the roles of a file, and undo drift", Args: cobra.NoArgs,
		Long: "Shows the difference, asks for confirmation, and waits until the cluster has changed. A role that an earlier file declared " +
			"and this one lacks is dropped, unless the list `unmanaged` names it. " +
			"If the wait ends first, csm exits with 9 and the leader continues.",
		Example: "  csm db apply -c prod-eu -f roles.yaml\n  csm db apply -c prod-eu --yes"}
	file := fileFlag(c)
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		body, err := bodyOf(s, *file)
		if err != nil {
			return err
		}
		d, raw, err := cli.SendConfirmed(s, op.ApplyDatabase(cluster, body))
		if err != nil || s.DryRun {
			return err
		}
		if err := printDifference(s, d, raw); err != nil {
			return err
		}
		changed := map[string]bool{}
		for _, statement := range d.Statements {
			changed[statement.Role] = true
		}
		for _, role := range d.Adopted {
			changed[role] = true
		}
		err = awaitRoles(s, cluster, func(r api.DatabaseRole) bool { return changed[r.Role] })
		if err == nil && len(d.Problems) > 0 {
			err = fault.New(fault.Refused, "role-impossible", "%s: %s", d.Problems[0].Role, d.Problems[0].Message).
				Do("the roles without problems are restored; correct this and try again")
		}
		return err
	})
}

const pollEvery = 250 * time.Millisecond

// awaitRoles returns when none of the selected roles is pending or ending.
func awaitRoles(s *cli.Session, cluster string, selected func(api.DatabaseRole) bool) error {
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	for _, state := range []string{"pending", "ending"} {
		for {
			all, _, _, err := cli.List(s, op.ListDatabaseRoles(cluster, op.ListDatabaseRolesQuery{State: state}).With(op.Linearizable()), 0)
			if err != nil {
				return err
			}
			if all = slices.DeleteFunc(all, func(r api.DatabaseRole) bool { return !selected(r) }); len(all) == 0 {
				break
			}
			if cli.Pause(ctx, pollEvery) != nil {
				return fault.New(fault.Running, "roles-pending", "roles still %s: %d, such as %s", state, len(all),
					strings.TrimSuffix(all[0].Role+": "+all[0].Problem, ": ")).
					Do("the leader continues; see `csm db roles -c %s --state %s`", resource.Last(cluster), state)
			}
		}
	}
	return nil
}
