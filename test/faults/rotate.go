//go:build linux

package main

import (
	"context"
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"
)

type issuer struct{ Name, Kind, State string }

// rotation is an issuing CA whose replacement was acknowledged at a time.
type rotation struct {
	old, young string
	at         time.Time
}

// signature says which issuing CA signed a certificate that was first requested at a time.
type signature struct {
	certificate, issuer string
	asked               time.Time
}

func (l *load) issuers(ctx context.Context, host string) ([]issuer, error) {
	var list struct{ Items []issuer }
	err := l.api.On(ctx, host, http.MethodGet, "/v1/tenants/default/authorities/root/issuers?consistency=linearizable", nil, &list)
	return list.Items, err
}

// operator gives one issuing CA after the other a new key until ctx ends.
func (l *load) operator(ctx context.Context, r *rand.Rand) {
	for ; ctx.Err() == nil; sleep(ctx, time.Duration(1000+r.IntN(2000))*time.Millisecond) {
		var all []issuer
		_, _, err := l.ask(r, "list issuers", func(ctx context.Context, host string) (err error) {
			all, err = l.issuers(ctx, host)
			return err
		})
		l.refused("list issuers", err)
		if all = slices.DeleteFunc(all, func(i issuer) bool { return i.Kind == "root" || i.State != active }); len(all) > 0 {
			l.rotate(r, all[r.IntN(len(all))].Name)
		}
	}
}

func (l *load) rotate(r *rand.Rand, old string) {
	id := cryptorand.Text()
	var young issuer
	_, _, err := l.ask(r, "rekey", func(ctx context.Context, host string) error {
		return l.api.Once(ctx, host, "/v1/"+old+":rekey", id, struct{}{}, &young)
	})
	if err != nil {
		l.refused("rekey "+old, err)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rotations = append(l.rotations, rotation{old, young.Name, time.Now()})
}

// rotated checks acknowledged rotations against the issuing CAs of one controller, and against the certificates that followed them. Pure.
func rotated(rotations []rotation, issuers []issuer, signatures []signature) error {
	states := map[string]string{}
	for _, i := range issuers {
		states[i.Name] = i.State
	}
	for _, r := range rotations {
		if states[r.old] != "retired" || states[r.young] == "" {
			return fmt.Errorf("%s was replaced by %s, and their states are %q and %q", r.old, r.young, states[r.old], states[r.young])
		}
		for _, s := range signatures {
			if s.issuer == r.old && s.asked.After(r.at) {
				return fmt.Errorf("%s signed %s, which was requested %s after its replacement", r.old, s.certificate, s.asked.Sub(r.at))
			}
		}
	}
	return nil
}
