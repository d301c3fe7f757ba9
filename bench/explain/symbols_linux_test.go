package explain

import (
	"debug/elf"
	"testing"
)

func TestGoFunctions_AreOmittedIfTheirAddressesAreUncertain(t *testing.T) {
	program, err := elf.Open("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	if table := program.SectionByType(elf.SHT_SYMTAB); table != nil {
		table.Type = elf.SHT_NULL // strips the program
	}
	if goFunctionTable(program) == nil {
		t.Error("got no functions of a stripped program that begins with Go code")
	}
	program.Section(".text").Addr -= 256 // as if an external linker had put C code first
	if goFunctionTable(program) != nil {
		t.Error("got functions at the wrong addresses")
	}
}
