package holder

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// requesterOf returns the user of an API key, and any other actor as it is.
func requesterOf(ctx context.Context, q state.Querier, actor string) (string, error) {
	id, isKey := strings.CutPrefix(actor, "apikey:")
	if !isKey {
		return actor, nil
	}

	_, err := state.Found(q.QueryRowContext(ctx, `SELECT lower('user:' || iif(source = 'local', '', source || '/') || username)
		FROM login_users WHERE id = (SELECT user FROM login_api_keys WHERE id = ?)`, id).Scan(&actor))
	return actor, err
}

// checkRequester refuses a renewal if the user who requested the first certificate was disabled or deleted before state.Release13.
// An administrator may have relied on that. Since then, a file is its application's, and outlasts the person who set it up.
func checkRequester(ctx context.Context, q state.Querier, requester string) error {
	id := username.IDOfSubject(requester)
	if id == "" {
		return nil
	}

	if is13, err := state.InForce(ctx, q, state.Release13); err != nil {
		return err
	} else if is13 {
		leftEarlier, err := state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM earlier_leavers WHERE subject = ? OR user = ?`,
			requester, id).Scan(new(int)))
		if !leftEarlier {
			return err
		}
	}

	// A user whom CSM disabled for not logging in has not left.
	present, err := state.Found(q.QueryRowContext(ctx,
		`SELECT 1 FROM login_users WHERE id = ? AND disabled_by IN ('', 'inactivity', 'absence')`, id).Scan(new(int)))
	if err != nil || present {
		return err
	}
	return fault.New(fault.Refused, "requester-left", "%s requested these files, and is disabled or deleted", requester).
		Do("an owner of the application replaces them, with `csm bundle renew` or `csm certificate issue`")
}

// Holding keeps lineages with their requester, and lists what stops with that user before state.Release13.
var Holding = person.Holding{
	Rename: person.RenameBy(`UPDATE holders SET requester = ?2 WHERE requester = ?1`,
		`UPDATE lineages SET requester = ?2 WHERE requester = ?1`),
	Describe: func(ctx context.Context, q state.Querier, subject, _ string) (lines []string, _ error) {
		if goesOn, err := state.InForce(ctx, q, state.Release13); err != nil || goesOn {
			return nil, err
		}
		all, err := Kind.Where(ctx, q, `requester = ?`, subject)
		for _, h := range slices.DeleteFunc(all, Holder.IsRevoked) {
			lines = append(lines, h.DescribeRenewal())
		}
		return append(lines, "the self-renewal of every file that the user requested"), err
	},
}

// DescribeRenewal is the holder's line in the plan of a change that stops its renewal.
func (h Holder) DescribeRenewal() string {
	return fmt.Sprintf("the self-renewal of the %s, whose certificate expires on %s", h.Label(), h.NotAfter.Format(time.DateOnly))
}
