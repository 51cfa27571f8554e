// Package panics keeps a defect in one piece of work from ending the controller.
//
// Each request, check, job and loop runs in Catch. Work that starts goroutines uses WaitGroup or ErrGroup, which carry
// a panic back to that Catch. Code inside must release its locks and transactions by defer.
//
// Apply and the goroutines of consensus are not covered: after a panic there, the replicated state cannot be trusted.
package panics

import (
	"fmt"
	"log/slog"
	"runtime/debug"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Catch calls do. If do panics, Catch returns the error of Report.
func Catch(log *slog.Logger, work string, do func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = Report(log, work, value)
		}
	}()
	return do()
}

// Report logs a recovered value with its stack, so the deferred function that recovered it must call Report.
// The error leaves out the value, which may hold a secret or another tenant's data.
func Report(log *slog.Logger, work string, value any) error {
	p := capture(value)
	log.Error("recovered from a panic", "work", work, "panic", fmt.Sprint(p.value), "stack", string(p.stack))

	return fault.New(fault.Internal, "panic", "internal controller error").Do("report the panic in the controller's log")
}

// captured is a panic with the stack of the goroutine in which it began.
type captured struct {
	value any
	stack []byte
}

func capture(value any) *captured {
	if p, ok := value.(*captured); ok {
		return p
	}
	return &captured{value: value, stack: debug.Stack()}
}

// Error is what the runtime prints if nothing catches the panic.
func (p *captured) Error() string { return fmt.Sprintf("%v\n%s", p.value, p.stack) }
