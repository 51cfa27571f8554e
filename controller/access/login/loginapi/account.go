package loginapi

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"image/png"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// own returns the IDs of the caller's user and session.
func own(ctx context.Context) (user, session string, err error) {
	p := rest.PrincipalOf(ctx)
	if p.Session == "" {
		return "", "", fault.New(fault.Refused, "no-account",
			"only a logged-in user has an account, and you use a client certificate or an API key").
			Do("log in with `csm login`; administrators manage other users with `csm user` and with --user")
	}
	return resource.Last(p.Name), resource.Last(p.Session), nil
}

// handleOwn registers an operation on the caller's own account.
func handleOwn[I, O any](s *api, method, path, id, summary string,
	fn func(ctx context.Context, user, session string, in *I) (*O, error)) {
	rest.Handle(s.API, operations("account")(method, "/v1/account"+path, id, summary), rest.Authenticated,
		func(ctx context.Context, in *I) (*O, error) {
			user, session, err := own(ctx)
			if err != nil {
				return nil, err
			}
			return fn(ctx, user, session, in)
		})
}

func (s *api) account() {
	handleOwn(s, http.MethodGet, "", "getAccount", "Get your own user",
		func(ctx context.Context, user, _ string, _ *struct{ rest.Read }) (*rest.One[User], error) {
			return s.userDetails(ctx, user)
		})
	handleOwn(s, http.MethodPost, ":changePassword", "changeOwnPassword", "Change your password, and end your other sessions",
		func(ctx context.Context, _, session string, in *struct {
			HTTP
			Body struct {
				Current string `json:"currentPassword,omitempty" maxLength:"1024" format:"password" doc:"not after a link"`
				New     string `json:"newPassword" maxLength:"1024" format:"password" example:"tulip gravel moon tax"`
			}
		}) (*struct{}, error) {
			return nil, s.logins.ChangePassword(ctx, session, in.Body.Current, in.Body.New, ClientOf(in.request, false))
		})
}

// TOTPEnrolment is a new key for an authenticator app.
type TOTPEnrolment struct {
	Token  string `json:"token" doc:"send it to :confirmTotp with a code, within 15 minutes"`
	Secret string `json:"secret" doc:"in base32, for typing" example:"JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP"`
	URI    string `json:"uri" doc:"the otpauth URI in the QR code"`
	QRCode string `json:"qrCode" doc:"a PNG image as a data URL"`
}

// RecoveryCodes replace a lost second factor. Each works once, and they are shown only here.
type RecoveryCodes struct {
	Codes []string `json:"recoveryCodes,omitempty" doc:"left out if the user's earlier codes stay valid"`
}

func recoveryCodes(codes []string, err error) (*rest.Body[RecoveryCodes], error) {
	return &rest.Body[RecoveryCodes]{Body: RecoveryCodes{codes}}, err
}

func (s *api) factors() {
	handleOwn(s, http.MethodPost, ":beginTotp", "beginTotp", "Get a key for an authenticator app", s.beginTOTP)
	handleOwn(s, http.MethodPost, ":confirmTotp", "confirmTotp", "Enrol an authenticator app by its first code",
		func(ctx context.Context, _, session string, in *struct {
			Body struct {
				Token string `json:"token" maxLength:"8192" example:"JGQ0…"`
				Code  string `json:"code" maxLength:"64" example:"287082"`
				Label string `json:"label,omitempty" maxLength:"64" example:"phone"`
			}
		}) (*rest.Body[RecoveryCodes], error) {
			return recoveryCodes(s.logins.ConfirmTOTP(ctx, session, in.Body.Token, in.Body.Code, in.Body.Label))
		})
	handleOwn(s, http.MethodPost, ":beginWebauthn", "beginWebauthn", "Get the options for enrolling a security key",
		func(ctx context.Context, _, session string, in *struct{ HTTP }) (*rest.Body[WebAuthnOptions], error) {
			token, options, err := s.logins.BeginSecurityKey(ctx, session, s.origin(in.HTTP))
			return &rest.Body[WebAuthnOptions]{Body: WebAuthnOptions{token, options}}, err
		})
	handleOwn(s, http.MethodPost, ":confirmWebauthn", "confirmWebauthn", "Enrol a security key",
		func(ctx context.Context, _, session string, in *struct {
			Body struct {
				Token      string         `json:"token" maxLength:"8192" example:"JGQ0…"`
				Label      string         `json:"label,omitempty" maxLength:"64" example:"blue key"`
				Credential map[string]any `json:"credential" doc:"the PublicKeyCredential as JSON" example:"{\"id\":\"Xq3…\"}"`
			}
		}) (*rest.Body[RecoveryCodes], error) {
			credential, err := json.Marshal(in.Body.Credential)
			if err != nil {
				return nil, err
			}
			return recoveryCodes(s.logins.ConfirmSecurityKey(ctx, session, in.Body.Token, in.Body.Label, credential))
		})
	handleOwn(s, http.MethodPost, ":newRecoveryCodes", "newRecoveryCodes", "Replace your recovery codes",
		func(ctx context.Context, _, session string, _ *struct{}) (*rest.Body[RecoveryCodes], error) {
			return recoveryCodes(s.logins.NewRecoveryCodes(ctx, session))
		})
	handleOwn(s, http.MethodDelete, "/factors/{factor}", "removeFactor", "Remove one of your second factors",
		func(ctx context.Context, _, session string, in *struct {
			Factor string `path:"factor" maxLength:"63" example:"k3v9q2ma"`
			rest.Created
		}) (*struct{}, error) {
			return nil, s.logins.RemoveFactor(ctx, session, in.Factor)
		})
}

func (s *api) beginTOTP(ctx context.Context, _, session string, _ *struct{}) (*rest.Body[TOTPEnrolment], error) {
	token, key, err := s.logins.BeginTOTP(ctx, session)
	if err != nil {
		return nil, err
	}
	const pixels = 256
	image, err := key.Image(pixels, pixels)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	err = png.Encode(&b, image)
	return &rest.Body[TOTPEnrolment]{Body: TOTPEnrolment{Token: token, Secret: key.Secret(), URI: key.URL(),
		QRCode: "data:image/png;base64," + base64.StdEncoding.EncodeToString(b.Bytes())}}, err
}
