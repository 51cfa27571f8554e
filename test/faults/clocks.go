//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/clock"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// recovery is how long a system may take to issue and renew after the clocks are right again.
const recovery = 2 * time.Minute

// jumpTogether sets the clocks of a majority for the time of the fault. Meanwhile it asks the nodes to renew, so that they may get
// certificates of the wrong time.
func (e *deployment) jumpTogether(ctx context.Context, f Fault, ring []node) error {
	var hands []clock.Hand
	for _, n := range f.Majority {
		hands = append(hands, e.keepers[n-1].hand)
	}
	if f.WithAgents {
		hands = append(hands, e.agentsHand)
	}
	set := func(by time.Duration) (err error) {
		for _, h := range hands {
			err = errors.Join(err, h.Set(by))
		}
		return err
	}

	if err := set(f.By); err != nil {
		return err
	}
	during, cancel := context.WithTimeout(ctx, f.For)
	defer cancel()
	sleep(during, time.Second)
	_ = e.renewAll(during, ring) // by the wrong time, the administrator's certificate may be invalid
	<-during.Done()
	return set(0)
}

type validity struct{ NotBefore, NotAfter time.Time }

func (v validity) check(now time.Time) error {
	if now.Before(v.NotBefore) || now.After(v.NotAfter) {
		return fmt.Errorf("its certificate is valid from %s to %s", v.NotBefore, v.NotAfter)
	}
	return nil
}

// checkRecovery asks for what must work once the clocks are right again.
func (e *deployment) checkRecovery(ctx context.Context, l *load) error {
	soon, cancel := context.WithTimeout(ctx, recovery)
	defer cancel()

	for _, host := range l.hosts {
		if err := controllers.Eventually(soon, recovery, func() error { return l.checkPresent(soon, host) }); err != nil {
			return fmt.Errorf("the clocks are right again, but on %s: %w", l.names[host], err)
		}
	}
	if err := e.checkRenewals(soon); err != nil {
		return fmt.Errorf("the clocks are right again, but: %w", err)
	}
	return nil
}

// checkPresent fails unless a controller lives by the present time, and has not disabled the first user as idle.
func (l *load) checkPresent(ctx context.Context, host string) error {
	l.api.Client.CloseIdleConnections() // a handshake checks the controller's identity

	var made validity
	request := map[string]any{"authority": "root", "csr": l.csr, "subject": fmt.Sprint("after-", time.Now().UnixNano())}
	if err := l.api.On(ctx, host, http.MethodPost, certificates+":issue", request, &made); err != nil {
		return fmt.Errorf("issue: %w", err)
	}
	if err := made.check(time.Now()); err != nil {
		return fmt.Errorf("issue: %w", err)
	}

	var token struct{ ExpireTime time.Time }
	if err := l.api.On(ctx, host, http.MethodPost, "/v1/system/controllerJoinTokens", map[string]string{"ttl": "1h"}, &token); err != nil {
		return fmt.Errorf("create a join token: %w", err)
	}
	if left := time.Until(token.ExpireTime); (left - time.Hour).Abs() > 6*time.Minute { // a jump of five minutes is waited out
		return fmt.Errorf("a join token for an hour lasts %s", left)
	}

	if err := l.api.On(ctx, host, http.MethodPost, "/v1/auth:login", firstUser, nil); err != nil {
		return fmt.Errorf("log in: %w", err)
	}
	return nil
}
