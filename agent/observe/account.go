package observe

import (
	"os/user"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/procfs"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// adminGroups let their members become root on common distributions.
var adminGroups = []string{"root", "wheel", "sudo", "admin", "docker", "lxd", "disk"}

// usualCapabilities are NET_BIND_SERVICE, IPC_LOCK, SYS_NICE and SYS_RESOURCE, which a database may need.
const usualCapabilities = 1<<10 | 1<<14 | 1<<23 | 1<<24

// readAccount returns nil if the process is not visible.
func readAccount(i *cassandra.Instance) *agentv1.AccountFacts {
	return accountOf(i.Table.Process(i.Process.PID).Status())
}

// accountOf takes the second ID of a line, which is the effective one.
func accountOf(fields procfs.Status) *agentv1.AccountFacts {
	capabilities, err := strconv.ParseUint(strings.Join(fields["CapPrm"], ""), 16, 64)
	if err != nil || len(fields["Uid"]) < 2 || len(fields["Gid"]) < 2 {
		return nil
	}
	a := &agentv1.AccountFacts{User: fields["Uid"][1], Group: groupName(fields["Gid"][1])}
	if u, err := user.LookupId(a.User); err == nil {
		a.User = clip.Bytes(u.Username, 28)
	}
	if slices.Contains(fields["Uid"], "0") {
		a.Privileges = append(a.Privileges, "user root")
	}
	for _, id := range slices.Concat(fields["Gid"], fields["Groups"]) {
		if name := groupName(id); slices.Contains(adminGroups, name) && !slices.Contains(a.Privileges, "group "+name) {
			a.Privileges = append(a.Privileges, "group "+name)
		}
	}
	if capabilities&^usualCapabilities != 0 {
		a.Privileges = append(a.Privileges, "capabilities")
	}
	return a
}

func groupName(id string) string {
	if g, err := user.LookupGroupId(id); err == nil {
		return clip.Bytes(g.Name, 28)
	}
	return id
}
