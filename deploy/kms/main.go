// Command csm-kms wraps and unwraps a controller's seal key with AWS KMS, Google Cloud KMS or Azure Key Vault.
// The controller runs it for seal.type command; docs/guides/keys.md describes the contract.
// It is a module of its own, so that no cloud SDK enters the controller.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"gocloud.dev/gcerrors"
	"gocloud.dev/secrets"
	_ "gocloud.dev/secrets/awskms"
	_ "gocloud.dev/secrets/azurekeyvault"
	_ "gocloud.dev/secrets/gcpkms"
)

// The exit codes, as in the other programs of CSM.
const (
	exitUsage       = 2
	exitRefused     = 3
	exitUnavailable = 5
)

const (
	// timeout is below the controller's 20 seconds, so that the SDK's error reaches the log.
	timeout = 15 * time.Second
	// maxInput is in bytes.
	maxInput = 16 << 10
)

const usage = `usage: csm-kms wrap|unwrap KEY <input >output

KEY is one of
  awskms://alias/NAME?region=REGION
  gcpkms://projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/NAME
  azurekeyvault://VAULT.vault.azure.net/keys/NAME/VERSION`

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	code, err := run(ctx, os.Args[1:], os.Stdin, os.Stdout)
	cancel()

	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(code)
}

func run(ctx context.Context, args []string, in io.Reader, out io.Writer) (exitCode int, _ error) {
	if len(args) != 2 || args[0] != "wrap" && args[0] != "unwrap" {
		return exitUsage, errors.New(usage)
	}
	verb, key := args[0], args[1]
	if err := checkKey(key); err != nil {
		return exitUsage, err
	}

	input, err := io.ReadAll(io.LimitReader(in, maxInput+1))
	if err != nil {
		return exitUsage, fmt.Errorf("read the input: %w", err)
	}
	if len(input) == 0 || len(input) > maxInput {
		return exitUsage, fmt.Errorf("the input must have 1 to %d bytes", maxInput)
	}

	keeper, err := secrets.OpenKeeper(ctx, key)
	if err != nil { // credentials may appear later, so the controller retries
		return exitUnavailable, err
	}
	defer keeper.Close()

	call := keeper.Encrypt
	if verb == "unwrap" {
		call = keeper.Decrypt
	}
	output, err := call(ctx, input)
	if err != nil {
		return exitCodeOf(err), err
	}

	if _, err := out.Write(output); err != nil {
		return exitUnavailable, fmt.Errorf("write the output: %w", err)
	}
	return 0, nil
}

// exitCodeOf tells a refusal of the KMS from a failure that may pass.
func exitCodeOf(err error) int {
	// gocloud.dev has no code for a denial by AWS.
	var aws interface{ ErrorCode() string }
	if errors.As(err, &aws) && aws.ErrorCode() == "AccessDeniedException" {
		return exitRefused
	}

	switch gcerrors.Code(err) {
	case gcerrors.PermissionDenied, gcerrors.NotFound, gcerrors.InvalidArgument, gcerrors.FailedPrecondition:
		return exitRefused
	}
	return exitUnavailable
}
