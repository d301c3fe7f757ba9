package engine

import (
	"testing"

	"commitlab/engine/message"
)

func TestTags_KeepsNoReferenceToItsArgument(t *testing.T) {
	tags := []string{"paid"}
	filter := Tags(tags...)
	tags[0] = "sent"
	if !filter.MatchRecord(&message.Record{Properties: []byte("TAGS\x01paid\x02")}) {
		t.Error("the filter changed with the caller's slice")
	}
}
