package securingcli

import (
	"testing"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

func TestAdoptionIsOfferedOnlyIfItEndsEveryBlocker(t *testing.T) {
	for _, c := range []struct {
		codes []string
		want  bool
	}{
		{nil, false},
		{[]string{notAdopted, notAdopted}, true},
		{[]string{notAdopted, "names-required"}, true},
		{[]string{"names-required"}, false},
		{[]string{notAdopted, "node-problem"}, false},
	} {
		var blockers []api.Reason
		for _, code := range c.codes {
			blockers = append(blockers, api.Reason{Code: code})
		}

		if got := needsOnlyAdoption(blockers); got != c.want {
			t.Errorf("%v: got %t, want %t", c.codes, got, c.want)
		}
	}
}

func TestTheCommandThatContinuesAnAdoptionKeepsEveryFlag(t *testing.T) {
	c := &cobra.Command{}
	c.Flags().StringSlice("app", nil, "")
	c.Flags().Bool("by-rack", false, "")
	c.Flags().String("unused", "", "")
	if err := c.ParseFlags([]string{"--app", "orders", "--by-rack", "--app", "billing"}); err != nil {
		t.Fatal(err)
	}
	x := securing{Session: &cli.Session{Cmd: c}, cluster: "tenants/default/clusters/prod"}

	if got, want := x.commandLine(), "csm cluster secure prod --app orders --app billing --by-rack"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
