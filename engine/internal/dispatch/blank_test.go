package dispatch

import (
	"testing"

	"commitlab/engine/message"
)

// During a roll, the header of the blank record is readable before the padding is.
func TestIsBlank_NeedsOnlyTheHeader(t *testing.T) {
	header := make([]byte, message.BlankBytes)
	message.PutBlank(header, 1000)
	if !isBlank(header) {
		t.Error("the end of a file that is being sealed would count as corruption")
	}
}
