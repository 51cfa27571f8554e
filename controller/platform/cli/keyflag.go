package cli

import (
	"crypto/tls"

	"github.com/spf13/cobra"
)

// KeyAlias makes the global --key an alias for one of the command's own flags, because existing scripts use it that
// way.
//
// The alias applies only if the command's own flag is absent and applies returns true for the value of --key and the
// arguments. Otherwise --key is the key of the client certificate, as on every command.
func (a *App) KeyAlias(c *cobra.Command, flag string, applies func(value string, args []string) bool) {
	c.PreRunE = func(cmd *cobra.Command, args []string) error {
		value := a.key
		if value == "" || cmd.Flags().Changed(flag) || !applies(value, args) {
			return nil
		}
		if !a.KeyMatchesCert() {
			a.key = ""
		}
		return cmd.Flags().Set(flag, value)
	}
}

// KeyMatchesCert reports whether --key holds the private key of --cert.
func (a *App) KeyMatchesCert() bool {
	if a.cert == "" {
		return false
	}
	_, err := tls.LoadX509KeyPair(a.cert, a.key)
	return err == nil
}
