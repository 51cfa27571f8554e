package cli

import (
	"os"
	"slices"
)

// controllerFiles are what `csm-controller init` and `join` leave on a host. The packages create neither.
var controllerFiles = []string{"/var/lib/csm/node.json", "/etc/csm/controller.yaml"}

// loginAdvice tells a user without a context how to log in. A controller's host needs no earlier login, which may have been lost with
// another controller.
func loginAdvice(controllerFiles ...string) string {
	const (
		remote = "run `csm login USER --server HOST --ca-pin sha256:…`"
		local  = "run `csm-controller admin add NAME` as root, and then the command that it prints"
	)

	exists := func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	}
	if slices.ContainsFunc(controllerFiles, exists) {
		return "this host has a controller: " + local + ". With a password, " + remote
	}
	return remote + "; on a controller's host, " + local + ". If you have no controller yet, `csm-controller dev` starts a trial"
}
