package ceremony

import (
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/profile"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// token is an open PKCS#11 token, held by a separate csm-pkcs11 process. Package hsm is not used: it keeps tokens open
// for months and links the controller's state machine, while a ceremony needs a token for a minute.
type token struct {
	line *wire.Line
	end  func()
	info wire.Opened
}

const (
	openTimeout     = 30 * time.Second
	signTimeout     = time.Minute // SLH-DSA takes seconds
	generateTimeout = 2 * time.Minute
)

// openToken starts csm-pkcs11 and logs in. It does not retry a wrong PIN.
func openToken(ctx context.Context, t Token, pin []byte, log io.Writer) (*token, error) {
	p, err := profile.Read(t.Profile)
	if err != nil {
		return nil, err
	}
	program, err := helper()
	if err != nil {
		return nil, err
	}
	c := exec.CommandContext(ctx, program)
	c.Stderr = log
	c.Env = append(append(os.Environ(), p.Environment...), t.Environment...)
	first, err := connect(c)
	var second *wire.Line
	if err == nil {
		second, err = connect(c) // the helper expects a pair of pipes for each session
	}
	if err == nil {
		err = c.Start()
	}
	for _, f := range c.ExtraFiles {
		f.Close()
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "hsm-helper", "%s cannot be started", program).
			Do("check that it is installed and may be executed")
	}
	out := &token{line: first, end: func() {
		_ = errors.Join(c.Process.Kill(), first.Close(), second.Close()) // it has nothing left to do
		_ = c.Wait()
	}}
	r := p.Request(wire.OpenRequest{Module: t.Module, Label: t.Label, Serial: t.Serial, PIN: pin, Sessions: 1})
	if err := out.call("Open", r, &out.info, &out.info.Problem, openTimeout); err != nil {
		out.end()
		return nil, err
	}
	return out, nil
}

// helper finds csm-pkcs11: beside this program, where packages install it, or in PATH.
func helper() (string, error) {
	const name = "csm-pkcs11"
	if self, err := os.Executable(); err == nil {
		beside := filepath.Join(filepath.Dir(self), name)
		if info, err := os.Stat(beside); err == nil && !info.IsDir() {
			return beside, nil
		}
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", fault.New(fault.Unavailable, "no-hsm-helper", "the program csm-pkcs11 is missing").
			Do("install it beside csm: the package csm-controller has it")
	}
	return path, nil
}

func connect(c *exec.Cmd) (*wire.Line, error) {
	theirIn, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	out, theirOut, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, theirIn.Close(), in.Close())
	}
	c.ExtraFiles = append(c.ExtraFiles, theirIn, theirOut)
	return wire.NewLine(wire.Pipes{Reader: out, Writer: in}), nil
}

// call sends a request to the token. problem points to the field of out in which the token reports a failure.
func (t *token) call(method string, in, out any, problem **wire.Problem, timeout time.Duration) error {
	err := t.line.Call(method, in, out, timeout)
	if err == nil && *problem == nil {
		return nil
	}
	if err == nil {
		err = *problem
	}
	if p := *problem; p != nil && p.Class == wire.Locked {
		return fault.Wrap(err, fault.Refused, "wrong-pin", "the token refused its PIN").
			Do("find the right PIN before you try again: tokens lock themselves after a few wrong ones")
	}
	return fault.Wrap(err, fault.Unavailable, "token", "the token did not do what it was asked (%s)", method).
		Do("check its cables, slot and label, then run the same command again")
}

// tokenKey is a crypto.Signer for a key in a token. certificate.SignBytes verifies its signatures. Post-quantum keys
// sign the whole message instead of a digest.
type tokenKey struct {
	*token
	public crypto.PublicKey
	key    wire.Key
}

func (k tokenKey) Public() crypto.PublicKey { return k.public }

func (k tokenKey) Sign(_ io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	var out wire.Signature
	err := k.call("Sign", wire.SignRequest{Key: k.key, Digest: digest, Hash: uint(opts.HashFunc())}, &out, &out.Problem, signTimeout)
	return out.Bytes, err
}

// inToken keeps the keys in a token. If the token does not support the second key's algorithm, that key is in a file
// that the token encrypts.
type inToken struct {
	f   *folder
	pin []byte
	log io.Writer
}

// keyID returns the CKA_ID of a root key. It is derived from the root's name, so that a second folder finds the key of
// the first.
func (p *Plan) keyID(which string) []byte {
	sum := sha256.Sum256([]byte("csm ceremony " + which + "\n" + p.tokenLabel()))
	return sum[:16]
}

func (p *Plan) tokenLabel() string {
	if p.rehearsal {
		return rehearsalMark + " " + p.Root.CommonName
	}
	return p.Root.CommonName
}

// refuseSecond fails if the root's key was created from another folder. The label of a key names its ceremony.
func (s inToken) refuseSecond(t *token, id []byte, label string) error {
	var out wire.Keys
	if err := t.call("Keys", wire.KeysRequest{Limit: 1000}, &out, &out.Problem, openTimeout); err != nil {
		return err
	}
	if slices.ContainsFunc(out.Keys, func(k wire.Described) bool { return slices.Equal(k.ID, id) && k.Label != label }) {
		return fault.New(fault.Conflict, "root-exists",
			"the token %s holds the key of a root with this name already, from another folder than %s", t.info.Label, s.f.dir).
			Do("continue in the folder of that ceremony; for another root, write another name into the plan")
	}
	return nil
}

func (s inToken) open(ctx context.Context, p *Plan) (_ *keys, err error) {
	t, err := openToken(ctx, *p.Keep.Token, s.pin, s.log)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			t.end()
		}
	}()
	k := &keys{close: t.end,
		line: KeyLine{Token: strings.Join([]string{t.info.Manufacturer, t.info.Model, "serial " + t.info.Serial,
			"label " + t.info.Label}, ", ")}}
	id, label := p.keyID("first key"), p.tokenLabel()+" "+s.f.began.Ceremony[:8]
	if s.f.key == nil {
		if err := s.refuseSecond(t, id, label); err != nil {
			return nil, err
		}
		if k.Key, _, err = s.generate(t, wire.GenerateRequest{ID: id, Label: label, Algorithm: string(p.Root.Algorithm)}); err != nil {
			return nil, err
		}
	} else if k.Key, err = newTokenKey(t, wire.Key{Public: s.f.key.First, ID: id}); err != nil {
		return nil, err
	}
	if p.hybrid() {
		if k.Alternative, k.line.Sealed, err = s.second(t, p, label); err != nil {
			return nil, err
		}
	}
	return k, k.describe()
}

func newTokenKey(t *token, k wire.Key) (crypto.Signer, error) {
	public, err := certificate.ParsePublicKey(k.Public)
	return tokenKey{t, public, k}, err
}

// generate makes a key, or finds the one with its id in the token.
func (s inToken) generate(t *token, r wire.GenerateRequest) (crypto.Signer, wire.Key, error) {
	var made wire.Generated
	if err := t.call("Generate", r, &made, &made.Problem, generateTimeout); err != nil {
		return nil, wire.Key{}, err
	}
	s.f.wrote("key in token")
	k := wire.Key{Public: made.Public, ID: r.ID, Sealed: made.Sealed}
	signer, err := newTokenKey(t, k)
	return signer, k, err
}

// second returns the post-quantum key and the hash of its file. The hash is empty if the token holds the key.
func (s inToken) second(t *token, p *Plan, label string) (crypto.Signer, string, error) {
	path, id := filepath.Join(s.f.dir, sealedFile), p.keyID("second key")
	if s.f.key != nil && s.f.key.Sealed == "" {
		k, err := newTokenKey(t, wire.Key{Public: s.f.key.Second, ID: id})
		return k, "", err
	}
	file, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) && s.f.key == nil {
		signer, k, err := s.generate(t, wire.GenerateRequest{ID: id, Label: label + " second", Algorithm: string(p.Root.SecondAlgorithm)})
		if err != nil || len(k.Sealed) == 0 {
			return signer, "", err
		}
		if file, err = json.Marshal(k); err != nil {
			return nil, "", err
		}
		return signer, hashOf(file), s.f.write(path, file, 0o600)
	}
	var k wire.Key
	if err == nil {
		err = json.Unmarshal(file, &k)
	}
	if err != nil || s.f.key != nil && s.f.key.Sealed != hashOf(file) {
		return nil, "", fault.New(fault.NotFound, "keys-missing", "%s is missing, or is not the file that the transcript names",
			sealedFile).Do("restore it from a copy of the folder")
	}
	signer, err := newTokenKey(t, k)
	return signer, hashOf(file), err
}
