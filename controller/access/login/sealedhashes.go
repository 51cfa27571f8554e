package login

import (
	"context"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/erasure"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// sealedPrefix begins a sealed hash. An unsealed one begins with "$", which base64 lacks.
const sealedPrefix = "sealed:"

const (
	hasUnsealedHash = `instr(password_hashes, '$') > 0`
	// sealBatch is how many users one command seals.
	sealBatch = 50
)

// hashAAD binds a hash to its user, so that it opens in no other row.
func hashAAD(u User) string { return "csm password hash v1 " + u.UID }

// sealHash returns the form of a hash that is stored.
func (s *Service) sealHash(ctx context.Context, u User, hash string) (string, error) {
	if strings.HasPrefix(hash, sealedPrefix) {
		return hash, nil
	}

	sealed, err := s.keyring.Seal(ctx, hashAAD(u), keyring.NewSecret([]byte(hash)))
	if err != nil {
		return "", fmt.Errorf("seal a password hash: %w", err)
	}
	return sealedPrefix + base64.RawURLEncoding.EncodeToString(sealed), nil
}

// matches reports whether a password has one stored hash of a user.
func (s *Service) matches(ctx context.Context, u User, stored, secret string) (bool, error) {
	if !s.keyring.Unsealed() { // also without a hash, so that the answer does not reveal which users exist
		return false, fault.New(fault.Unavailable, "sealed", "the controller is sealed").
			Do("it cannot check passwords; use another controller, or a client certificate")
	}

	encoded, isSealed := strings.CutPrefix(stored, sealedPrefix)
	if !isSealed {
		return s.hasher.Matches(ctx, stored, secret)
	}

	sealed, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		return false, fmt.Errorf("decode the password hash of %s: %w", u.ID, err)
	}
	hash, err := s.keyring.Open(ctx, hashAAD(u), sealed)
	if err != nil {
		return false, fmt.Errorf("open the password hash of %s: %w", u.ID, err)
	}
	defer hash.Zero()
	return s.hasher.Matches(ctx, string(hash.Reveal()), secret)
}

// SealHashes seals the hashes that are stored unsealed, and then asks the controllers to erase their unsealed copies.
// It writes nothing if there is nothing to do. The leader calls it.
func (s *Service) SealHashes(ctx context.Context) error {
	for s.keyring.Unsealed() {
		users, err := state.Select(ctx, s.env.Store, scanUser, selectUser+`WHERE `+hasUnsealedHash+` ORDER BY id LIMIT ?`, sealBatch)
		if err != nil {
			return fmt.Errorf("find unsealed password hashes: %w", err)
		}
		isAwaited, err := state.Read(ctx, s.env.Store, erasure.AwaitsRequest)
		if err != nil {
			return err
		}
		if len(users) == 0 && !isAwaited {
			return nil
		}

		if err := s.sealUsers(ctx, users); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) sealUsers(ctx context.Context, users []User) error {
	c := &clusterv1.SealPasswordHashes{}
	for _, u := range users {
		one := &clusterv1.SealedHashes{Id: u.ID, Epoch: u.epoch}
		for _, hash := range u.hashes {
			sealed, err := s.sealHash(ctx, u, hash)
			if err != nil {
				return err
			}
			one.Hashes = append(one.Hashes, sealed)
		}
		c.Users = append(c.Users, one)
	}

	_, err := s.env.Log.Propose(ctx, state.Proposal{Actor: systemActor, Command: c})
	return err
}

// applySealHashes leaves the revisions alone, because no reader of a user sees a change. A new password has a new epoch.
func applySealHashes(a *state.Apply, c *clusterv1.SealPasswordHashes) (*clusterv1.Empty, error) {
	for _, u := range c.Users {
		if _, err := a.Exec(`UPDATE login_users SET password_hashes = ? WHERE id = ? AND epoch = ?`,
			strings.Join(u.Hashes, " "), u.Id, int64(u.Epoch)); err != nil {
			return nil, err
		}
	}

	var someLeft bool
	if err := a.QueryRow(`SELECT EXISTS (SELECT 1 FROM login_users WHERE ` + hasUnsealedHash + `)`).Scan(&someLeft); err != nil {
		return nil, err
	}
	record(a, hashesSealed, User{}, "users", strconv.Itoa(len(c.Users)))
	return &clusterv1.Empty{}, erasure.Request(a, someLeft)
}
