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
	"github.com/cassandra-security-manager/csm/internal/backoff"
)

// token is one open token. A Ctx may be used by many goroutines at once; a session by one.
type token struct {
	ctx     *pkcs11.Ctx
	slot    uint
	pin     string
	request wire.OpenRequest
	// idle holds every session that is not in use; a slot without an open session holds the zero value.
	idle chan session

	mu sync.Mutex
	// logins counts logins. Handles of private objects are valid within one login only (PKCS#11 2.40, 4.4).
	logins int
	// refused is set when the token refused the PIN. No session tries it again, because tokens lock themselves.
	refused *wire.Problem
	// anchor is an idle session. The login would end with the process's last session.
	anchor pkcs11.SessionHandle
	// keys holds the private keys that were verified or decrypted since the login, by SubjectPublicKeyInfo.
	keys map[string]key
}

type key struct {
	handle pkcs11.ObjectHandle
	public crypto.PublicKey
	// opened is set instead of the handle for a key that the token had only encrypted.
	opened crypto.Signer
}

type session struct {
	handle pkcs11.SessionHandle
	open   bool
}

// All sessions are read-write, because some tokens support no others.
const sessionFlags = pkcs11.CKF_SERIAL_SESSION | pkcs11.CKF_RW_SESSION

// open loads the library and logs in.
func open(r wire.OpenRequest) (*token, *wire.Opened) {
	if r.Version != wire.Version {
		return nil, &wire.Opened{Problem: refused("csm-pkcs11 and csm-controller are of different releases: install both from one package")}
	}
	if why := unloadable(r.Module); why != "" {
		return nil, &wire.Opened{Problem: refused("the PKCS#11 module cannot be loaded: %s", why)}
	}
	ctx := pkcs11.New(r.Module)
	if ctx == nil {
		return nil, &wire.Opened{Problem: refused("%s is no PKCS#11 module", r.Module)}
	}
	if err := ctx.Initialize(); err != nil && codeOf(err) != wire.AlreadyInitialized {
		return nil, &wire.Opened{Problem: problem("C_Initialize", err)}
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
		n = min(n, int(info.MaxRwSessionCount)-1) // the anchor is one
	}
	t.idle = make(chan session, n)
	for range n {
		t.idle <- session{}
	}
	return t, &wire.Opened{Label: info.Label, Serial: info.SerialNumber, Manufacturer: info.ManufacturerID, Model: info.Model,
		Firmware: fmt.Sprintf("%d.%d", info.FirmwareVersion.Major, info.FirmwareVersion.Minor), Sessions: n, Mechanisms: t.mechanisms()}
}

func (t *token) findSlot() (info pkcs11.TokenInfo, _ *wire.Problem) {
	slots, err := t.ctx.GetSlotList(true)
	if err != nil {
		return info, problem("C_GetSlotList", err)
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
		return info, refused("%d tokens are labelled %q: name the serial number of the one that is meant", found, t.request.Label)
	}
	slices.Sort(seen)
	return info, &wire.Problem{Function: "C_GetSlotList", Code: wire.TokenNotPresent, Class: wire.Failover,
		Text: fmt.Sprintf("no token %q with serial number %q; there are %s", t.request.Label, t.request.Serial, seen[:min(len(seen), 8)])}
}

func (t *token) mechanisms() (out []uint) {
	list, err := t.ctx.GetMechanismList(t.slot)
	if err != nil {
		return nil
	}
	for _, m := range list {
		out = append(out, m.Mechanism)
	}
	return out
}

// login logs in unless another caller did since login number seen.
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
		return problem("C_OpenSession", err)
	}
	if err := t.ctx.Login(t.anchor, pkcs11.CKU_USER, t.pin); err != nil && codeOf(err) != wire.AlreadyLoggedIn {
		p := problem("C_Login", err)
		if p.Class == wire.Locked {
			t.refused = p
		}
		return p
	}
	t.logins++
	clear(t.keys)
	return nil
}

// tries is how often a call is made in all, when sessions, handles or the login turn out to be stale.
const tries = 4

// throttleBackoff is the pause after a throttled call.
var throttleBackoff = backoff.Policy{First: 10 * time.Millisecond, Max: 40 * time.Millisecond}

// with runs do in a session. If the token has lost the session or the login, it restores them and runs do again. It
// closes a session after an error, because an operation may still be active in it.
func (t *token) with(do func(h pkcs11.SessionHandle) *wire.Problem) *wire.Problem {
	s := <-t.idle
	defer func() { t.idle <- s }()
	var p *wire.Problem
	for try := range tries {
		t.mu.Lock()
		logins := t.logins
		t.mu.Unlock()
		if p = t.ready(&s); p == nil {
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
			t.forget()
		case p.Class == wire.Again:
		case p.Class == wire.Missing:
			return cmp.Or(t.present(), p)
		default:
			return p
		}
	}
	p.Class = wire.Failover // it goes stale faster than it can be used
	return p
}

// present fails if the token has gone. A library that lost its storage answers each search with an empty list.
func (t *token) present() *wire.Problem {
	if _, err := t.ctx.GetTokenInfo(t.slot); err != nil && !slices.Contains(t.request.Throttled, codeOf(err)) {
		return problem("C_GetTokenInfo", err)
	}
	return nil
}

func (t *token) ready(s *session) *wire.Problem {
	if s.open {
		return nil
	}
	h, err := t.ctx.OpenSession(t.slot, sessionFlags)
	if err != nil {
		return problem("C_OpenSession", err)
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

func (t *token) forget() {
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

func problem(function string, err error) *wire.Problem {
	code := codeOf(err)
	return &wire.Problem{Function: function, Code: code, Class: wire.ClassOf(code)}
}

func refused(format string, args ...any) *wire.Problem {
	return &wire.Problem{Class: wire.Refused, Text: fmt.Sprintf(format, args...)}
}
