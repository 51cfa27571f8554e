package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login/password"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// systemActor proposes what no user asked for. anonymousActor proposes failed logins.
const (
	systemActor    = "system"
	anonymousActor = "anonymous"
)

// Costs holds the expensive operations, which tests replace with cheap ones. Zero fields take the real values.
type Costs struct {
	Password password.Cost
	// NewKey generates a key that signs access tokens.
	NewKey func() (*rsa.PrivateKey, error)
}

// Service manages users and logs them in.
type Service struct {
	clusterv1.UnimplementedLoginServiceServer

	env     feature.Env
	config  Config
	keyring *keyring.Keyring
	hasher  *password.Hasher
	newKey  func() (*rsa.PrivateKey, error)
	sources []Sources

	throttle throttle
	// locks serialises the attempts for one user and the refreshes of one session.
	locks   keyedLocks
	keys    watched.Value[[]*TokenKey]
	callers callerCache
	keyUses sync.Map // IDs of API keys whose use is not recorded yet
	// changed counts the commands that may have invalidated a cached key or caller.
	changed func() *state.Watch

	// Attempts counts logins by their result.
	Attempts Attempts
}

// New returns a Service. It reads no state and generates no key.
func New(env feature.Env, c Config, keys *keyring.Keyring, costs Costs) *Service {
	s := &Service{env: env, config: c, keyring: keys, newKey: costs.NewKey,
		hasher:  password.NewHasher(cmp.Or(costs.Password, password.DefaultCost)),
		changed: sync.OnceValue(func() *state.Watch { return env.Store.Watch(credentialsChanged) })}
	if s.newKey == nil {
		s.newKey = func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, tokenKeyBits) }
	}
	return s
}

// Config returns the settings of this controller.
func (s *Service) Config() Config { return s.config }

// AddSources registers directories or identity providers. Call it before the API serves requests.
func (s *Service) AddSources(list Sources) { s.sources = append(s.sources, list) }

// Sources returns the configured directories and identity providers.
func (s *Service) Sources(ctx context.Context) (all []Source, err error) {
	for _, list := range s.sources {
		some, err := list(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

func (s *Service) source(ctx context.Context, name string) (Source, error) {
	all, err := s.Sources(ctx)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(x Source) bool { return x.Info().Name == name }); i >= 0 {
		return all[i], nil
	}
	names := []string{Local}
	for _, x := range all {
		names = append(names, x.Info().Name)
	}
	return nil, fault.New(fault.Invalid, "no-login-source", "%s has no login source %.80q", s.env.Controller, name).
		Do("use one of: %s", strings.Join(names, ", "))
}

// ticket is the content of a sealed token.
type ticket struct {
	Expires time.Time
	Value   json.RawMessage
}

// Seal encrypts v as JSON into a token that a client carries from one step of a flow to the next. Any controller can
// open it until ttl has passed. The token can be used more than once.
func (s *Service) Seal(ctx context.Context, purpose string, v any, ttl time.Duration) (string, error) {
	value, err := json.Marshal(v)
	if err != nil {
		return "", err
	}
	plain, err := json.Marshal(ticket{s.env.Clock.Now().Add(ttl), value})
	if err != nil {
		return "", err
	}
	sealed, err := s.keyring.Seal(ctx, "csm login ticket v1 "+purpose, keyring.NewSecret(plain))
	return base64.RawURLEncoding.EncodeToString(sealed), err
}

// Open reverses Seal. An expired or altered token, or one for another purpose, gives the reason "bad-ticket".
func (s *Service) Open(ctx context.Context, purpose, token string, v any) error {
	bad := fault.New(fault.Invalid, "bad-ticket", "this step has expired or is not valid").Do("start again")
	sealed, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil {
		return bad
	}
	plain, err := s.keyring.Open(ctx, "csm login ticket v1 "+purpose, sealed)
	if fault.Is(err, fault.Unavailable) {
		return err
	}
	var t ticket
	if err != nil || json.Unmarshal(plain.Reveal(), &t) != nil || !s.env.Clock.Now().Before(t.Expires) {
		return bad
	}
	return json.Unmarshal(t.Value, v)
}

// spreadWithin limits the wait for other controllers. One that is cut off learns of a revocation when it reconnects.
const spreadWithin = 2 * time.Second

// revoke proposes a command that ends credentials. It returns when every reachable controller has applied it.
func (s *Service) revoke(ctx context.Context, p state.Proposal) error {
	res, err := s.env.Log.Propose(ctx, p)
	if err == nil {
		s.spread(ctx, res.Index)
	}
	return err
}

func (s *Service) spread(ctx context.Context, index uint64) {
	ctx, cancel := context.WithTimeout(ctx, spreadWithin)
	defer cancel()
	var all panics.WaitGroup
	for _, peer := range s.env.Quorum.Peers() {
		all.Go(func() {
			conn, err := s.env.Quorum.Dial(ctx, peer)
			if err == nil {
				_, err = clusterv1.NewLoginServiceClient(conn).AwaitRevocation(ctx, &clusterv1.AwaitRevocationRequest{Index: index})
			}
			if err != nil {
				s.env.Logger.Warn("a controller did not confirm a revocation", "controller", peer, "error", err)
			}
		})
	}
	all.Wait()
}

// AwaitRevocation serves other controllers. It implements clusterv1.LoginServiceServer.
func (s *Service) AwaitRevocation(ctx context.Context,
	r *clusterv1.AwaitRevocationRequest) (*clusterv1.AwaitRevocationResponse, error) {
	return &clusterv1.AwaitRevocationResponse{}, s.env.Store.WaitApplied(ctx, r.Index)
}

// newID returns 130 random bits as a valid resource ID.
func newID() string { return strings.ToLower(rand.Text()) }
