package segment

// pageBytes is the page size used for rounding file positions, regardless of the platform.
const pageBytes = 4096

// alignDown rounds pos down to a multiple of unit, which is a power of two.
func alignDown(pos, unit int64) int64 { return pos &^ (unit - 1) }

// alignUp rounds pos up to a multiple of unit, which is a power of two.
func alignUp(pos, unit int64) int64 { return alignDown(pos+unit-1, unit) }

// nextPage returns the start of the page after the one that contains pos.
func nextPage(pos int64) int64 { return alignDown(pos, pageBytes) + pageBytes }
