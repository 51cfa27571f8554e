package nodestatus

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/guard"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/region"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// StatusFile is the name of the status within the node's state folder. The agent opens no port: `csm-agent status` reads it.
const StatusFile = "status.json"

// Status is what the agent last knew of a node. It holds no secret.
type Status struct {
	Instance string `json:"instance"`
	Config   string `json:"config"`
	Version  string `json:"version"`
	Mode     string `json:"mode"`
	// Node is the full name; empty before joining.
	Node             string    `json:"node,omitempty"`
	UID              string    `json:"uid,omitempty"`
	Incarnation      uint64    `json:"incarnation,omitempty"`
	IdentityNotAfter time.Time `json:"identityNotAfter,omitzero"`
	Copied           bool      `json:"copied,omitempty"`
	Suspended        string    `json:"suspended,omitempty"`
	Released         string    `json:"released,omitempty"`
	Hold             string    `json:"hold,omitempty"`
	Frozen           string    `json:"frozen,omitempty"`
	Link             Link      `json:"link"`
	// Controllers lists the known controllers. Region is the agent's own region.
	Controllers connection.Known `json:"controllers,omitzero"`
	Region      connection.Own   `json:"region,omitzero"`
	Running     bool             `json:"running"`
	Starting    bool             `json:"starting,omitempty"`
	Problem     string           `json:"problem,omitempty"`
	Findings    int              `json:"findings"`
	// NodeIdentity is the SPIFFE ID in the certificates of Cassandra; empty before joining.
	NodeIdentity string `json:"nodeIdentity,omitempty"`
	// WorkDir is Cassandra's last known working directory, the base of relative paths in cassandra.yaml.
	WorkDir string        `json:"workDir,omitempty"`
	Stores  []StoreStatus `json:"stores"`
	// Protections compares cassandra.yaml with what the cluster requires.
	Protections guard.Status `json:"protections,omitzero"`
	// Links describes internode connections that still use pre-reload certificates.
	Links *LinkStatus `json:"links,omitempty"`
	// Wanted lists the anchors of the latest target, if any. `csm-agent ensure` compares them with the truststores.
	Wanted []string `json:"wantedAnchors,omitempty"`
	// Unreported counts the outcomes that no controller has accepted yet.
	Unreported int       `json:"unreported,omitempty"`
	Updated    time.Time `json:"updated"`
}

// StoreStatus is the state of one store and its next action.
type StoreStatus struct {
	Name       string    `json:"name"`
	Format     string    `json:"format"`
	Keystore   string    `json:"keystore"`
	Truststore string    `json:"truststore"`
	State      string    `json:"state"`
	Generation uint64    `json:"generation"`
	Wanted     uint64    `json:"wanted,omitempty"`
	Leaf       string    `json:"leaf,omitempty"`
	NotBefore  time.Time `json:"notBefore,omitzero"`
	NotAfter   time.Time `json:"notAfter,omitzero"`
	RenewAt    time.Time `json:"renewAt,omitzero"`
	Anchors    []string  `json:"anchors,omitempty"`
	Ports      []string  `json:"ports,omitempty"`
	Detail     string    `json:"detail,omitempty"`
	// Revoked: the certificate in the files was revoked.
	Revoked bool `json:"revoked,omitempty"`
	// Kept is the saved keystore of another CA that ours replaced.
	Kept *KeptStatus   `json:"kept,omitempty"`
	Next decide.Action `json:"next"`
}

// KeptStatus describes the keystore saved for rolling back a take-over.
type KeptStatus struct {
	Leaf string `json:"leaf"`
	// Path is the folder with the unchanged keystore, which includes the private key.
	Path  string    `json:"path"`
	Until time.Time `json:"until"`
}

// StateNames holds the words that users see for install states.
var StateNames = map[agentv1.InstallState]string{agentv1.InstallState_INSTALL_STATE_ABSENT: "absent",
	agentv1.InstallState_INSTALL_STATE_FOREIGN:            "foreign",
	agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN: "installed-unproven", agentv1.InstallState_INSTALL_STATE_PROVEN: "proven",
	agentv1.InstallState_INSTALL_STATE_ROLLED_BACK: "rolled-back", agentv1.InstallState_INSTALL_STATE_CONTESTED: "contested",
	agentv1.InstallState_INSTALL_STATE_MOVING: "moving", agentv1.InstallState_INSTALL_STATE_FAILED: "failed"}

// ReadStatus reads the status of an instance, and says whether its agent runs.
func ReadStatus(dir string) (s Status, running bool, err error) {
	data, err := os.ReadFile(filepath.Join(dir, StatusFile))
	if err != nil {
		return s, false, err
	}
	if err := json.Unmarshal(data, &s); err != nil {
		return s, false, err
	}
	return s, state.InUse(dir), nil
}

// Level of health.
type Level int

// The levels: healthy, worth a look, needs an operator.
const (
	Green Level = iota
	Yellow
	Red
)

func (l Level) String() string { return [...]string{"green", "yellow", "red"}[l] }

// Note is one reason for a level.
type Note struct {
	Level   string `json:"level"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
}

// Health rates a status at the given time. It is pure, so the last status of a stopped agent still turns red as
// certificates near expiry.
func Health(s Status, running bool, now time.Time) (Level, []Note) {
	level := Green
	var notes []Note
	add := func(l Level, remedy, format string, args ...any) {
		level = max(level, l)
		notes = append(notes, Note{l.String(), fmt.Sprintf(format, args...), remedy})
	}
	switch {
	case s.Node == "":
		add(Yellow, "see `csm-agent doctor`", "the agent has not joined: %s", orElse(s.Link.Error, "no attempt yet"))
	case s.Copied:
		add(Red, "on the copy: `csm-agent seal-image --yes`, then a join token of its own; for the original: `csm node resume`",
			"the state folder was copied from another machine; nothing is changed here")
	case s.Suspended != "":
		add(Red, "see `csm node get`; then `csm node resume`, or `csm cluster join-command NODE --rejoin` for a new host",
			"the controllers suspended this agent: %s", s.Suspended)
	}
	if !s.IdentityNotAfter.IsZero() && now.After(s.IdentityNotAfter) {
		add(Red, ExpiredRemedy(s.Node), "the agent's own identity expired at %s: no controller takes its word until it is renewed",
			s.IdentityNotAfter.UTC().Format(time.RFC3339))
	}
	if !running {
		add(Red, "start csm-agent", "the agent does not run; this is what it knew at %s", s.Updated.Format(time.RFC3339))
	} else if s.Node != "" && !s.Link.Connected {
		add(Yellow, "check that a controller runs and that its port 9641 is open from here",
			"no controller can be reached since %s: %s", s.Link.Since.UTC().Format(time.RFC3339), s.Link.Error)
	}
	if s.Problem != "" {
		add(Red, "see `csm-agent inspect`", "cassandra.yaml is not understood: %s", s.Problem)
	}
	if message, remedy := s.Protections.Weakness(); message != "" {
		add(Red, remedy, "%s", message)
	}
	if s.Hold != "" {
		add(Yellow, "`csm-agent release` when it may act again", "changes are stopped: %s", s.Hold)
	}
	if s.Frozen != "" {
		add(Yellow, "`csm status` shows it; it is lifted with `csm ... unfreeze`", "%s", s.Frozen)
	}
	if s.Unreported > 0 {
		add(Yellow, "", "results of changes that no controller has received yet: %d", s.Unreported)
	}
	for _, st := range s.Stores {
		if s.Released != "" {
			st.State = "" // the new owner may replace the store, so only its dates count
		}
		storeHealth(st, s.Running || s.Starting, now, add)
		if st.Kept != nil && s.Released != "" {
			add(Yellow, "keep it if that CA may be needed again, with its private key, or remove the folder",
				"the certificate that store %s had before CSM replaced it is stored in %s", st.Name, st.Kept.Path)
		}
	}
	linkHealth(s.Links, add)
	return level, notes
}

func storeHealth(st StoreStatus, started bool, now time.Time, add func(Level, string, string, ...any)) {
	switch st.State {
	case "failed":
		add(Red, "see the agent's log and Cassandra's; `csm node renew` tries again", "store %s failed: %s", st.Name, st.Detail)
	case "contested":
		add(Red, "stop the other tool, then `csm-agent release`", "store %s is contested: another tool writes its files", st.Name)
	case "foreign":
		add(Yellow, "", "store %s was not written by CSM and is only observed", st.Name)
	case "rolled-back":
		add(Yellow, "", "the last move of store %s was rolled back: %s", st.Name, st.Detail)
	case "installed-unproven":
		remedy := "start Cassandra"
		if started {
			remedy = "wait until Cassandra has opened its ports and the agent has tried them"
		}
		add(Yellow, remedy, "store %s is installed and not proved yet", st.Name)
	case "absent":
		add(Yellow, "", "store %s is not there yet", st.Name)
	}
	if st.Revoked {
		add(Red, "`csm node renew` replaces it", "the certificate of store %s was revoked", st.Name)
	}
	if st.NotAfter.IsZero() {
		return
	}
	left, until := st.NotAfter.Sub(now), st.NotAfter.UTC().Format(time.RFC3339)
	red := decide.RepairFloor
	if !st.NotBefore.IsZero() {
		red = decide.Floor(decide.StoreView{NotBefore: st.NotBefore, NotAfter: st.NotAfter})
	}
	switch {
	case left <= 0:
		add(Red, "do not restart Cassandra: it could not join the ring", "the certificate of store %s expired at %s", st.Name, until)
	case left < red:
		add(Red, "bring a controller within reach", "the certificate of store %s is good only until %s", st.Name, until)
	}
}

func orElse(s, other string) string {
	if s == "" {
		return other
	}
	return s
}

// Link is the state of the stream to the controllers.
type Link struct {
	Connected  bool   `json:"connected"`
	Controller string `json:"controller,omitempty"`
	// Region is the controller's region, if known.
	Region string    `json:"region,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	// LastContact is when the last message from a controller arrived.
	LastContact time.Time `json:"lastContact,omitzero"`
	Error       string    `json:"error,omitempty"`
}

// WhyController explains in one sentence why the agent uses its current controller. It is empty if there is none.
func (s Status) WhyController() string {
	return region.Why(s.Link.Controller, s.Link.Region, s.Region.Region, s.Region.Source)
}

// ExpiredRemedy explains how to recover an agent whose identity has expired.
func ExpiredRemedy(node string) string {
	return "it is renewed by itself for 180 days after its end; later, `csm system grace --until 24h --reason '...'` lets every agent renew for a day; when that is refused: " +
		"`csm cluster join-command " + resource.Last(resource.Parent(node)) + "/" + resource.Last(node) +
		" --rejoin`, put the token into the file of join.file, remove identity.json from the state folder, and start csm-agent"
}
