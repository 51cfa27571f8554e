package cli

import (
	"crypto/tls"

	"github.com/spf13/cobra"
)

// KeyAlias lets the global --key stand for a flag of the command itself, because released scripts write it so.
//
// The alias applies only if the command's own flag is absent and applies accepts the command line. Otherwise --key
// is the key of the client certificate, as on every command. applies gets the value of --key and the arguments.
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
