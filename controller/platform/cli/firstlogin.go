package cli

import (
	"os"
	"regexp"
)

// controllerConfig is readable by all users, unlike the data folder.
const controllerConfig = "/etc/csm/controller.yaml"

// setUpController matches what `csm-controller init` and `join` write. The packages install the file without it.
var setUpController = regexp.MustCompile(`(?m)^advertise:`)

// loginAdvice tells a user without a context how to log in. A controller's host needs no earlier login, which may have been lost with
// another controller.
func loginAdvice(controllerConfig string) string {
	const (
		remote = "run `csm login USER --server HOST --ca-pin sha256:…`"
		local  = "run `csm-controller admin add NAME` as root, and then the command that it prints"
	)

	if text, err := os.ReadFile(controllerConfig); err == nil && setUpController.Match(text) {
		return "this host has a controller: " + local + ". With a password, " + remote
	}
	return remote + "; with a client certificate, see `csm context set --help`; on a controller's host, " + local +
		". If you have no controller yet, `csm-controller dev` starts a trial"
}
