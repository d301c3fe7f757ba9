package enginestore

import "commitlab/bench/internal/textfile"

// ExplainNotStore explains why path could not be opened as a store directory. If path is another
// known kind of file or directory, the error says which command reads it. Otherwise it is nil.
func ExplainNotStore(path string) error {
	return textfile.WrongKindError(path, textfile.StoreDir)
}
