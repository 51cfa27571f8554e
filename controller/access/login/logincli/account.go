package logincli

import (
	"fmt"
	"image/color"
	"strings"

	"github.com/boombuler/barcode/qr"
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Account returns the `csm account` command.
func Account(a *cli.App) *cobra.Command {
	get := a.Run(&cobra.Command{Use: "get", Short: "Show your account", Args: cobra.NoArgs, Example: "  csm account get"},
		func(s *cli.Session, _ []string) error { return cli.PrintGet(s, op.GetAccount(), userView) })
	mfa := cli.Group("mfa", "Your second factors and recovery codes", mfaAdd(a), mfaList(a), mfaRemove(a), mfaRecoveryCodes(a))
	return cli.Group("account", "Your own password and second factors", get, accountPassword(a), mfa)
}

func accountPassword(a *cli.App) *cobra.Command {
	var stdin bool
	c := &cobra.Command{Use: "password", Short: "Change your password, and end your other sessions", Args: cobra.NoArgs,
		Long:    "password asks for your current password and a new one. After a login by link, it asks only for the new one.",
		Example: "  csm account password\n  printf '%s\\n' \"$OLD\" \"$NEW\" | csm account password --password-stdin"}
	c.Flags().BoolVar(&stdin, "password-stdin", false, "read the current and the new password from two lines of stdin")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		me, _, err := cli.Get(s, op.Whoami())
		if err != nil {
			return err
		}
		current := ""
		if me.Method == "password" {
			if current, err = AskPassword(s, "Current password", stdin); err != nil {
				return err
			}
		} else if me.Method != "link" { // the controller explains why this caller has no password
			_, err := post(s, op.ChangeOwnPassword(api.ChangeOwnPasswordRequest{}))
			return err
		}
		return changePassword(s, current, stdin)
	})
}

func changePassword(s *cli.Session, current string, stdin bool) error {
	return done(s, askNewPassword(s, stdin, func(password string) error {
		_, err := post(s, op.ChangeOwnPassword(api.ChangeOwnPasswordRequest{CurrentPassword: current, NewPassword: password}))
		return err
	}), "changed your password")
}

func mfaAdd(a *cli.App) *cobra.Command {
	var label string
	c := &cobra.Command{Use: "add", Short: "Add an authenticator app as a second factor", Args: cobra.NoArgs,
		Long: "add shows a QR code and a key for your app, and reads the app's first code.\n" +
			"With your first factor, it prints ten recovery codes. Security keys are added in the web interface.",
		Example: "  csm account mfa add --label phone"}
	c.Flags().StringVar(&label, "label", "", "name of the device, for lists")
	return a.Run(c, func(s *cli.Session, _ []string) error { return addTOTP(s, label) })
}

func addTOTP(s *cli.Session, label string) error {
	key, err := post(s, op.BeginTOTP())
	if err != nil {
		return err
	}
	if s.Color(s.Err) {
		fmt.Fprintf(s.Err, "Scan this code with your authenticator app:\n%s", drawQR(key.URI))
	}
	fmt.Fprintf(s.Err, "Key for your authenticator app: %s\nAs a URI: %s\n", key.Secret, term.OneLine(key.URI))
	for {
		code, err := ask(s, "Code of your authenticator app", false)
		if err != nil {
			return err
		}
		codes, err := post(s, op.ConfirmTOTP(api.ConfirmTOTPRequest{Token: key.Token, Code: code, Label: label}))
		if retry(s, err, "wrong-code", "clock-skew") {
			continue
		}
		if err := done(s, err, "added the authenticator app"); err != nil || len(codes.RecoveryCodes) == 0 {
			return err
		}
		return printCodes(s, codes)
	}
}

func printCodes(s *cli.Session, c api.RecoveryCodes) error {
	s.Say("Store these recovery codes safely. Each replaces your second factor once, and they are not shown again.")
	return s.Print(term.View{Object: c, Text: strings.Join(c.RecoveryCodes, "\n") + "\n"})
}

// drawQR returns a QR code with two rows of modules in each line. It sets its own colours, because scanners need dark
// modules on a light ground whatever the terminal's theme is.
func drawQR(text string) string {
	code, err := qr.Encode(text, qr.L, qr.Auto)
	if err != nil {
		return ""
	}
	const margin = 4
	size := code.Bounds().Dx()
	dark := func(x, y int) int {
		if min(x, y) >= 0 && max(x, y) < size && code.At(x, y) == color.Black {
			return 1
		}
		return 0
	}
	var b strings.Builder
	for y := -margin; y < size+margin; y += 2 {
		b.WriteString("\x1b[30;107m")
		for x := -margin; x < size+margin; x++ {
			b.WriteRune([]rune(" ▀▄█")[dark(x, y)+2*dark(x, y+1)])
		}
		b.WriteString("\x1b[0m\n")
	}
	return b.String()
}

func mfaList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List your second factors", Args: cobra.NoArgs, Example: "  csm account mfa list"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		u, _, err := cli.Get(s, op.GetAccount())
		if err != nil {
			return err
		}
		v := term.View{Object: append([]api.Factor{}, u.Factors...), Items: []any{},
			Name: func(f any) string { return f.(api.Factor).ID },
			Table: &term.Table{Columns: []term.Column{{Name: "ID"}, {Name: "KIND"}, {Name: "LABEL"}, {Name: "ADDED"},
				{Name: "LAST USED"}}},
			Note: fmt.Sprintf("%d recovery codes are left", u.RecoveryCodesLeft)}
		for _, f := range u.Factors {
			v.Table.Add(f.ID, f.Kind, f.Label, s.Ago(f.CreateTime), agoOrNever(s, f.LastUseTime))
			v.Items = append(v.Items, f)
		}
		return s.Print(v)
	})
}

func mfaRemove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "remove ID", Short: "Remove one of your second factors", Args: cobra.ExactArgs(1),
		Long: "The recovery codes are removed with the last factor.", Example: "  csm account mfa remove k3v9q2ma"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.SaySend(s, op.RemoveFactor("account/factors/"+args[0]), "removed the second factor %s", args[0])
	})
}

func mfaRecoveryCodes(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "recovery-codes", Short: "Replace your recovery codes with ten new ones", Args: cobra.NoArgs,
		Example: "  csm account mfa recovery-codes"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		codes, err := post(s, op.NewRecoveryCodes())
		if err != nil {
			return err
		}
		return printCodes(s, codes)
	})
}
