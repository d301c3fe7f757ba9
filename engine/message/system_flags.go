package message

// Bits of Message.SysFlag. [Prepare] derives FlagBornHostV6 and FlagStoreHostV6 from the hosts and
// ignores their values in the message. The producer sets the other bits, including bits 8 to 10,
// which hold the compression type (0 or 3 for zlib, 1 for LZ4, 2 for Zstandard). The store itself
// never compresses or decompresses a body.
const (
	FlagCompressed  int32 = 0x1
	FlagMultiTags   int32 = 0x2
	FlagBornHostV6  int32 = 0x10
	FlagStoreHostV6 int32 = 0x20
	FlagInnerBatch  int32 = 0x80

	transactionMask = 0xC
)

// Transaction is the transaction state of a record, stored in two bits of its SysFlag.
type Transaction int32

// The transaction states. A prepared record is later committed or rolled back by a separate record.
const (
	TransactionNone     Transaction = 0
	TransactionPrepared Transaction = 0x4
	TransactionCommit   Transaction = 0x8
	TransactionRollback Transaction = 0xC
)

// TransactionOf extracts the transaction state from a SysFlag value.
func TransactionOf(sysFlag int32) Transaction { return Transaction(sysFlag & transactionMask) }

// Queued reports whether a record in this state gets an entry in its consume queue. Records that do
// not are stored with queue offset 0.
func (t Transaction) Queued() bool { return t == TransactionNone || t == TransactionCommit }

// Indexed reports whether the keys of a record in this state are added to the key index.
func (t Transaction) Indexed() bool { return t != TransactionRollback }
