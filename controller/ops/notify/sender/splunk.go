package sender

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"sync"

	"github.com/google/uuid"
)

const splunkPath = "/services/collector/event"

var splunkClient = sync.OnceValue(uuid.NewString)

// sendSplunk posts to an HTTP Event Collector. A batch is one JSON object after another. The token chooses the index.
func (s *Sender) sendSplunk(ctx context.Context, messages []Message) error {
	var body bytes.Buffer
	for _, m := range messages {
		if err := json.NewEncoder(&body).Encode(object{"time": float64(m.Time.UnixMilli()) / 1000, "host": m.System,
			"source": "csm", "sourcetype": "csm:audit", "event": m.withoutFormulas()}); err != nil {
			return err
		}
	}
	header := authorization("Splunk", s.secrets.Secret)
	// A token with indexer acknowledgement refuses a request without a GUID for the client.
	header.Set("X-Splunk-Request-Channel", splunkClient())
	answer, err := s.post(ctx, body.Bytes(), header)
	if err != nil {
		return err
	}
	var result struct{ Code *int }
	if json.Unmarshal(answer, &result) != nil || result.Code == nil {
		return errors.New("the answer is not that of an HTTP Event Collector, which usually has port 8088")
	}
	return nil
}
