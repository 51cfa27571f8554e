//go:build linux && components

package hsmfaults

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// restartWithoutHSMs restarts each controller while no HSM can sign, so also not for the system CA.
func (d *story) restartWithoutHSMs(ctx context.Context) error {
	d.say("all HSMs are killed, and each controller is restarted")
	for _, h := range d.hsms {
		h.Kill()
	}
	for _, c := range d.plane.Controllers {
		c.Kill()
		if err := c.Start(); err != nil {
			return err
		}
		err := d.plane.Ready(ctx)
		d.check(err == nil, "%s is back, and all three vote", c.Name)
	}

	err := controllers.Eventually(ctx, time.Minute, func() error {
		_, err := d.plane.API.JoinToken(ctx)
		return err
	})
	d.check(err == nil, "the quorum commits a change")
	d.check(d.awaitSystemKey(ctx, false) == nil, "the status says that the system CA cannot sign")

	for _, h := range d.hsms {
		if err := h.Start(); err != nil {
			return err
		}
	}
	d.check(d.awaitSystemKey(ctx, true) == nil, "the HSMs are back, and the status no longer says so")

	last := d.plane.Controllers[len(regions)-1]
	err = last.Admin(ctx, "second", filepath.Join(d.plane.Dir, "second.pem"))
	d.check(err == nil, "%s has a new identity signed by the HSM of csm1", last.Name)
	return nil
}

// awaitSystemKey waits until the status agrees with signs.
func (d *story) awaitSystemKey(ctx context.Context, signs bool) error {
	return controllers.Eventually(ctx, time.Minute, func() error {
		var status json.RawMessage
		if err := d.plane.API.Do(ctx, http.MethodGet, "/v1/system", nil, &status); err != nil {
			return err
		}
		if strings.Contains(string(status), `"system-key-out"`) == signs {
			return fmt.Errorf("the status is %s", status)
		}
		return nil
	})
}

type keyLocation struct{ Owner, Purpose, Place, Reason string }

// listKeysOutside prints what `csm key locations` shows outside the HSMs, one line for each purpose.
func (d *story) listKeysOutside(ctx context.Context) error {
	var list struct{ Items []keyLocation }
	if err := d.plane.API.Do(ctx, http.MethodGet, "/v1/system/keyLocations", nil, &list); err != nil {
		return err
	}

	var inside, outside []keyLocation
	for _, k := range list.Items {
		if k.Place == "hsm" {
			inside = append(inside, k)
		} else if k.Owner = ""; !slices.Contains(outside, k) {
			outside = append(outside, k)
		}
	}

	isCA := func(k keyLocation) bool { return strings.HasSuffix(k.Purpose, "-ca") }
	hasSystemCA := slices.ContainsFunc(inside, func(k keyLocation) bool { return k.Purpose == "system-ca" })
	d.check(hasSystemCA && len(inside) == caKeys, "CSM lists %d keys in HSMs, the system CA's among them", len(inside))
	d.check(!slices.ContainsFunc(outside, isCA), "no key of a CA is outside; these keys are:")
	for _, k := range outside {
		d.say("          %-15s %-9s %s", k.Purpose, k.Place, k.Reason)
	}
	return nil
}
