package main

import (
	"errors"
	"reflect"
	"sync"
	"unsafe"

	"github.com/nats-io/nats-server/v2/server"
)

// natsStore adapts the file store of NATS JetStream, without the server. A key is stored as a
// subject, as in JetStream's key-value buckets.
//
// The NATS package does not export its store, and going through a client would add protocol and
// routing overhead to every measurement. The store's functions are therefore accessed with
// go:linkname. The compiler cannot check these signatures, so compare them with filestore.go
// whenever NATS is upgraded.
type natsStore struct{ fs unsafe.Pointer }

//go:linkname natsOpen github.com/nats-io/nats-server/v2/server.newFileStore
func natsOpen(server.FileStoreConfig, server.StreamConfig) (unsafe.Pointer, error)

//go:linkname natsStoreMsg github.com/nats-io/nats-server/v2/server.(*fileStore).StoreMsg
func natsStoreMsg(fs unsafe.Pointer, subject string, header, body []byte, ttl int64) (uint64, int64, error)

//go:linkname natsFlush github.com/nats-io/nats-server/v2/server.(*fileStore).FlushAllPending
func natsFlush(fs unsafe.Pointer) error

//go:linkname natsLoad github.com/nats-io/nats-server/v2/server.(*fileStore).LoadMsg
func natsLoad(fs unsafe.Pointer, sequence uint64, into *server.StoreMsg) (*server.StoreMsg, error)

//go:linkname natsLoadLast github.com/nats-io/nats-server/v2/server.(*fileStore).LoadLastMsg
func natsLoadLast(fs unsafe.Pointer, subject string, into *server.StoreMsg) (*server.StoreMsg, error)

//go:linkname natsStop github.com/nats-io/nats-server/v2/server.(*fileStore).Stop
func natsStop(fs unsafe.Pointer) error

var (
	natsMessages     = sync.Pool{New: func() any { return new(server.StoreMsg) }}
	natsBodyField, _ = reflect.TypeFor[server.StoreMsg]().FieldByName("msg")
)

func natsBody(m *server.StoreMsg) []byte {
	return reflect.ValueOf(m).Elem().Field(natsBodyField.Index[0]).Bytes()
}

func openNATS(s settings) (store, error) {
	fs, err := natsOpen(
		server.FileStoreConfig{StoreDir: s.dir, SyncAlways: s.durable, AsyncFlush: !s.durable},
		server.StreamConfig{Name: "log", Subjects: []string{"*"}, Storage: server.FileStorage})
	return natsStore{fs}, err
}

func (n natsStore) append(batch []record) error {
	for _, r := range batch {
		subject := "log"
		if r.unique != nil {
			subject = string(r.unique)
		}
		if _, _, err := natsStoreMsg(n.fs, subject, nil, r.body, 0); err != nil {
			return err
		}
	}
	return nil
}

func (n natsStore) flush() error { return natsFlush(n.fs) }

func (n natsStore) read(from, to uint64, visit visitor) (err error) {
	into := natsMessages.Get().(*server.StoreMsg)
	defer natsMessages.Put(into)
	for ; err == nil && from < to; from++ {
		var m *server.StoreMsg
		if m, err = natsLoad(n.fs, from, into); err == nil {
			err = visit(natsBody(m))
		}
	}
	if errors.Is(err, server.ErrStoreEOF) {
		return nil
	}
	return err
}

func (n natsStore) find(key []byte, visit visitor) error {
	into := natsMessages.Get().(*server.StoreMsg)
	defer natsMessages.Put(into)
	m, err := natsLoadLast(n.fs, unsafe.String(unsafe.SliceData(key), len(key)), into)
	if err != nil {
		return err
	}
	return visit(natsBody(m))
}

func (n natsStore) Close() error { return natsStop(n.fs) }
