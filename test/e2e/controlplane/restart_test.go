//go:build linux

package controlplane_test

import (
	"net/http"
	"testing"
	"time"
)

// The leader doubles its pause after each append that fails. So a controller that was down for longAbsence answers
// requests for several seconds before it gets entries again.
const longAbsence = 12 * time.Second

func TestCommandsWorkThroughAControllerThatHasJustRestarted(t *testing.T) {
	w := start(t)
	first := w.Controllers[0]

	first.Kill()
	time.Sleep(longAbsence)
	w.must(first.Start())
	w.eventually(func() error {
		return w.API.On(t.Context(), first.Address(9640), http.MethodGet, "/v1/version", nil, nil)
	})

	w.csm("user", "create", "dana", "--no-password")
	w.csm("access", "grant", "developer", "dana", "-T", "default")
	w.csm("user", "link", "dana")
}
