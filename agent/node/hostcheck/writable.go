package hostcheck

import (
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// WritableFindings reports each store whose files this process could not replace, so that a plan stops before the first install.
func WritableFindings(i *cassandra.Instance) (out []*agentv1.Finding) {
	for _, s := range i.Stores {
		if !s.Manageable {
			continue
		}
		files := slices.DeleteFunc([]string{s.KeystorePath, s.TruststorePath}, func(p string) bool { return p == "" })
		var folders []string
		for _, f := range files {
			folders = append(folders, filepath.Dir(f))
		}
		if message, remedy := whyNotWritable(slices.Compact(folders), files); message != "" {
			out = append(out, &agentv1.Finding{Code: "store-not-writable", Severity: string(cassandra.Error), Store: s.Name,
				Blocks: true, Message: message, Remedy: remedy})
		}
	}
	return out
}
