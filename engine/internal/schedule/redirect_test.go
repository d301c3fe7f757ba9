package schedule

import (
	"testing"

	"commitlab/engine/message"
)

func TestRedirect_CapsTheLevelAndKeepsTheDestination(t *testing.T) {
	m := message.Message{Topic: "orders", QueueID: 7}
	if err := setProperty(&m, message.PropertyDelay, "9"); err != nil {
		t.Fatal(err)
	}
	delayed, err := Redirect(&m, message.DelayLevels{1000, 5000}, false)
	if err != nil {
		t.Fatal(err)
	}
	if delayed.Topic != message.ScheduleTopic || LevelOf(delayed.QueueID) != 2 {
		t.Errorf("the message waits in %s/%d, want the queue of level 2", delayed.Topic, delayed.QueueID)
	}
	if err := restoreDestination(delayed); err != nil || delayed.Topic != "orders" || delayed.QueueID != 7 {
		t.Errorf("the destination is %s/%d, %v; want orders/7", delayed.Topic, delayed.QueueID, err)
	}
}
