// Package pipelinecli is `csm pipeline`, the one command behind the GitHub Action, the GitLab component and the Jenkins
// step. It stores no session, and an empty flag counts as absent, so that those can pass every input as it is.
package pipelinecli

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/access/trustrule/trustrulecli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

type job struct {
	rule, tokenFile, githubAudience string

	certificate, bundle         string
	ca, template, validity, dir string
	allowUnrevocable            bool

	expiry, findings string
}

// Command returns the `csm pipeline` command.
func Command(a *cli.App) *cobra.Command {
	var j job
	run := &cobra.Command{Use: "run", Short: "Log in by ID token, run checks, and get a certificate or bundle", Args: cobra.NoArgs,
		Long: "The checks come first. If one fails, run lists the reasons, issues nothing and exits with code 10.\n" +
			"A certificate is written as cert.pem, key.pem and ca.pem, and a bundle as secure-connect.zip.",
		Example: "  csm pipeline run --trust-rule deploy --id-token-file token.jwt --certificate orders\n" +
			"  csm pipeline run --trust-rule checks --github-audience csm --fail-on-expiry 14d --fail-on-findings high"}
	f := run.Flags()
	f.StringVar(&j.rule, "trust-rule", "", "trust rule to log in by")
	f.StringVar(&j.tokenFile, "id-token-file", "", "file that holds the ID token, or - for stdin (default: the variable CSM_ID_TOKEN)")
	f.StringVar(&j.githubAudience, "github-audience", "", "request the ID token from GitHub Actions, for this audience")
	f.StringVar(&j.certificate, "certificate", "", "get a certificate for this application, with a key that is made here")
	f.StringVar(&j.bundle, "bundle", "", "get a bundle with which this application reaches the cluster of --cluster")
	f.BoolVar(&j.allowUnrevocable, "allow-unrevocable", false, "accept a cluster whose settings keep CSM from ending a bundle's sessions")
	f.StringVar(&j.ca, "ca", "", "CA of the certificate (default: the application's, or the tenant's only one)")
	f.StringVar(&j.template, "template", "", "template of the certificate (default: the application's only one, or application)")
	f.StringVar(&j.validity, "ttl", "", "lifetime of the certificate or bundle (default 1d, the shortest)")
	f.StringVar(&j.dir, "out-dir", "", "folder for the files (default csm-credentials)")
	f.StringVar(&j.expiry, "fail-on-expiry", "", "fail if a certificate in use expires within this time, such as 14d")
	f.StringVar(&j.findings, "fail-on-findings", "", "fail on open findings of this level or above: low, medium, high or critical")
	run.RunE = func(cmd *cobra.Command, _ []string) error { return j.run(a, cmd) }
	return cli.Group("pipeline", "Credentials and checks for build pipelines", run)
}

func usage(message, remedy string) error {
	return fault.New(fault.Invalid, "usage", "%s", message).Do("%s", remedy)
}

func (j *job) validate(s *cli.Session) error {
	switch {
	case s.DryRun:
		return usage("a pipeline has no dry run", "leave out --dry-run, --certificate and --bundle to run only the checks")
	case j.rule == "":
		return usage("no trust rule is named", "add --trust-rule")
	case j.certificate+j.bundle+j.expiry+j.findings == "":
		return usage("there is nothing to do", "add --certificate, --bundle, --fail-on-expiry or --fail-on-findings")
	case j.bundle != "" && s.Target.Cluster == "":
		return usage("a bundle is for one cluster", "add --cluster")
	case j.findings != "" && !slices.Contains(levels, j.findings):
		return usage("--fail-on-findings is not a level", "use one of: "+strings.Join(levels, ", "))
	}
	j.validity, j.dir = cli.Pick(j.validity, "1d"), cli.Pick(j.dir, "csm-credentials")
	return nil
}

func (j *job) run(a *cli.App, cmd *cobra.Command) error {
	s, err := j.login(a, cmd)
	if err != nil {
		return err
	}
	if err := j.check(s); err != nil || j.certificate+j.bundle == "" {
		return err
	}
	if err := os.MkdirAll(j.dir, 0o700); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "cannot create %s", j.dir).Do("name another folder with --out-dir")
	}
	if j.certificate != "" {
		if err := j.getCertificate(s); err != nil {
			return err
		}
	}
	if j.bundle != "" {
		return j.getBundle(s)
	}
	return nil
}

// login returns a session that uses the access token, as if that were in CSM_API_KEY.
func (j *job) login(a *cli.App, cmd *cobra.Command) (*cli.Session, error) {
	s, err := a.OpenAnonymous(cmd)
	if err != nil {
		return nil, err
	}
	if err := j.validate(s); err != nil {
		return nil, err
	}
	idToken, err := j.idToken(s)
	if err != nil {
		return nil, err
	}
	accessToken, _, err := trustrulecli.Exchange(s, j.rule, idToken)
	if err != nil {
		return nil, err
	}
	global := term.Of(cmd)
	env := global.Env
	global.Env = func(name string) string {
		if name == "CSM_API_KEY" {
			return accessToken
		}
		return env(name)
	}
	return a.Open(cmd)
}
