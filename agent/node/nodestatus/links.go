package nodestatus

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/agent/links"
)

// LinkStatus describes old connections for `csm-agent status`.
type LinkStatus struct {
	Old      int       `json:"old"`
	Peers    []string  `json:"peers,omitempty"`
	Since    time.Time `json:"since,omitzero"`
	Recorded time.Time `json:"recorded,omitzero"`
	Unseen   string    `json:"unseen,omitempty"`
	Request  uint64    `json:"wish,omitempty"`
	Cycled   uint64    `json:"cycled,omitempty"`
	Result   string    `json:"result,omitempty"`
	Detail   string    `json:"detail,omitempty"`
	WaitsFor string    `json:"waitsFor,omitempty"`
}

func linkHealth(s *LinkStatus, add func(Level, string, string, ...any)) {
	if s == nil {
		return
	}
	switch {
	case s.Request > s.Cycled:
		add(Green, "", "closing internode connections from before the last reload, %d are left: %s", s.Old,
			orElse(s.WaitsFor, "it goes on"))
	case s.Result != "" && s.Result != links.ResultDone:
		add(Yellow, fmt.Sprintf("put it right, then `csm node cycle-links` again: %s", s.Result),
			"internode connections were not cycled to the end: %s", s.Detail)
	case s.Old > 0:
		add(Green, "", "%d internode connections with %d peers use certificates from before %s; only a leaked key needs them closed",
			s.Old, len(s.Peers), s.Since.UTC().Format(time.RFC3339))
	}
}
