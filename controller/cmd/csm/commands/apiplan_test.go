//go:build components

package commands_test

import (
	"encoding/json"
	"testing"
)

func TestARawRequestForAGraveChangeIsToldHowToSendItsPlan(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	path := "/v1/" + u.w.Cluster("prod") + ":freeze"
	const body = ` -d {"reason":"test"}`

	u.prints(3, "api POST "+path+body, "?planOnly=true", "--plan HASH")

	var plan struct{ Hash string }
	u.must(json.Unmarshal([]byte(u.prints(0, "api POST "+path+"?planOnly=true"+body)), &plan))
	u.prints(0, "api POST "+path+body+" --plan "+plan.Hash)
}
