package logincli

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

type loginFlags struct {
	source, link, code string
	stdin              bool
	// password is kept for changing a temporary one.
	password string
}

// Login returns the `csm login` command.
func Login(a *cli.App) *cobra.Command {
	var f loginFlags
	c := &cobra.Command{Use: "login [USER]", Short: "Log in with a password, a one-time link or an identity provider",
		Long: "login asks for your password and your second factor, and stores the session for the current context.\n" +
			"csm refreshes the session while you use it. By default it ends after 15 idle minutes or 12 hours.\n" +
			"USER is a name, or SOURCE/NAME. With the --source of an identity provider, login prints a code to enter on any device.",
		Example: "  csm login ada\n  csm login ada --server csm1.example --ca-pin sha256:…\n" +
			"  csm login ada --password-stdin < password.txt\n  csm login --source sso",
		Args: cobra.MaximumNArgs(1)}
	c.Flags().StringVar(&f.source, "source", "", "directory or identity provider (default: local, then the first directory)")
	c.Flags().StringVar(&f.link, "link", "", "one-time login link from an administrator")
	c.Flags().StringVar(&f.code, "code", "", "code of your authenticator app, or a recovery code (default: read from stdin)")
	c.Flags().BoolVar(&f.stdin, "password-stdin", false, "read the password from the first line of stdin")
	c.MarkFlagsMutuallyExclusive("link", "source")
	c.MarkFlagsMutuallyExclusive("link", "password-stdin")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := a.OpenAnonymous(cmd, f.linkServers()...)
		if err != nil {
			return err
		}
		if err := cmp.Or(refuseDryRun(s), s.CheckLoginTarget()); err != nil {
			return err
		}
		res, err := f.firstFactor(s, cli.First(args))
		if err == nil && res.State == "mfaRequired" {
			res, err = f.secondFactor(s, res)
		}
		if err != nil {
			return err
		}
		if err := s.StoreSession(res); err != nil {
			return err
		}
		if err := f.meetRequirements(s, res.Required); err != nil {
			return err
		}
		return s.Print(term.View{Object: map[string]any{"name": res.User, "username": res.Username, "source": res.Source,
			"sessionExpireTime": res.SessionExpireTime},
			Text: fmt.Sprintf("logged in as %s\n", qualified(res.Source, res.Username))})
	}
	return c
}

// linkServers returns the controller that the login link names, if any.
func (f *loginFlags) linkServers() []string {
	if u, err := url.Parse(strings.TrimSpace(f.link)); err == nil && u.Scheme == "https" && u.Host != "" {
		return []string{"https://" + u.Host}
	}
	return nil
}

func qualified(source, name string) string {
	if source != username.Local {
		name = source + "/" + name
	}
	return term.OneLine(name)
}

func (f *loginFlags) firstFactor(s *cli.Session, name string) (res api.LoginResult, err error) {
	if f.link != "" {
		token := f.link[strings.LastIndexByte(f.link, '=')+1:]
		return post(s, op.RedeemLoginLink(api.RedeemLoginLinkRequest{Token: token}))
	}
	// Ask the controller first, so that a wrong address fails before the user types a password.
	options, _, err := cli.Get(s, op.GetLoginOptions())
	if err != nil {
		return res, err
	}
	var all, providers []string
	for _, source := range options.Sources {
		all = append(all, source.Name)
		if source.DeviceURL != "" && source.Name == f.source {
			return deviceLogin(s, "auth/oidc/"+source.Name)
		} else if source.DeviceURL != "" {
			providers = append(providers, source.Name)
		}
	}
	if f.source != "" && !slices.Contains(all, f.source) {
		return res, fault.New(fault.Invalid, "no-login-source", "there is no login source %.80q", f.source).
			Do("use one of: %s", strings.Join(all, ", "))
	}
	if name == "" && !interactive(s) {
		return res, fault.New(fault.Invalid, "usage", "no user is named").Do("run `csm login USER`")
	} else if name == "" {
		if len(providers) > 0 && f.source == "" {
			s.Say("for single sign-on, run `csm login --source %s` instead", strings.Join(providers, "|"))
		}
		if name, err = ask(s, "User name", false); err != nil {
			return res, err
		}
	}
	if f.password, err = AskPassword(s, "Password", f.stdin); err != nil {
		return res, err
	}
	return post(s, op.Login(api.LoginRequest{Username: name, Password: f.password, Source: f.source}))
}

func (f *loginFlags) secondFactor(s *cli.Session, pending api.LoginResult) (api.LoginResult, error) {
	prompt := "Code of your authenticator app"
	if !slices.Contains(pending.MFAMethods, "totp") {
		s.Say("security keys work only in a browser; add an authenticator app there for logins in a terminal")
		prompt = "Recovery code"
	}
	for code := f.code; ; code = "" {
		var err error
		if code == "" {
			if code, err = ask(s, prompt, false); fault.HasReason(err, "no-input") {
				return pending, fault.New(fault.Unauthenticated, "mfa-required", "this account needs a second factor").
					Do("add --code with the code of your authenticator app")
			} else if err != nil {
				return pending, err
			}
		}
		res, err := post(s, op.VerifyLogin(api.VerifyLoginRequest{MFAToken: pending.MFAToken, Code: code}))
		if !retry(s, err, "wrong-code", "code-used", "clock-skew") {
			return res, err
		}
	}
}

// meetRequirements leads a user at a terminal through what the session needs before it can be used.
func (f *loginFlags) meetRequirements(s *cli.Session, required string) error {
	if required == "changePassword" {
		if !interactive(s) {
			s.Say("your password is temporary; change it with `csm account password`")
			return nil
		}
		s.Say("Your password is temporary. Choose a new one.")
		if err := changePassword(s, f.password, false); err != nil {
			return err
		}
		if _, _, err := cli.Get(s, op.ListOwnSessions()); !fault.HasReason(err, "mfa-enrolment-required") {
			return err
		}
		required = "enrolMfa"
	}
	switch {
	case required != "enrolMfa":
		return nil
	case !interactive(s):
		s.Say("this system requires a second factor; add one with `csm account mfa add`")
		return nil
	}
	s.Say("This system requires a second factor.")
	return addTOTP(s, "")
}

// deviceLogin lets the user log in to an identity provider on another device (RFC 8628).
func deviceLogin(s *cli.Session, provider string) (api.LoginResult, error) {
	device, err := post(s, op.DeviceLogin(provider, api.DeviceInputBody{}))
	if err != nil {
		return api.LoginResult{}, err
	}
	fmt.Fprintf(s.Err, "Open %s on any device, and confirm the code %s\n",
		term.OneLine(cli.Pick(device.VerificationURIComplete, device.VerificationURI)), term.OneLine(device.UserCode))
	ctx, cancel := context.WithTimeout(s.Cmd.Context(), time.Duration(device.ExpiresIn)*time.Second)
	defer cancel()
	const slowDown = 5 * time.Second
	for pause := time.Duration(max(device.Interval, 1)) * time.Second; cli.Pause(ctx, pause) == nil; {
		res, err := post(s, op.DeviceLogin(provider, api.DeviceInputBody{DeviceToken: device.DeviceToken}))
		if res.State == "slowDown" {
			pause += slowDown
		} else if res.State != "pending" {
			return api.LoginResult{State: res.State, AccessToken: res.AccessToken, RefreshToken: res.RefreshToken, ExpiresIn: res.ExpiresIn,
				MFAToken: res.MFAToken, MFAMethods: res.MFAMethods, Required: res.Required, User: res.User, Username: res.Username,
				Source: res.Source, SessionExpireTime: res.SessionExpireTime}, err
		}
	}
	if s.Cmd.Context().Err() != nil {
		return api.LoginResult{}, term.Exit(term.ExitInterrupted)
	}
	return api.LoginResult{}, fault.New(fault.Unauthenticated, "device-code-expired", "the code was not confirmed in time").
		Do("run `csm login` again")
}

// Logout returns the `csm logout` command.
func Logout(a *cli.App) *cobra.Command {
	var everywhere bool
	c := &cobra.Command{Use: "logout", Short: "End your session", Args: cobra.NoArgs,
		Example: "  csm logout\n  csm logout --everywhere",
		Long: "logout ends the session of the current context on all controllers, and deletes its tokens from this machine.\n" +
			"Afterwards csm uses the context's client certificate or API key again, if it has one."}
	c.Flags().BoolVar(&everywhere, "everywhere", false, "end all your sessions, in every terminal and browser")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		s, err := a.OpenAnonymous(cmd)
		if err != nil {
			return err
		}
		if err := refuseDryRun(s); err != nil {
			return err
		}
		switch stored, err := s.EndSession(everywhere); {
		case !stored && everywhere:
			return fault.New(fault.Unauthenticated, "no-session", "you are not logged in").
				Do("log in first, then log out everywhere")
		case !stored:
			s.Say("you are not logged in")
		case err != nil && !everywhere && !fault.HasReason(err, "session-file"):
			s.Say("deleted the session from this machine; the controllers keep it until it is idle for too long")
			return err
		case err != nil:
			return err
		case everywhere:
			s.Say("logged out everywhere")
		default:
			s.Say("logged out")
		}
		return nil
	}
	return c
}
