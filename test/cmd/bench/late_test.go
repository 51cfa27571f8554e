//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

func TestOnlyASlowAnswerIsLate(t *testing.T) {
	for _, c := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{errors.New("invalid character"), false},
		{&controllers.Problem{Status: http.StatusInternalServerError}, false},
		{&controllers.Problem{Status: http.StatusNotFound}, false},
		{&controllers.Problem{Status: http.StatusServiceUnavailable}, true},
		{fmt.Errorf("read the status: %w", context.DeadlineExceeded), true},
	} {
		if got := isLate(c.err); got != c.want {
			t.Errorf("isLate(%v): got %t, want %t", c.err, got, c.want)
		}
	}
}
