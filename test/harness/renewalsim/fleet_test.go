package renewalsim

import "testing"

func TestEachPlantedFaultFailsItsRenewalAndIsNamedUnlessItIsSudden(t *testing.T) {
	renewals, _ := Run(t, 7, 60)
	planted := 0
	for _, r := range renewals {
		foreseeable := r.Fault != "" && r.Due.Sub(r.Onset) > 2*day
		// The controller draws the renewal time, so the daily forecast meets a long outage in some runs only.
		quiet := (r.Fault == "" || Sudden(r.Fault)) && r.LongestOutage < day
		if r.Fault != "" {
			planted++
		}
		if r.Failed != (r.Fault != "") || foreseeable && r.Warned.IsZero() || quiet && !r.Warned.IsZero() {
			t.Errorf("%+v", r)
		}
	}
	if planted < 10 {
		t.Errorf("only %d faults were planted", planted)
	}
}
