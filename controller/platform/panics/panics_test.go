package panics

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func defect() { panic("a secret value") }

func TestAPanicBecomesAnErrorAndALogLineWithItsOwnStack(t *testing.T) {
	for name, do := range map[string]func() error{
		"in the caller": func() error {
			defect()
			return nil
		},
		"in nested groups": func() error {
			var outer ErrGroup
			outer.Go(func() error {
				var inner WaitGroup
				inner.Go(defect)
				inner.Wait()
				return nil
			})
			return outer.Wait()
		},
		"beside a goroutine that waits for the context": func() error {
			group, ctx := WithContext(t.Context())
			group.Go(func() error {
				<-ctx.Done()
				return ctx.Err()
			})
			group.Go(func() error {
				defect()
				return nil
			})
			return group.Wait()
		},
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			err := Catch(slog.New(slog.NewTextHandler(&log, nil)), "count", do)

			if !fault.HasReason(err, "panic") {
				t.Fatalf("got the error %v, want the reason panic", err)
			}
			if strings.Contains(err.Error(), "secret") {
				t.Errorf("got the error %q, want one without the panic's value", err)
			}
			for _, want := range []string{"work=count", `panic="a secret value"`, "panics.defect"} {
				if !strings.Contains(log.String(), want) {
					t.Errorf("got the log %s, want %s in it", &log, want)
				}
			}
		})
	}
}

func TestAnErrorPassesUnchanged(t *testing.T) {
	want := errors.New("disk error")
	var group ErrGroup
	group.Go(func() error { return want })

	if got := Catch(slog.New(slog.DiscardHandler), "count", group.Wait); got != want { //nolint:errorlint // it must not be wrapped
		t.Errorf("got %v, want %v", got, want)
	}
}
