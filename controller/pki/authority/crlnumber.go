package authority

import (
	"context"
	"crypto/x509"
	"database/sql"
	"errors"
	"math/big"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const crlFloors = `
CREATE TABLE crl_floors (
  issuer TEXT PRIMARY KEY,
  number BLOB NOT NULL
) STRICT, WITHOUT ROWID;
`

var (
	// lowestOwnNumber is below every CRL number that CSM assigns, because each contains a Unix time after 2004.
	lowestOwnNumber = big.NewInt(1 << 30)
	// highestFloor leaves room for a revision and a time in the 20 bytes of a positive CRL number (RFC 5280, 5.2.3).
	highestFloor = new(big.Int).Sub(new(big.Int).Lsh(big.NewInt(1), 159), new(big.Int).Lsh(big.NewInt(1), 64+CRLTimeBits))
)

// needsFloor reports whether the number of an imported list could be above that of CSM's next one.
func needsFloor(list *x509.RevocationList) bool {
	return list.Number != nil && list.Number.Cmp(lowestOwnNumber) >= 0
}

// checkListNumber refuses an imported list if CSM cannot continue with higher numbers.
func checkListNumber(list *x509.RevocationList) error {
	if list.Number != nil && list.Number.Cmp(highestFloor) > 0 {
		return fault.New(fault.Invalid, "bad-crl", "the revocation list has the number 0x%X, which leaves no room for higher ones",
			list.Number).
			Do("create another authority with `csm ca create`, and move the cluster to it: `csm rotation plan --to NEW`")
	}
	return nil
}

func raiseCRLNumber(a *state.Apply, c *clusterv1.RaiseCRLNumber) (*clusterv1.Empty, error) {
	old, err := CRLFloor(a.Context(), a.Querier(), c.Issuer)
	if err != nil || new(big.Int).SetBytes(c.Number).Cmp(old) <= 0 {
		return &clusterv1.Empty{}, err
	}
	_, err = a.Exec(`INSERT INTO crl_floors (issuer, number) VALUES (?1, ?2) ON CONFLICT DO UPDATE SET number = ?2`, c.Issuer, c.Number)
	a.Touch(state.Signalled, c.Issuer+"/crls")
	return &clusterv1.Empty{}, err
}

// CRLFloor returns the highest list number that was imported for one of the issuers, or 0.
func CRLFloor(ctx context.Context, q state.Querier, issuers ...string) (*big.Int, error) {
	floor := new(big.Int)
	for _, issuer := range issuers {
		var stored []byte
		err := q.QueryRowContext(ctx, `SELECT number FROM crl_floors WHERE issuer = ?`, issuer).Scan(&stored)
		if err != nil && !errors.Is(err, sql.ErrNoRows) {
			return nil, err
		}
		if n := new(big.Int).SetBytes(stored); n.Cmp(floor) > 0 {
			floor = n
		}
	}
	return floor, nil
}

// CRLTimeBits is the number of bits in a CRL number that hold the list's date.
const CRLTimeBits = 40
