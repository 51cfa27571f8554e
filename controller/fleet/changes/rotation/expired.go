package rotation

import (
	"slices"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// oldRootExpired reports whether all roots of the old authority have expired, and no node has another CA's certificate. No node
// can then open a connection to another. There is nothing to protect by distributing trust first, and no handshake to prove it with.
func (s *viewLoader) oldRootExpired() (expired bool, err error) {
	if s.r.before == s.r.after {
		return false, nil
	}
	err = s.q.QueryRowContext(s.ctx, `SELECT CASE WHEN (SELECT max(not_after) FROM issuers WHERE authority = ? AND kind = 'root') < ?
		THEN NOT EXISTS (SELECT 1 FROM stores WHERE name BETWEEN ? AND ? AND state = ?) ELSE 0 END`,
		s.r.before, s.now.UnixMilli(), s.r.cluster+"/", s.r.cluster+"0", int(agentv1.InstallState_INSTALL_STATE_FOREIGN)).Scan(&expired)
	return expired, err
}

// waivedAfterExpiry reports whether a gate only keeps peers and clients of the old CA working until all trust the new one.
func waivedAfterExpiry(code string, s Step) bool {
	return (s == StepReissue || s == StepLeaf) && slices.Contains([]string{"installed", "trust-proved", "bundle-trust", "up"}, code)
}
