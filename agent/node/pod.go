package node

import (
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/join"
	"github.com/cassandra-security-manager/csm/agent/state"
)

// bindPod makes a new Kubernetes pod join again, if the agent joins by a service account token.
func bindPod(f *state.Folder, j config.Join) error {
	if j.Method != join.Kubernetes {
		return nil
	}
	uid, err := join.PodUID(j.File)
	if err != nil {
		return err
	}
	return f.BindPod(uid)
}
