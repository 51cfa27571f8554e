package pipelinecli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const githubWithin = 30 * time.Second

func (j *job) idToken(s *cli.Session) (string, error) {
	switch {
	case j.githubAudience != "" && j.tokenFile != "":
		return "", usage("there are two sources of the ID token", "give either --github-audience or --id-token-file")
	case j.githubAudience != "":
		return githubToken(s, j.githubAudience)
	case j.tokenFile != "":
		token, err := s.ReadText(j.tokenFile)
		return string(token), err
	case s.Env("CSM_ID_TOKEN") != "":
		return s.Env("CSM_ID_TOKEN"), nil
	}
	return "", usage("there is no ID token", "set CSM_ID_TOKEN, or add --id-token-file or --github-audience")
}

// githubToken asks the service that GitHub Actions names in a job's environment.
func githubToken(s *cli.Session, audience string) (string, error) {
	address, err := url.Parse(s.Env("ACTIONS_ID_TOKEN_REQUEST_URL"))
	if err != nil || address.Host == "" {
		return "", fault.New(fault.Unauthenticated, "no-id-token", "GitHub Actions offers this job no ID token").
			Do("add `permissions: {id-token: write}` to the job; pull requests from forks never get one")
	}
	query := address.Query()
	query.Set("audience", audience)
	address.RawQuery = query.Encode()
	ctx, cancel := context.WithTimeout(s.Cmd.Context(), githubWithin)
	defer cancel()
	token, err := fetchToken(ctx, address.String(), s.Env("ACTIONS_ID_TOKEN_REQUEST_TOKEN"))
	if err != nil {
		return "", fault.Wrap(err, fault.Unavailable, "no-id-token", "cannot get an ID token from GitHub Actions").Do("run the job again")
	}
	return token, nil
}

func fetchToken(ctx context.Context, address, bearer string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+bearer)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	var answer struct{ Value string }
	if json.NewDecoder(io.LimitReader(response.Body, 1<<20)).Decode(&answer) != nil || answer.Value == "" {
		return "", fmt.Errorf("the response has status %d and no token", response.StatusCode)
	}
	return answer.Value, nil
}
