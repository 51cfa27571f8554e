package dev

import (
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// loginLink returns a one-time link that logs a browser in as an administrator. The user has no password.
func loginLink(s *cli.Session) (string, error) {
	const user = "system/users/" + adminName
	_, err := s.Get(user, nil)
	if fault.Is(err, fault.NotFound) {
		_, err = s.Post("system/users", map[string]string{"username": adminName})
	}
	if err != nil {
		return "", err
	}
	grant := map[string]string{"role": "administrator", "subject": "user:" + adminName}
	if _, err := s.Post("system/roleBindings", grant); err != nil && !fault.Is(err, fault.Conflict) {
		return "", err
	}
	answer, err := s.Post(user+":createLoginLink", map[string]string{"ttl": tokenTTL.String()})
	if err != nil {
		return "", err
	}
	var link struct{ URL string }
	err = cli.Decode(answer.Body, &link)
	return link.URL, err
}
