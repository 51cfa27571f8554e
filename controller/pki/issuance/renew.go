package issuance

import (
	"crypto/rand"
	"io"
	"math/big"
	"time"
)

// RepairFloor is the lifetime that a node's certificate should have left when its renewal begins. It leaves time to fix
// a failing renewal.
const RepairFloor = 21 * day

// RenewWindow returns the ages between which a certificate is renewed, normally 60 to 70 % of its lifetime. For
// lifetimes of at least twice RepairFloor, the window ends no later than RepairFloor before expiry. It then shifts as a
// whole, so that renewals stay spread over a tenth of the lifetime.
func RenewWindow(life time.Duration) (from, to time.Duration) {
	to = life * 7 / 10
	if life >= 2*RepairFloor {
		to = min(to, life-RepairFloor)
	}
	return to - life/10, to
}

// drawRenewal chooses a random renewal time, which is recorded. Choosing again at each check would bunch renewals at
// the start of the window.
func drawRenewal(random io.Reader, now, end time.Time) (time.Time, error) {
	from, to := RenewWindow(end.Sub(now))
	n, err := rand.Int(random, big.NewInt(int64(to-from)/int64(time.Second)+1))
	if err != nil {
		return time.Time{}, err
	}
	return now.Add(from + time.Duration(n.Int64())*time.Second), nil
}
