package watched_test

import (
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
)

func TestOnlyChangedAndExpiredValuesAreLoadedAgain(t *testing.T) {
	log, touch := newLog(t)
	cache := watched.Summary[string]{Store: log.Store, Also: []string{"shared"}}
	names, now := []string{"a", "b"}, log.Clock.Now()

	for i, step := range []struct {
		touch string
		wait  time.Duration
		want  string
	}{
		{"other", 0, "ab"}, {"other", time.Second, ""}, {"a", 0, "a"}, {"b/child", 0, "b"}, {"shared", 0, "ab"},
		{"other", time.Minute, "ab"}, {"other", -time.Second, "ab"},
	} {
		touch(step.touch)
		now = now.Add(step.wait)
		loaded := ""
		got, err := cache.Collect(names, now, func(name string) ([]string, time.Time, error) {
			loaded += name
			return []string{name}, now.Add(time.Minute), nil
		})
		if err != nil || !slices.Equal(got, names) || loaded != step.want {
			t.Errorf("step %d: got %v, %v after loading %q; want %v after loading %q", i, got, err, loaded, names, step.want)
		}
	}
}
