package explain

import (
	"bufio"
	"cmp"
	"debug/elf"
	"debug/gosym"
	"errors"
	"fmt"
	"os"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// symbols turns addresses into the names of functions.
type symbols struct {
	kernel      []kernelSymbol // by address
	goFunctions *gosym.Table   // nil unless the process is a Go program
	goLoadBias  uint64         // how far a position-independent program was moved
}

type kernelSymbol struct {
	address uint64
	name    string
}

// appendNames resolves a call chain of perf_event_open(2), and appends the function names to names.
// It skips unknown addresses.
//
// A chain can have a kernel part and a user part. Each consists of a marker value, the address of
// the current instruction, and then the return addresses.
func (s *symbols) appendNames(names []string, chain []uint64) []string {
	const firstMarker = 1<<64 - 4095 // PERF_CONTEXT_MAX
	isReturnAddress := false
	for _, pc := range chain {
		if pc >= firstMarker {
			isReturnAddress = false
			continue
		}
		if isReturnAddress {
			pc-- // step back into the call, because the address after it may be in the next function
		}
		isReturnAddress = true
		if name := s.functionAt(pc); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// functionAt returns the function that contains an address, or "" if that is unknown.
func (s *symbols) functionAt(pc uint64) string {
	inKernel := pc>>63 == 1 // the upper half of the address space
	if inKernel {
		next := sort.Search(len(s.kernel), func(i int) bool { return s.kernel[i].address > pc })
		if next > 0 {
			return s.kernel[next-1].name
		}
	} else if s.goFunctions != nil {
		if function := s.goFunctions.PCToFunc(pc - s.goLoadBias); function != nil {
			return function.Name
		}
	}
	return ""
}

// readKernelSymbols returns the functions of the kernel and its modules, sorted by address.
func readKernelSymbols() ([]kernelSymbol, error) {
	file, err := os.Open("/proc/kallsyms")
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var all []kernelSymbol
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		fields := strings.Fields(lines.Text()) // address, type, name
		const functionTypes = "tTwW"           // text and weak symbols
		isFunction := len(fields) >= 3 && strings.ContainsAny(fields[1], functionTypes)
		if !isFunction || strings.HasPrefix(fields[2], "__pfx_") { // __pfx_ is the padding before a function
			continue
		}
		address, err := strconv.ParseUint(fields[0], 16, 64)
		if err != nil || address == 0 { // an unprivileged user sees every address as 0
			continue
		}
		name := strings.Clone(kernelName(fields[2])) // so that the rest of the line can be freed
		all = append(all, kernelSymbol{address, name})
	}
	if len(all) == 0 {
		return nil, errors.New("/proc/kallsyms hides the addresses")
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	slices.SortStableFunc(all, func(a, b kernelSymbol) int { return cmp.Compare(a.address, b.address) })
	return all, nil
}

// kernelName removes what a compiler or the linker adds to a name, such as ".isra.0".
func kernelName(symbol string) string {
	name, _, _ := strings.Cut(symbol, ".")
	return strings.TrimPrefix(name, "__pi_")
}

// readGoSymbols loads the function table of a Go process into s, so that s can resolve user-space
// addresses. It ignores errors: s.goFunctions is not set if the executable cannot be read or is not
// a Go program.
func (s *symbols) readGoSymbols(process procfs.Proc) {
	program, err := elf.Open(fmt.Sprintf("/proc/%d/exe", process.PID))
	if err != nil {
		return
	}
	defer program.Close()
	s.goLoadBias, err = loadBias(process, program)
	if err == nil {
		s.goFunctions = goFunctionTable(program)
	}
}

// goFunctionTable returns the functions of a Go program, or nil if their addresses are not certain.
func goFunctionTable(program *elf.File) *gosym.Table {
	// In a position-independent program, the table's section may have the prefix .data.rel.ro.
	section := cmp.Or(program.Section(".gopclntab"), program.Section(".data.rel.ro.gopclntab"))
	if section == nil || program.Section(".text") == nil {
		return nil
	}
	data, err := section.Data()
	if err != nil {
		return nil
	}
	start, certain := goTextStart(program)
	table, err := gosym.NewTable(nil, gosym.NewLineTable(data, start))
	if err != nil {
		return nil
	}
	// An assumed start is right if it puts the runtime's entry function at the program's entry point.
	entry := table.PCToFunc(program.Entry)
	confirmed := entry != nil && entry.Entry == program.Entry && strings.HasPrefix(entry.Name, "_rt0_")
	if !certain && !confirmed {
		return nil
	}
	return table
}

// goTextStart returns the address of the first Go function. An external linker puts C code before
// it. For a stripped program, goTextStart can only assume that there is none.
func goTextStart(program *elf.File) (address uint64, certain bool) {
	all, _ := program.Symbols() // a stripped program has none
	for _, symbol := range all {
		if symbol.Name == "runtime.text" {
			return symbol.Value, true
		}
	}
	return program.Section(".text").Addr, false
}

// loadBias returns the distance between a program's addresses in memory and in its file.
func loadBias(process procfs.Proc, program *elf.File) (uint64, error) {
	if program.Type != elf.ET_DYN { // only a position-independent program is moved
		return 0, nil
	}
	path, err := process.Executable()
	if err != nil {
		return 0, err
	}
	mappings, err := process.ProcMaps()
	if err != nil {
		return 0, err
	}
	firstMapping := slices.IndexFunc(mappings, func(m *procfs.ProcMap) bool { return m.Pathname == path })
	firstSegment := slices.IndexFunc(program.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_LOAD })
	if firstMapping < 0 || firstSegment < 0 {
		return 0, errors.New("the program is not mapped")
	}
	return uint64(mappings[firstMapping].StartAddr) - program.Progs[firstSegment].Vaddr, nil
}

// userFrames returns a call chain without the kernel's frames, or nil if it has only those.
func userFrames(chain []uint64) []uint64 {
	const userMarker = 1<<64 - 512 // PERF_CONTEXT_USER
	if start := slices.Index(chain, userMarker); start >= 0 {
		return chain[start:]
	}
	return nil
}
