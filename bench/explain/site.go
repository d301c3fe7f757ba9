package explain

import (
	"cmp"
	"hash/maphash"
	"slices"
)

// A state is what a thread is doing.
type state uint8

const (
	unknown       state = iota // before its first event, and after events were lost
	idle                       // in an interruptible sleep, as when it waits for work
	wokenLate                  // idle, while the hypervisor stopped the CPU that then woke it
	blocked                    // in an uninterruptible sleep
	signalStopped              // stopped by a signal or a debugger
	runnable
	running
	throttled // runnable, while its cgroup has used up its CPU quota
	cpuStolen // runnable or running on a virtual CPU that the hypervisor did not run
	cpuFrozen // the same on real hardware, where the reason is not known
	parked    // only for goroutines
)

// A site is a stack in one state, and what the rules say about it. It does not change.
type site struct {
	id          uint32
	state       state
	stack       []string // kernel functions and then Go functions, innermost first
	cause       Cause
	function    string // see Total.Function
	detail      string // see Stall.Detail
	operation   string // if the stack shows it
	hasGoFrames bool
	inUserFault bool // in a page fault outside a system call
}

// maxSites bounds the memory for stacks. Later sites keep their cause, but not their stack.
const maxSites = 20_000

// A siteTable has one site for each distinct stack and state.
type siteTable struct {
	byID   []*site
	byHash map[uint64]*site
	hash   maphash.Hash
}

func newSiteTable() *siteTable { return &siteTable{byHash: make(map[uint64]*site)} }

// noCPUUser is the cpuUser of a site that is no wait for a CPU, or whose CPU's user is unknown.
const noCPUUser = ""

// intern returns the site for a state and a stack. A site holds the two together with their cause.
// It is created on first use and then shared, so that each stack is classified only once.
//
// For a thread that waits for a CPU, cpuUser may say what occupied that CPU. Otherwise it is
// noCPUUser. The caller may reuse stack.
func (t *siteTable) intern(st state, stack []string, cpuUser string) *site {
	key := t.key(st, stack, cpuUser)
	if known := t.byHash[key]; known != nil {
		return known
	}
	s := classify(st, stack)
	if len(t.byID) < maxSites {
		s.stack = slices.Clone(stack)
		if cpuUser != noCPUUser {
			s.detail = "used by " + cpuUser
			s.stack = slices.Insert(s.stack, 0, "[CPU "+s.detail+"]") // a pseudo-frame for the profile
		}
	} else {
		// The table is full. To save memory, all new stacks with the same classification share one
		// site, which has no stack.
		classification := []string{string(s.cause), s.function, s.detail, s.operation}
		key = t.key(st, classification, noCPUUser)
		if shared := t.byHash[key]; shared != nil {
			return shared
		}
	}
	s.id = uint32(len(t.byID))
	t.byID = append(t.byID, s)
	t.byHash[key] = s
	return s
}

// key returns the hash that identifies a site in t.byHash.
func (t *siteTable) key(st state, stack []string, cpuUser string) uint64 {
	t.hash.Reset()
	t.hash.WriteByte(byte(st))
	t.hash.WriteString(cpuUser)
	for _, function := range stack {
		t.hash.WriteByte(0) // separates the names
		t.hash.WriteString(function)
	}
	return t.hash.Sum64()
}

// classify works out why a thread or goroutine with the given state and stack is spending time, and
// in which operation. It returns the answer as a new site, whose id and stack are not set.
func classify(st state, stack []string) *site {
	s := &site{state: st, detail: labelOf(stack, activities), operation: labelOf(stack, engineOperations)}
	s.hasGoFrames = stackMatches(stack, "*.*") // only the names of Go functions have a dot
	s.inUserFault = stackMatches(stack, pageFault) && !stackMatches(stack, "do_syscall_64 el0_svc*")
	switch st {
	case blocked:
		s.cause = causeOf(stack, blockedRules, Other)
	case running:
		s.cause = causeOf(stack, runningRules, Running)
	case parked: // a goroutine that waits
		s.cause = causeOf(stack, parkedRules, Other)
	case runnable:
		s.cause = NoCPU
	case throttled:
		s.cause = Quota
	case signalStopped:
		s.cause = Signal
	case cpuStolen, wokenLate:
		s.cause = Hypervisor
	case cpuFrozen: // a physical CPU has missed its ticks for an unknown reason
		s.cause = Other
		s.function = "no clock interrupt"
	}
	// These two causes say little by themselves, so add the function that waits.
	switch s.cause {
	case Other:
		s.function = cmp.Or(s.function, waitingFunction(stack), "no stack")
		s.detail = "in " + s.function
	case StoreLock:
		s.detail = "in " + waitingFunction(stack)
	}
	return s
}

// isAsleep reports whether the thread was idle or stopped by a signal. Such time is not a stall of
// the thread, which may have had no work.
func (s *site) isAsleep() bool {
	return s.state == idle || s.state == wokenLate || s.state == signalStopped
}

// isClearStall reports whether a goroutine was delayed. It is false for plain CPU work, for time
// without a cause, and for a wait that may be voluntary.
func (s *site) isClearStall() bool {
	mayBeVoluntary := s.state == parked && (s.cause == Other || s.cause == StorePause)
	return !mayBeVoluntary && s.cause != Running && s.cause != NotExplained
}

func (s *site) isCPUWork() bool {
	return s.cause == Running || s.cause == FaultWork || s.cause == Freeing
}
