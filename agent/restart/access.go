package restart

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// wayBackSuffix ends the name of the file beside cassandra.yaml that holds the settings from before the node was secured.
const wayBackSuffix = ".csm-way-back"

// guardAccess lets the controllers turn off logins, permissions and the audit log only if this helper turned them on.
// data is the present content of the file at path.
func (s Site) guardAccess(path string, data []byte, want nodeconfig.Settings) error {
	inst, err := s.Read.Parse(s.Config, data)
	if err != nil || inst.Settings() == nil {
		return nil // only a restore gets here, and it must be able to replace a broken file
	}
	have, record := *inst.Settings(), path+wayBackSuffix
	if nodeconfig.Opens(have, want) {
		if first, found := readWayBack(path); !found || nodeconfig.Opens(first, want) {
			return fault.New(fault.Refused, "helper-refused",
				"the agent turns off logins, permissions or the audit log only if %s shows that it turned them on", record).
				Do("edit cassandra.yaml yourself, then run `csm migration resume --reason ...`")
		}
	}
	if !nodeconfig.Opens(want, have) {
		return nil
	}
	saved, _ := json.Marshal(have) // cannot fail for strings and booleans
	if err := atomicfile.Create(record, saved, 0o600); !errors.Is(err, fs.ErrExist) {
		return unwritable(err, record)
	}
	return nil
}

func readWayBack(path string) (first nodeconfig.Settings, found bool) {
	saved, err := readFile(path + wayBackSuffix)
	found = err == nil && json.Unmarshal(saved, &first) == nil && first.Access.Known()
	return first, found
}

// endWayBack removes the record once the file is back at it. Otherwise it would cover logins that an operator turns on later.
func endWayBack(path string, now nodeconfig.Settings) error {
	if first, found := readWayBack(path); found && now.Access.Known() && !nodeconfig.Opens(now, first) {
		return unwritable(os.Remove(path+wayBackSuffix), path+wayBackSuffix)
	}
	return nil
}
