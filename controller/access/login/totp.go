package login

import (
	"cmp"
	"context"
	"crypto/fips140"
	"crypto/subtle"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

const (
	totpDigits = 6
	totpPeriod = 30 * time.Second
	// A code is accepted up to acceptedSteps from now (RFC 6238, 5.2). Up to diagnosedSteps, the error names the clock.
	acceptedSteps  = 1
	diagnosedSteps = 6
	// enrolWithin leaves time to install an app.
	enrolWithin = 15 * time.Minute
)

// pendingTOTP is a key that the user has not confirmed yet.
type pendingTOTP struct{ ID, URI string }

// BeginTOTP creates a key for an authenticator app. Nothing is stored until ConfirmTOTP gets the token and a code.
func (s *Service) BeginTOTP(ctx context.Context, sessionID string) (token string, key *otp.Key, err error) {
	u, err := s.RecentUser(ctx, sessionID)
	if err != nil {
		return "", nil, err
	}
	options := totp.GenerateOpts{Issuer: "CSM", AccountName: u.Username} // SHA-1, because some apps support nothing else
	if fips140.Enabled() {
		options.Algorithm, options.SecretSize = otp.AlgorithmSHA256, 32
	}
	if key, err = totp.Generate(options); err != nil {
		return "", nil, err
	}
	token, err = s.Seal(ctx, TOTP+" "+sessionID, pendingTOTP{newID()[:8], key.URL()}, enrolWithin)
	return token, key, err
}

// ConfirmTOTP enrols the key of BeginTOTP. It returns recovery codes if this is the user's first second factor.
func (s *Service) ConfirmTOTP(ctx context.Context, sessionID, token, code, label string) ([]string, error) {
	var p pendingTOTP
	if err := s.Open(ctx, TOTP+" "+sessionID, token, &p); err != nil {
		return nil, err
	}
	_, u, err := s.sessionAndUser(ctx, sessionID)
	if err != nil {
		return nil, err
	}
	c := &clusterv1.AddUserFactor{Session: sessionID, Id: p.ID, Kind: TOTP, Label: cmp.Or(oneLine(label), "authenticator app")}
	if c.Step, err = totpStep(p.URI, plainCode(code), s.env.Clock.Now()); err != nil {
		f := fault.From(err) // the session is still valid, so this is no Unauthenticated fault
		if f.Reason == wrongCode {
			f.Remedy = "type the six digits that the app shows for the new key"
		}
		return nil, fault.New(fault.Invalid, f.Reason, "%s", f.Message).Do("%s", f.Remedy)
	}
	if c.Data, err = s.keyring.Seal(ctx, totpPurpose(u.ID, p.ID), keyring.NewSecret([]byte(p.URI))); err != nil {
		return nil, err
	}
	return s.addFactor(ctx, u, c)
}

func totpPurpose(user, factor string) string { return UserPrefix + user + "/factors/" + factor }

// openTOTP returns the URI of an authenticator app, which the user may have enrolled under an earlier name.
func (s *Service) openTOTP(ctx context.Context, u User, f Factor) (uri keyring.Secret, _ error) {
	ids, err := state.Select(ctx, s.env.Store, state.Text,
		`SELECT coalesce((SELECT sealed_for FROM login_moved_factors WHERE user = ?1 AND id = ?2), ?1)`, u.ID, f.ID)
	if err != nil {
		return uri, err
	}
	return s.keyring.Open(ctx, totpPurpose(ids[0], f.ID), f.data)
}

// matchTOTP finds the authenticator app that shows a code.
func (s *Service) matchTOTP(ctx context.Context, u User, factors []Factor, code string) (*clusterv1.FactorProof, error) {
	refusal := wrongCodeFault()
	for _, f := range factors {
		if f.Kind != TOTP {
			continue
		}
		uri, err := s.openTOTP(ctx, u, f)
		if err != nil {
			return nil, err
		}
		step, err := totpStep(string(uri.Reveal()), code, s.env.Clock.Now())
		switch {
		case err == nil && step > f.step:
			return &clusterv1.FactorProof{Id: f.ID, Step: step}, nil
		case err == nil:
			refusal = codeUsed()
		case !fault.HasReason(err, wrongCode):
			refusal = err
		}
	}
	return nil, refusal
}

// totpStep returns the time step for which the key in an otpauth URI gives the code.
func totpStep(uri, code string, now time.Time) (int64, error) {
	key, err := otp.NewKeyFromURL(uri)
	if err != nil {
		return 0, fault.New(fault.Internal, "internal", "a stored TOTP key is damaged") // err would quote the key
	}
	if key.Algorithm() == otp.AlgorithmSHA1 {
		if err := algorithm.CheckFIPS("SHA-1, which this authenticator app uses,",
			"use a recovery code, and add the app again"); err != nil {
			return 0, err
		}
	}
	for distance := 0; distance <= diagnosedSteps; distance++ {
		for _, offset := range []int{distance, -distance} {
			at := now.Add(time.Duration(offset) * totpPeriod)
			want, err := totp.GenerateCodeCustom(key.Secret(), at, totp.ValidateOpts{Digits: totpDigits, Algorithm: key.Algorithm()})
			switch {
			case err != nil:
				return 0, err
			case subtle.ConstantTimeCompare([]byte(want), []byte(code)) != 1:
			case distance <= acceptedSteps:
				return at.Unix() / int64(totpPeriod/time.Second), nil
			default:
				return 0, clockSkewFault(offset, now)
			}
		}
	}
	return 0, wrongCodeFault()
}

func clockSkewFault(steps int, now time.Time) error {
	direction := "ahead of"
	if steps < 0 {
		steps, direction = -steps, "behind"
	}
	return fault.New(fault.Unauthenticated, clockSkew,
		"the code comes from a clock that is about %d seconds %s the controller's (%s UTC)",
		steps*int(totpPeriod/time.Second), direction, now.UTC().Format(time.TimeOnly)).
		Do("let your device set its time automatically, and type a new code; if its time is right, tell an administrator")
}
