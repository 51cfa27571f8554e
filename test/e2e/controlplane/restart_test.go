//go:build linux

package controlplane_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

const (
	// The leader doubles its pause after each append that fails. So a controller that was down for longAbsence
	// usually answers requests for several seconds before it gets entries again.
	longAbsence = 12 * time.Second
	// maxRestarts bounds the tries to meet those seconds.
	maxRestarts = 6
)

func TestCommandsWorkThroughAControllerThatHasJustRestarted(t *testing.T) {
	w := start(t)
	first := w.Controllers[0]

	for restart := range maxRestarts {
		first.Kill()
		time.Sleep(longAbsence + time.Duration(restart)*time.Second)
		w.must(first.Start())
		w.eventually(func() error {
			return w.API.On(t.Context(), first.Address(9640), http.MethodGet, "/v1/version", nil, nil)
		})

		user := fmt.Sprint("dana", restart)
		_, details, err := w.tryCSM(w.Controllers, "user", "create", user, "--no-password", "--verbose")
		if err != nil {
			t.Fatalf("csm user create: %v\n%s", err, details)
		}
		w.csm("user", "get", user, "--consistent")
		w.csm("access", "grant", "developer", user, "-T", "default")
		w.csm("user", "link", user)

		if strings.Contains(details, "cannot show it yet; asking the next controller") {
			return
		}
	}

	t.Errorf("got no answer from a controller that was behind in %d restarts, want one", maxRestarts)
}
