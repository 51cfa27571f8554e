// Package clock builds our programs with another wall clock, for tests of long absences. The programs that are shipped have no
// switch for that, and need none: the standard library's time.Now is replaced at build time (go build -overlay), so that each
// reading of the wall clock in the whole program is shifted, that of TLS and of libraries too. Timers go on as they were, as they do
// when a machine's clock is set. A Hand sets the clock of a program that runs, or lets time pass for it.
package clock

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"time"
)

// Variable holds the shift, in whole seconds, of a program that Build made; negative is the past.
const Variable = "CSM_TEST_CLOCK_SHIFT"

// HandVariable names the file of a Hand.
const HandVariable = "CSM_TEST_CLOCK_HAND"

// Hand sets the clocks of all programs that were started with its environment entry and that Build made, while they run.
type Hand struct{ path string }

// The offsets of the values in a hand's file, as testDial in shift.go.txt reads them.
const (
	offsetSet = 8 * iota
	offsetPassed
	offsetShortestTimer
)

// shortestTimer is the shortest timer that Pass fires. Shorter ones are those of Raft and of calls in progress.
const shortestTimer = 5 * time.Second

// NewHand makes the file of a hand, which stands at the real time.
func NewHand(path string) (Hand, error) {
	h := Hand{path}
	return h, errors.Join(h.Set(0), h.Pass(0), h.write(offsetShortestTimer, shortestTimer))
}

// Entry is the environment entry for programs that follow this hand.
func (h Hand) Entry() string { return HandVariable + "=" + h.path }

// Set moves the clock to d from the real time, in whole seconds; negative is the past. It counts from the next reading on.
func (h Hand) Set(d time.Duration) error { return h.write(offsetSet, d) }

// Pass lets time pass until the programs are total ahead of the real time. Unlike Set, it moves the monotonic clock too, and fires
// the tickers and long timers that become due, each once. total must not decrease.
func (h Hand) Pass(total time.Duration) error { return h.write(offsetPassed, total) }

func (h Hand) write(offset int64, d time.Duration) error {
	f, err := os.OpenFile(h.path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = f.WriteAt(binary.NativeEndian.AppendUint64(nil, uint64(int64(d/time.Second))), offset)
	return err
}

// Shift is the environment entry for a shift.
func Shift(d time.Duration) string { return fmt.Sprintf("%s=%d", Variable, int64(d/time.Second)) }
