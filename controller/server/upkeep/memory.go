package upkeep

import (
	"context"
	"os"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"time"
)

const (
	// garbage is the target heap growth between two collections, in bytes. A small controller has little live data and
	// its requests allocate mostly garbage, so collecting less often saves a tenth of the CPU time of issuance. With
	// thousands of agents, a fixed percentage would cost too much memory.
	garbage = 64 << 20
	// idle is how many bytes of garbage and unused memory an idle controller may keep.
	idle = 16 << 20
	// mostGarbage and leastGarbage bound the heap growth, as a percentage of the live heap.
	mostGarbage, leastGarbage = 400, 50
)

// memoryLoop adjusts GOGC to keep the heap growth near garbage bytes. It also returns memory to the OS after a burst of
// work; otherwise the stacks and buffers of thousands of handshakes would stay for minutes. Setting GOGC in the
// environment disables it.
func memoryLoop(ctx context.Context) error {
	if os.Getenv("GOGC") != "" {
		return nil
	}
	now := []runtimemetrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/cycles/total:gc-cycles"},
		{Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}}
	percent, cycles := 0, uint64(0)
	for ok := true; ok; ok = wait(ctx, nil, 10*time.Second) {
		runtimemetrics.Read(now)
		if p := percentOf(now[0].Value.Uint64()); p != percent {
			debug.SetGCPercent(p)
			percent = p
		}
		quiet := now[1].Value.Uint64() <= cycles+1
		if cycles = now[1].Value.Uint64(); quiet && now[2].Value.Uint64()+now[3].Value.Uint64() > now[0].Value.Uint64()+idle {
			debug.FreeOSMemory()
			cycles++
		}
	}
	return nil
}

// percentOf returns the GOGC value for a live heap of the given size in bytes.
func percentOf(live uint64) int {
	if live == 0 { // before the first collection
		return mostGarbage
	}
	return int(max(leastGarbage, min(mostGarbage, garbage*100/live)))
}
