package resttest

import "time"

// StartLoop runs the named background loop again and again, until the test ends.
func (w *World) StartLoop(name string) {
	w.t.Helper()
	ctx, loop, ended := w.t.Context(), w.loop(name), make(chan struct{})
	go func() {
		defer close(ended)
		for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
			if err := loop.Run(ctx); err != nil && ctx.Err() == nil {
				w.t.Logf("the loop %q failed: %v", name, err)
			}
		}
	}()
	w.t.Cleanup(func() { <-ended })
}
