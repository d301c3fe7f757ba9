package result

// Pressure describes background load that was applied on purpose, to see how the store copes.
type Pressure struct {
	Kind  string `json:"kind"`  // e.g. "page-writer"
	Asked string `json:"asked"` // the requested amount, e.g. "200MB/s"
	Did   string `json:"did"`   // a description of the load actually applied
	// Values holds measurements of the background load that was applied. Each key includes its
	// unit, as in "writtenBytes".
	Values map[string]float64 `json:"values,omitempty"`
	// Notes explain why the applied load was smaller than requested, or of a different kind.
	Notes []string `json:"notes,omitempty"`
}
