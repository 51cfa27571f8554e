package sender

import (
	"cmp"
	"context"
	"strconv"
)

// maxOpenIncidents limits the incidents that one alert has open, and with them the requests that its end needs.
const maxOpenIncidents = 10

// incident returns the number of the alert's newest incident, from 1.
func (m Message) incident() int {
	n, _ := strconv.Atoi(m.Details["incident"])
	return max(n, 1)
}

// dedupKey differs for each incident of an alert, because PagerDuty notifies no one of a trigger for an acknowledged incident.
func (m Message) dedupKey(incident int) string {
	key := "csm-" + m.System + "-" + cmp.Or(m.Alert, m.ID)
	if incident > 1 {
		key += "-" + strconv.Itoa(incident)
	}
	return key
}

// sendPagerDuty triggers the newest incident of an alert, or resolves all of them. PagerDuty ignores the end of an incident that it
// does not have.
func (s *Sender) sendPagerDuty(ctx context.Context, m Message) error {
	err := s.postJSON(ctx, pagerDutyPayload(s.secrets.Secret, m), nil)
	first := m.incident() - maxOpenIncidents
	last := first
	if m.Resolved {
		last = m.incident() - 1
	}
	for n := max(first, 1); n <= last && err == nil; n++ {
		err = s.postJSON(ctx, map[string]any{"routing_key": s.secrets.Secret, "dedup_key": m.dedupKey(n), "event_action": "resolve"}, nil)
	}
	return err
}
