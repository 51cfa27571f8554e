//go:build linux && components

package gates

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// cured are the controls of the CIS benchmark that CSM can assess and that the stages meet.
var cured = []string{"2.1", "2.2", "4.2", "5.1", "5.2"}

type control = api.ControlResult

// assess returns the CIS results, once the agents have observed the cured controls.
func (d *story) assess(ctx context.Context) ([]control, error) {
	var controls []control
	err := controllers.Eventually(ctx, time.Minute, func() error {
		if _, err := d.CSM(ctx, "compliance", "assess"); err != nil {
			return err
		}
		out, err := d.CSM(ctx, "compliance", "status", "cis-cassandra", "-o", "json")
		var assessment api.Assessment
		if err = cmp.Or(err, json.Unmarshal([]byte(out), &assessment)); err != nil {
			return err
		}
		for _, profile := range assessment.Profiles {
			if profile.ID == "cis-cassandra" {
				controls = profile.Controls
			}
		}
		if slices.ContainsFunc(controls, func(c control) bool { return c.Result == "unknown" && slices.Contains(cured, c.ID) }) {
			return fmt.Errorf("some controls are unknown: %v", controls)
		}
		return nil
	})
	return controls, err
}

func (d *story) compareCIS(ctx context.Context) error {
	after, err := d.assess(ctx)
	if err != nil {
		return err
	}
	d.say("the CIS benchmark, before and after:")
	var improved []string
	for i, c := range after {
		fmt.Fprintf(d.t.Output(), "          %-4s %-12s %-12s %s\n", c.ID, d.before[i].Result, c.Result, c.Title)
		if d.before[i].Result == "not-met" && c.Result == "met" {
			improved = append(improved, c.ID)
		}
	}
	d.check(slices.Equal(improved, cured), "these CIS controls were not met, and now are: %s", strings.Join(improved, ", "))
	return nil
}
