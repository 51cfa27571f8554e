package sender

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// sendWebhook posts one message, signed as the Standard Webhooks specification describes.
func (s *Sender) sendWebhook(ctx context.Context, m Message) error {
	body, err := json.Marshal(m)
	if err != nil {
		return err
	}
	timestamp := strconv.FormatInt(s.options.Now().Unix(), 10)
	header := authorization("Bearer", s.secrets.Token)
	header.Set("Webhook-Id", m.ID)
	header.Set("Webhook-Timestamp", timestamp)
	if s.secrets.Secret != "" {
		mac := hmac.New(sha256.New, signingKey(s.secrets.Secret))
		fmt.Fprintf(mac, "%s.%s.%s", m.ID, timestamp, body)
		header.Set("Webhook-Signature", "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	_, err = s.post(ctx, body, header)
	return err
}

// The types of the messages that a heartbeat channel sends.
const (
	BeatType = "notification.heartbeat"
	TestType = "notification.test"
)

// sendHeartbeat drops all other messages. A monitor takes any request as a sign of life, even one about a lost quorum.
func (s *Sender) sendHeartbeat(ctx context.Context, m Message) error {
	if m.Type != BeatType && m.Type != TestType {
		return nil
	}
	return s.postJSON(ctx, m, authorization("Bearer", s.secrets.Token))
}

// signingKey returns the base64 data after the prefix whsec_, or else the text of the secret.
func signingKey(secret string) []byte {
	encoded, ok := strings.CutPrefix(secret, "whsec_")
	if !ok {
		return []byte(secret)
	}
	key, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil
	}
	return key
}

// slackEscaper keeps text from becoming a mention or a link with a false label.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// slackPayload puts all messages into one post for an incoming webhook, with formatting turned off.
func slackPayload(messages []Message) map[string]any {
	var texts []string
	for _, m := range messages {
		texts = append(texts, m.textWithin(3000)) // Slack cuts a post after 40,000 characters
	}
	return map[string]any{
		"text":   slackEscaper.Replace(strings.Join(texts, "\n")),
		"mrkdwn": false, "parse": "none", "unfurl_links": false, "unfurl_media": false,
	}
}

// pagerDutyPayload is an event of the Events API v2.
func pagerDutyPayload(routingKey string, m Message) map[string]any {
	event := map[string]any{"routing_key": routingKey, "dedup_key": m.dedupKey(m.incident())}
	if m.Resolved {
		event["event_action"] = "resolve"
		return event
	}
	event["event_action"] = "trigger"
	if m.Link != "" {
		event["client"], event["client_url"] = "CSM", m.Link
	}
	event["payload"] = map[string]any{
		"summary":        clip.Ellipsis(oneLine(m.Summary), 1024),
		"source":         cmp.Or(m.Resource, "system"),
		"severity":       m.codes().pagerDuty,
		"timestamp":      m.Time.UTC().Format(time.RFC3339),
		"class":          m.Type,
		"group":          cmp.Or(m.Tenant, "system"),
		"custom_details": m,
	}
	return event
}
