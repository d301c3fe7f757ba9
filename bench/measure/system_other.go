//go:build !linux

package measure

import "commitlab/bench/result"

// readWaits returns zeros on systems other than Linux.
func readWaits() waits { return waits{} }

func cached(string) (result.Cached, bool) { return result.Cached{}, false }
