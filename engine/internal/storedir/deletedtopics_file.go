package storedir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"

	"commitlab/engine/fsutil"
)

// A DeletedTopicsFile holds the contents of config/deletedTopics.json. The file begins with one such
// value, which is the list that was last saved. Each later deletion is appended as another value on a
// line of its own, and replaces the topic's earlier entry. Each value has its own checksum.
type DeletedTopicsFile struct {
	Topics DeletedTopics `json:"topics"`

	Appended bool `json:"-"` // the file has more than one value
	Stale    bool `json:"-"` // it must be saved before the next append
}

// DeletedTopicsPath returns the path of the file that lists the deleted topics.
func (l Layout) DeletedTopicsPath() string { return l.configFile("deletedTopics.json") }

// LoadDeletedTopics reads the list of deleted topics. A missing file gives an empty list.
func (l Layout) LoadDeletedTopics() (DeletedTopics, error) {
	f, err := l.LoadDeletedTopicsFile()
	return f.Topics, err
}

// LoadDeletedTopicsFile is like LoadDeletedTopics, but also describes the file.
func (l Layout) LoadDeletedTopicsFile() (f DeletedTopicsFile, err error) {
	content, err := fsutil.ReadFile(l.DeletedTopicsPath())
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err == nil {
		f, err = decodeDeletedTopics(content)
	}
	if err != nil {
		return DeletedTopicsFile{}, l.DeletedTopicsError(err)
	}
	return f, nil
}

// DeletedTopicsError adds the file's name and the way out to an error in the list of deleted topics.
func (l Layout) DeletedTopicsError(err error) error {
	return withRemedy(fmt.Errorf("load %s: %w", l.DeletedTopicsPath(), err),
		"the messages of deleted topics may reappear, and their queue offsets may be used again")
}

// decodeDeletedTopics merges the values of the file, and ignores an unfinished append at its end.
func decodeDeletedTopics(content []byte) (f DeletedTopicsFile, err error) {
	values := 0
	unfinished, err := decodeJournal(content, func(value []byte) error {
		values++
		return decodeJSON(value, &f) // adds to f.Topics
	})
	f.Appended = values > 1
	f.Stale = unfinished || !bytes.HasPrefix(content, []byte(checksumPrefix)) || !bytes.HasSuffix(content, []byte("\n"))
	return f, err
}

// SaveDeletedTopics durably replaces the list of deleted topics. An empty list removes the file.
func (l Layout) SaveDeletedTopics(topics DeletedTopics) error {
	if len(topics) == 0 {
		return removeIfExists(l.DeletedTopicsPath())
	}
	return l.saveJSON(l.DeletedTopicsPath(), DeletedTopicsFile{Topics: topics})
}

// AppendDeletedTopic durably adds one deletion to the list that SaveDeletedTopics has written. After
// an error or a crash, the file may end with an unfinished line, so the list must be saved before
// the next append.
func (l Layout) AppendDeletedTopic(topic string, deletion DeletedTopic) error {
	return appendJSON(l.DeletedTopicsPath(), DeletedTopicsFile{Topics: DeletedTopics{topic: deletion}})
}

// SyncDeletedTopics makes a deletion durable that a killed process has appended but not synced.
func (l Layout) SyncDeletedTopics() error {
	f, err := fsutil.Open(l.DeletedTopicsPath())
	if err != nil {
		return fsutil.IgnoreMissing(err)
	}
	return errors.Join(fsutil.SyncFile(f), f.Close())
}
