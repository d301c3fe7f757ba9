package enginestore

import "commitlab/bench/internal/textfile"

// MistakenForStore explains why path could not be opened as a store directory. If path is another
// known kind of file or directory, the error says which command reads it. Otherwise it is nil.
func MistakenForStore(path string) error {
	return textfile.Mistaken(path, textfile.StoreDir)
}
