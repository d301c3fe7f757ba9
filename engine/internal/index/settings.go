package index

import (
	"math"

	"commitlab/engine/internal/option"
)

// Settings are the options of the index: plain data, with defaults that Resolve fills in.
type Settings struct {
	// Index "on" builds the index by key. IndexSlots and IndexItems size its
	// files. Defaults: those of the existing files, else 5000000 and 20000000.
	Index      string `json:"index"`
	IndexSlots int    `json:"indexSlots"`
	IndexItems int    `json:"indexItems"`
	// IndexTags "on" enters the tags of each message beside its keys, as RocketMQ
	// does since 5.4, whose consoles search by tags. Default off: 4.x has no such
	// entries, and nothing here reads them.
	IndexTags string `json:"indexTags"`
	// IndexHugePages "on" asks for large pages for the files, whose slots and items are
	// read in no order. Default off: no study found a gain.
	IndexHugePages string `json:"indexHugePages"`
}

// Resolve fills in the defaults.
func (s *Settings) Resolve(r *option.Resolver) {
	option.Word(r, "index", &s.Index, option.On, option.Off)
	const room = math.MaxInt32 - HeaderBytes // see Layout.Check
	r.Count("indexSlots", &s.IndexSlots, DefaultSlots, 1, (room-2*ItemBytes)/SlotBytes)
	r.Count("indexItems", &s.IndexItems, DefaultItems, 2, (room-SlotBytes*s.IndexSlots)/ItemBytes)
	option.Word(r, "indexTags", &s.IndexTags, option.Off, option.On)
	option.Word(r, "indexHugePages", &s.IndexHugePages, option.Off, option.On)
}
