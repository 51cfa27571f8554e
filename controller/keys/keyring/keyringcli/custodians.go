package keyringcli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func custodians(a *cli.App) *cobra.Command {
	return cli.Group("custodians", "People who open controllers together, each with a share", custodiansGet(a), custodiansReplace(a))
}

func custodiansGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get", Short: "Show how many shares open a controller, and when they were made",
		Args: cobra.NoArgs, Example: "  csm key custodians get"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintGet(s, op.GetCustodians(), func(s *cli.Session, c api.Custodians) (v term.View) {
			v.Pairs.Add("share set", "%s", set(c.Set))
			v.Pairs.Add("open a controller", "%d of %d", c.Need, c.Of)
			v.Pairs.Add("made", "%s", s.At(c.CreateTime))
			return v
		})
	})
}

func custodiansReplace(a *cli.App) *cobra.Command {
	var need, of int
	var dir string
	c := &cobra.Command{Use: "replace", Short: "Make the shares that open controllers, or new ones in their place", Args: cobra.NoArgs,
		Long: "Writes one file for each custodian on this machine; no controller ever gets the secret. Every controller whose seals name custodians is then sealed to the new\n" +
			"shares. With --wait the command returns after that. The old shares open a controller only until then.",
		Example: "  csm key custodians replace --need 2 --of 3 --out-dir shares --wait"}
	c.Flags().IntVar(&need, "need", 3, "shares that open a controller")
	c.Flags().IntVar(&of, "of", 5, "shares to make")
	c.Flags().StringVar(&dir, "out-dir", ".", "folder for the shares")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		old, _, err := cli.Get(s, op.GetCustodians())
		if err != nil && !fault.Is(err, fault.NotFound) {
			return err
		}
		shares, public, err := newShares(need, of)
		if err != nil {
			return err
		}
		id := shares[0].Set()
		request := op.ReplaceCustodians(api.ReplaceCustodiansRequest{Set: id, Need: need, Of: of, Public: public, Reason: s.Reason})
		if old.Set != "" {
			if err := cli.ConfirmRequest(s, request); err != nil {
				return err
			}
		}
		if !s.DryRun { // on disk before a controller needs them
			if _, err := writeShares(dir, shares); err != nil {
				return err
			}
		}
		if _, _, err := cli.Send(s, request); err != nil {
			s.Say("the new shares in %s may not be in force: compare the set %s with `csm key custodians get`, and remove them if it is another",
				dir, set(id))
			return err
		}
		if s.DryRun {
			return nil
		}
		s.Say("wrote %d shares of the set %s to %s; %d of them open a controller. Give each custodian one, and remove the files here",
			of, set(id), dir, need)
		if !s.Wait {
			return printKEKs(s, "a controller uses the new shares when it shows their set; keep older ones until then")
		}
		if err := await(s, "still opened by other shares", func(k api.KEK) bool {
			return k.Custodians == "" || k.Custodians == id
		}); err != nil {
			return err
		}
		return printKEKs(s, "")
	})
}

// newShares makes a key pair and splits its private half.
func newShares(need, of int) (shares []shamir.Share, public []byte, err error) {
	p, err := pair.New()
	if err != nil {
		return nil, nil, err
	}
	private, err := p.Private()
	if err != nil {
		return nil, nil, err
	}
	defer clear(private)
	shares, err = shamir.Split(private, need, of)
	return shares, p.Public(), err
}
