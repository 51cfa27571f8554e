package login

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Local is the name of the source that holds CSM's own users.
const Local = username.Local

// Identity is a user that a directory or an identity provider has verified.
type Identity struct {
	// Source is the name of the Source.
	Source string
	// ExternalID never changes and is never reused: a UUID in a directory, or the sub claim of an ID token. The account
	// follows it to a new Username. If a known Username arrives with another ExternalID, the login is refused.
	ExternalID string
	// Username is the name as the source spells it, not as the user typed it. It may hold any printable characters.
	Username           string
	DisplayName, Email string
	// Groups are the names of the user's groups within the source. They are stored with the user and never in a token.
	Groups []string
	// MFA says that the source verified a second factor. CSM then asks for none.
	MFA bool
	// State is what the source needs at a refresh, such as a provider's refresh token. It is stored sealed with the
	// session, and may have up to 16 KiB.
	State []byte
}

// SourceInfo describes a source to clients that have not logged in yet.
type SourceInfo struct {
	Name  string `json:"name" example:"corp"`
	Kind  string `json:"kind" enum:"local,ldap,oidc" doc:"local and ldap take a password" example:"ldap"`
	Title string `json:"title" doc:"label for the login form" example:"Example Corp"`
	// BrowserURL and DeviceURL are paths on the API port.
	BrowserURL string `json:"browserUrl,omitempty" doc:"where a browser goes to log in" example:"/v1/auth/oidc/corp:start"`
	DeviceURL  string `json:"deviceUrl,omitempty" doc:"where csm starts a device login" example:"/v1/auth/oidc/corp:device"`
}

// Source is a directory or an identity provider. A source that takes passwords is a PasswordSource. Any other source
// runs its own flow and passes the result to Service.Accept.
type Source interface {
	Info() SourceInfo
	// Refresh asks the source about a user again, whenever a session is refreshed (about every five minutes of use).
	// previous is the stored identity, and the result replaces it. An Unauthenticated or Refused fault ends the
	// session. Any other error fails this refresh only, and the client may retry with the same refresh token.
	Refresh(ctx context.Context, previous Identity) (Identity, error)
}

// PasswordSource is a Source that checks passwords. The Service applies rate limits, lock-out and MFA around it.
type PasswordSource interface {
	Source
	// Authenticate returns WrongPassword for an unknown user and for a wrong password. Only that error counts towards
	// the lock-out. Other errors reach the user unchanged. The password is never empty.
	Authenticate(ctx context.Context, name, password string) (Identity, error)
}

// Directory is a Source that can be asked about a user who is not present.
type Directory interface {
	Source
	// Identify returns the user, without groups, whom a name at a login means. The name may be an alias, such as a mail address.
	Identify(ctx context.Context, name string) (who Identity, found bool, err error)
	// Find returns the enabled user with the ExternalID of previous, under any name. Without a clear answer it returns an error.
	Find(ctx context.Context, previous Identity) (who Identity, found bool, err error)
}

// Sources returns the sources that are configured now. It is called at each login and refresh. Sessions of a source
// that is no longer listed cannot be refreshed.
type Sources func(ctx context.Context) ([]Source, error)

// WrongPassword returns the error for a failed password check. It does not reveal whether the user exists.
func WrongPassword() error {
	return fault.New(fault.Unauthenticated, "wrong-password", "the user name or the password is wrong").
		Do("try again; repeated failures lock the account")
}

// Client describes where a login comes from.
type Client struct {
	// Address is the IP address, without a port.
	Address, UserAgent string
	// Browser says that the tokens go into cookies, which several tabs share.
	Browser bool
}
