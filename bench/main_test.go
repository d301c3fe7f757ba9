package bench

import (
	"errors"
	"fmt"
	"log"
	"syscall"
	"testing"

	"commitlab/bench/benchtest"
	"commitlab/bench/internal/configs"
	"commitlab/engine"
	"commitlab/engine/message"
)

// All messages go to this queue.
const (
	topic   = "orders"
	queueID = 0
)

// TestMain sets these variables.
var (
	keys     []string          // keys[i] is the key of messages[i]
	messages []message.Message // built in advance, so that allocs/op counts only the store
	mayLock  bool              // whether this process may lock the store's files in memory
)

func TestMain(m *testing.M) {
	if benchtest.Setup(jobStores...) {
		buildMessages()
		checkMemoryLock()
	}
	benchtest.Run(m)
}

// eachConfig runs a benchmark with the options of each configuration.
func eachConfig(b *testing.B, benchmark func(*testing.B, engine.Options)) {
	for _, config := range configs.All {
		options := config.Options
		options.CommitLogFileBytes = benchtest.FileBytes
		options.MemoryLock = options.MemoryLock && mayLock
		b.Run("config="+config.Name, func(b *testing.B) { benchmark(b, options) })
	}
}

// nthMessage returns the message for put number n. The messages repeat when all have been used.
func nthMessage(n int) *message.Message { return &messages[n%len(messages)] }

func nthKey(n int) string { return fmt.Sprintf("order-%d", n) }

func buildMessages() {
	body := benchtest.Body(benchtest.BodyBytes)
	for i := range benchtest.Messages() {
		key := nthKey(i)
		properties, err := message.Properties{}.Set(message.PropertyKeys, key)
		if err != nil {
			log.Fatal(err)
		}
		keys = append(keys, key)
		messages = append(messages, message.Message{Topic: topic, QueueID: queueID, Properties: properties, Body: body})
	}
}

// checkMemoryLock sets mayLock by trying it. A failure is printed once, as a line that benchstat
// shows above its tables, instead of as a warning from every store.
func checkMemoryLock() {
	const lockedFiles = 3 // the current file, the next, and one that has just filled up
	need := lockedFiles * int(max(benchtest.FileBytes, destroyFileBytes))
	memory, err := syscall.Mmap(-1, 0, need, syscall.PROT_READ, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err == nil {
		err = errors.Join(syscall.Mlock(memory), syscall.Munmap(memory))
	}
	mayLock = err == nil
	if !mayLock {
		fmt.Printf("mlock: not allowed (%v), so config=locked only warms its files; it needs ulimit -l %d\n",
			err, need>>10)
	}
}
