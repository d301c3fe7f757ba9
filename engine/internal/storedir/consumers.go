package storedir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"commitlab/engine/fsutil"
)

// A ConsumerKey identifies a consumer of one queue.
type ConsumerKey struct {
	Name    string `json:"name"`
	Topic   string `json:"topic"`
	QueueID int32  `json:"queue"`
}

// NoPosition is the Next of a consumer that has been forgotten.
const NoPosition = -1

// A ConsumerPosition is the saved place of a consumer.
type ConsumerPosition struct {
	ConsumerKey
	Next int64 `json:"next"` // queue offset of the consumer's next message, or NoPosition
	// LogEnd is the log offset up to which the log was flushed. All messages before Next lie below it.
	LogEnd int64 `json:"logEnd"`
	// TopicDeletedAt is the DeletedTopic.Before of the last deletion that the position takes into
	// account, or 0. If the topic has a higher one, the position is older than that deletion.
	TopicDeletedAt int64 `json:"topicDeletedAt,omitempty"`
}

// consumersFile is one value of config/consumers.json, which is a journal. A later position of a
// consumer replaces an earlier one.
type consumersFile struct {
	Positions []ConsumerPosition `json:"positions"`
}

// ConsumersPath returns the path of the file with the positions of consumers.
func (l Layout) ConsumersPath() string { return l.configFile("consumers.json") }

// LoadConsumers returns the saved positions, sorted by queue and name.
func (l Layout) LoadConsumers() ([]ConsumerPosition, error) {
	content, err := fsutil.ReadFile(l.ConsumersPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var positions []ConsumerPosition
	if err == nil {
		positions, err = decodeConsumers(content)
	}
	if err != nil {
		return nil, withRemedy(fmt.Errorf("load %s: %w", l.ConsumersPath(), err),
			"every consumer starts again at the oldest message")
	}
	return positions, nil
}

func decodeConsumers(content []byte) ([]ConsumerPosition, error) {
	latest := make(map[ConsumerKey]ConsumerPosition)
	_, err := decodeJournal(content, func(value []byte) error {
		var f consumersFile
		if err := decodeJSON(value, &f); err != nil {
			return err
		}
		for _, p := range f.Positions {
			if p.Next < NoPosition {
				return fmt.Errorf("consumer %q has the negative position %d", p.Name, p.Next)
			}
			latest[p.ConsumerKey] = p
		}
		return nil
	})
	maps.DeleteFunc(latest, func(_ ConsumerKey, p ConsumerPosition) bool { return p.Next == NoPosition })
	return slices.SortedFunc(maps.Values(latest), func(a, b ConsumerPosition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.QueueID, b.QueueID), cmp.Compare(a.Name, b.Name))
	}), err
}

// SaveConsumers durably replaces all positions. Without any, it removes the file.
func (l Layout) SaveConsumers(all []ConsumerPosition) error {
	if len(all) == 0 {
		return removeIfExists(l.ConsumersPath())
	}
	return l.saveJSON(l.ConsumersPath(), consumersFile{all})
}

// AppendConsumers durably adds changed positions to the file that SaveConsumers has written.
func (l Layout) AppendConsumers(changed []ConsumerPosition) error {
	return appendJSON(l.ConsumersPath(), consumersFile{changed})
}
