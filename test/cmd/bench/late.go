//go:build linux

package main

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// latestAnswer is how long a busy controller may take before a part fails.
const latestAnswer = 5 * time.Minute

// untilAnswered repeats a request that was too slow, because a late answer is a figure too. Any other error ends it.
func untilAnswered(ctx context.Context, request func() error) error {
	deadline := time.Now().Add(latestAnswer)
	for {
		err := request()
		if !isLate(err) || time.Now().After(deadline) {
			return err
		}

		if err := pause(ctx, time.Second); err != nil {
			return err
		}
	}
}

// isLate reports whether the client or the controller gave up waiting.
func isLate(err error) bool {
	if problem, ok := errors.AsType[*controllers.Problem](err); ok {
		return problem.Status == http.StatusServiceUnavailable || problem.Status == http.StatusGatewayTimeout
	}

	failure, ok := errors.AsType[net.Error](err)
	return ok && failure.Timeout()
}
