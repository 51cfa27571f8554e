//go:build cgo

package module

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/miekg/pkcs11"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/backoff"
)

// token is one open token. Many goroutines may use a Ctx at once, but only one may use a session.
type token struct {
	ctx     *pkcs11.Ctx
	slot    uint
	pin     string
	request wire.OpenRequest
	// idle holds the sessions that are not in use. A zero value stands for a session that is not open yet.
	idle chan session

	mu sync.Mutex
	// logins counts logins. Handles of private objects are valid within one login only (PKCS#11 2.40, 4.4).
	logins int
	// refused is set once the token has refused the PIN. It is not tried again, because tokens lock after a few wrong PINs.
	refused *wire.Problem
	// anchor is an idle session that keeps the login alive, because closing the last session logs the process out.
	anchor pkcs11.SessionHandle
	// keys holds the private keys that were verified or decrypted since the login, by SubjectPublicKeyInfo.
	keys map[string]key
}

type key struct {
	handle pkcs11.ObjectHandle
	public crypto.PublicKey
	// opened is set instead of handle for a key that the token only encrypts.
	opened crypto.Signer
}

type session struct {
	handle pkcs11.SessionHandle
	open   bool
}

// All sessions are read-write, because some tokens support no others.
const sessionFlags = pkcs11.CKF_SERIAL_SESSION | pkcs11.CKF_RW_SESSION

// openToken loads the library and logs in.
func openToken(r wire.OpenRequest) (*token, *wire.Opened) {
	if r.Version != wire.Version {
		return nil, &wire.Opened{
			Problem: newRefusal("csm-pkcs11 and csm-controller are of different releases: install both from one package"),
		}
	}
	if why := loadError(r.Module); why != "" {
		return nil, &wire.Opened{Problem: newRefusal("the PKCS#11 module cannot be loaded: %s", why)}
	}
	ctx := pkcs11.New(r.Module)
	if ctx == nil {
		return nil, &wire.Opened{Problem: newRefusal("%s is no PKCS#11 module", r.Module)}
	}
	if err := ctx.Initialize(); err != nil && codeOf(err) != wire.AlreadyInitialized {
		return nil, &wire.Opened{Problem: newProblem("C_Initialize", err)}
	}
	t := &token{ctx: ctx, pin: string(r.PIN), request: r, keys: map[string]key{}}
	info, p := t.findSlot()
	if p != nil {
		return nil, &wire.Opened{Problem: p}
	}
	if info.Flags&pkcs11.CKF_USER_PIN_FINAL_TRY != 0 {
		return nil, &wire.Opened{Problem: &wire.Problem{Class: wire.Locked,
			Text: fmt.Sprintf("token %q locks itself at the next wrong PIN: log in once with the vendor's tool, then activate it again",
				r.Label)}}
	}
	if p := t.login(0); p != nil {
		return nil, &wire.Opened{Problem: p}
	}
	n := max(1, r.Sessions)
	if info.MaxRwSessionCount > 1 && info.MaxRwSessionCount < 1<<31 {
		n = min(n, int(info.MaxRwSessionCount)-1) // the anchor takes one
	}
	t.idle = make(chan session, n)
	for range n {
		t.idle <- session{}
	}
	return t, &wire.Opened{Label: info.Label, Serial: info.SerialNumber, Manufacturer: info.ManufacturerID, Model: info.Model,
		Firmware: fmt.Sprintf("%d.%d", info.FirmwareVersion.Major, info.FirmwareVersion.Minor), Sessions: n, Mechanisms: t.listMechanisms()}
}

func (t *token) findSlot() (info pkcs11.TokenInfo, _ *wire.Problem) {
	slots, err := t.ctx.GetSlotList(true)
	if err != nil {
		return info, newProblem("C_GetSlotList", err)
	}
	var seen []string
	found := 0
	for _, s := range slots {
		i, err := t.ctx.GetTokenInfo(s)
		if err != nil {
			continue // another token of the same library
		}
		if i.Label == t.request.Label && (t.request.Serial == "" || i.SerialNumber == t.request.Serial) {
			t.slot, info = s, i
			found++
		}
		seen = append(seen, fmt.Sprintf("%q", i.Label))
	}
	switch {
	case found == 1:
		return info, nil
	case found > 1:
		return info, newRefusal("%d tokens are labelled %q: name the serial number of the one that is meant", found, t.request.Label)
	}
	slices.Sort(seen)
	return info, &wire.Problem{Function: "C_GetSlotList", Code: wire.TokenNotPresent, Class: wire.Failover,
		Text: fmt.Sprintf("no token %q with serial number %q; there are %s", t.request.Label, t.request.Serial, seen[:min(len(seen), 8)])}
}

func (t *token) listMechanisms() (out []uint) {
	list, err := t.ctx.GetMechanismList(t.slot)
	if err != nil {
		return nil
	}
	for _, m := range list {
		out = append(out, m.Mechanism)
	}
	return out
}

// login logs in, unless another caller has done so since the count of logins was seen.
func (t *token) login(seen int) *wire.Problem {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.logins != seen {
		return nil
	}
	if t.refused != nil {
		return t.refused
	}
	if seen > 0 {
		_ = t.ctx.CloseSession(t.anchor) // it may be gone already
	}
	var err error
	if t.anchor, err = t.ctx.OpenSession(t.slot, sessionFlags); err != nil {
		return newProblem("C_OpenSession", err)
	}
	if err := t.ctx.Login(t.anchor, pkcs11.CKU_USER, t.pin); err != nil && codeOf(err) != wire.AlreadyLoggedIn {
		p := newProblem("C_Login", err)
		if p.Class == wire.Locked {
			t.refused = p
		}
		return p
	}
	t.logins++
	clear(t.keys)
	return nil
}

// tries is the total number of attempts for a call whose session, handle or login turns out to be stale.
const tries = 4

// throttleBackoff is the pause after a throttled call.
var throttleBackoff = backoff.Policy{First: 10 * time.Millisecond, Max: 40 * time.Millisecond}

// withSession runs do in a session. If the token has lost the session or the login, it restores them and runs do again.
// It closes a session after an error, because an operation may still be active in it.
func (t *token) withSession(do func(h pkcs11.SessionHandle) *wire.Problem) *wire.Problem {
	s := <-t.idle
	defer func() { t.idle <- s }()
	var p *wire.Problem
	for try := range tries {
		t.mu.Lock()
		logins := t.logins
		t.mu.Unlock()
		if p = t.ensureOpen(&s); p == nil {
			if p = do(s.handle); p == nil {
				return nil
			}
			_ = t.ctx.CloseSession(s.handle)
			s.open = false
		}
		switch {
		case slices.Contains(t.request.Throttled, p.Code):
			if try == tries-1 {
				return &wire.Problem{Function: p.Function, Code: p.Code, Class: wire.Busy, Text: "the token throttles calls"}
			}
			time.Sleep(throttleBackoff.Pause(try))
		case p.Class == wire.Login, p.Class == wire.Missing && !t.loggedInSince(logins):
			if p := t.login(logins); p != nil {
				return p
			}
		case p.Code == wire.KeyHandleInvalid, p.Code == wire.ObjectHandleInvalid:
			t.forgetKeys()
		case p.Class == wire.Again:
		case p.Class == wire.Missing:
			return cmp.Or(t.checkPresent(), p)
		default:
			return p
		}
	}
	p.Class = wire.Failover // the session or login keeps going stale
	return p
}

// checkPresent fails if the token is gone. This is needed because a library that lost its storage answers every search
// with an empty list.
func (t *token) checkPresent() *wire.Problem {
	if _, err := t.ctx.GetTokenInfo(t.slot); err != nil && !slices.Contains(t.request.Throttled, codeOf(err)) {
		return newProblem("C_GetTokenInfo", err)
	}
	return nil
}

func (t *token) ensureOpen(s *session) *wire.Problem {
	if s.open {
		return nil
	}
	h, err := t.ctx.OpenSession(t.slot, sessionFlags)
	if err != nil {
		return newProblem("C_OpenSession", err)
	}
	*s = session{handle: h, open: true}
	return nil
}

// loggedInSince reports whether a login has lasted without a break. A search in a logged-out token finds nothing,
// without an error.
func (t *token) loggedInSince(login int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.logins != login {
		return false
	}
	info, err := t.ctx.GetSessionInfo(t.anchor)
	return err == nil && (info.State == pkcs11.CKS_RW_USER_FUNCTIONS || info.State == pkcs11.CKS_RO_USER_FUNCTIONS)
}

func (t *token) forgetKeys() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.keys)
}

func codeOf(err error) uint {
	var e pkcs11.Error
	if errors.As(err, &e) {
		return uint(e)
	}
	return wire.GeneralError
}

func newProblem(function string, err error) *wire.Problem {
	code := codeOf(err)
	return &wire.Problem{Function: function, Code: code, Class: wire.ClassOf(code)}
}

func newRefusal(format string, args ...any) *wire.Problem {
	return &wire.Problem{Class: wire.Refused, Text: fmt.Sprintf(format, args...)}
}
