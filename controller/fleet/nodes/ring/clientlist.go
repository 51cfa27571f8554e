package ring

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ClientListsSchema holds the hash of each node's newest list of clients. Its rows in clients_seen have "listed_ms" as their "last_ms",
// and keep it while the node confirms the list.
const ClientListsSchema = `
CREATE TABLE client_lists (
	node TEXT PRIMARY KEY,
	sha256 BLOB NOT NULL,
	listed_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`

// EncodeClientList puts a node's clients into the command in two parts, so that the list can be left out while it stays the same.
func EncodeClientList(c *clusterv1.AgentReported, f *agentv1.ClientFacts) (err error) {
	if f == nil {
		return nil
	}
	stable := proto.MarshalOptions{Deterministic: true}

	if c.ClientList, err = stable.Marshal(&agentv1.ClientFacts{Seen: f.Seen, LeafSha256: f.LeafSha256}); err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-facts", "the list of clients cannot be encoded")
	}
	sum := sha256.Sum256(c.ClientList)
	c.ClientListSha256 = sum[:]

	rest := proto.CloneOf(f)
	rest.Seen = nil
	if c.Clients, err = stable.Marshal(rest); err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-facts", "the clients cannot be encoded")
	}
	return nil
}

// A clientList compares the list of a report with the stored one. sum is empty if the report has its clients in one part.
type clientList struct {
	sum, body []byte
	// isSame is true if the state holds the list. isMissing is true if neither the state nor the report does.
	isSame, isMissing bool
}

func readClientList(a *state.Apply, node string, c *clusterv1.AgentReported) (l clientList, _ error) {
	if len(c.ClientListSha256) == 0 {
		return l, nil
	}

	var stored []byte
	if _, err := state.Found(a.QueryRow(`SELECT sha256 FROM client_lists WHERE node = ?`, node).Scan(&stored)); err != nil {
		return l, fmt.Errorf("read the list of clients of %s: %w", node, err)
	}

	l.sum = c.ClientListSha256
	if l.isSame = bytes.Equal(stored, l.sum); !l.isSame {
		sum := sha256.Sum256(c.ClientList)
		l.body, l.isMissing = c.ClientList, !bytes.Equal(sum[:], l.sum)
	}
	return l, nil
}

// record must precede the writes of the report, because it reads when the previous list was last confirmed.
func (l clientList) record(a *state.Apply, node string) error {
	now := a.Now.UnixMilli()

	if l.isSame {
		_, err := a.Exec(`DELETE FROM clients_seen WHERE node = ?1 AND last_ms < min(?2, (SELECT listed_ms FROM client_lists WHERE node = ?1))`,
			node, a.SteadyNow().Add(-clientKept).UnixMilli())
		return err
	}

	// Only the rows of the new list may have the present time.
	if _, err := a.Exec(`UPDATE clients_seen SET last_ms = min((SELECT seen_ms FROM clients_looked WHERE node = ?1), ?2 - 1)
		WHERE node = ?1 AND last_ms = (SELECT listed_ms FROM client_lists WHERE node = ?1)`, node, now); err != nil {
		return fmt.Errorf("close the previous list of clients of %s: %w", node, err)
	}

	_, err := a.Exec(`INSERT OR REPLACE INTO client_lists VALUES (?, coalesce(?, x''), ?)`, node, l.sum, now)
	return err
}
