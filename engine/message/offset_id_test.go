package message

import (
	"net/netip"
	"testing"
)

func TestOffsetID(t *testing.T) {
	for _, c := range []struct {
		host   string
		offset int64
		want   string
	}{
		{"10.0.0.9:10911", 1 << 30, "0A00000900002A9F0000000040000000"},
		{"[fd00::9]:10911", 1691, "FD00000000000000000000000000000900002A9F000000000000069B"},
		{"255.255.255.255:65535", -1, "FFFFFFFF0000FFFFFFFFFFFFFFFFFFFF"},
	} {
		host := netip.MustParseAddrPort(c.host)
		if got := OffsetID(host, c.offset); got != c.want {
			t.Errorf("OffsetID(%s, %d) = %s, want %s", c.host, c.offset, got, c.want)
		}
	}
}
