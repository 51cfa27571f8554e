package authoritycli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const keyHelp = "With --key-protection hsm, an HSM makes the classical keys of the CA, and they never leave it.\n" +
	"With --key-protection vault, the transit engine of Vault does. The CA then accepts no other key.\n\n" +
	"A hybrid CA also has a post-quantum key (ML-DSA). An HSM that offers ML-DSA keeps that key too. With any other HSM,\n" +
	"and with Vault, the key is made in software and stored in the state of CSM, encrypted by a key in the HSM or in Vault.\n" +
	"It is decrypted into memory on the controller's host to sign. `csm ca get` shows where each key is."

var keyProtections = []string{"hsm", "vault", "any"}

// keyProtectionFlag adds --key-protection to a command that makes keys of CAs.
func keyProtectionFlag(c *cobra.Command, value *string) {
	const flag = "key-protection"
	c.Flags().StringVar(value, flag, "", "where the keys are made and kept: hsm, vault, or any (default: encrypted in the state)")
	_ = c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(keyProtections, cobra.ShellCompDirectiveNoFileComp))
	c.PreRunE = func(*cobra.Command, []string) error {
		if *value == "" || slices.Contains(keyProtections, *value) {
			return nil
		}
		return fault.New(fault.Invalid, "usage", "%.80q is not a place for the keys of a CA", *value).
			Do("use --key-protection with one of %s", strings.Join(keyProtections, ", "))
	}
}
