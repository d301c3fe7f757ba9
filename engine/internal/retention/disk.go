package retention

import "fmt"

// A Disk describes how full the file system that contains Path is.
type Disk struct {
	Path    string
	Percent int // used space, rounded up as df does
}

func (u Disk) String() string {
	return fmt.Sprintf("the disk of %s is %d %% full", u.Path, u.Percent)
}

// Fullest returns the disk with the highest usage, or the zero Disk if there is none.
func Fullest(disks []Disk) (most Disk) {
	for _, u := range disks {
		if u.Percent > most.Percent {
			most = u
		}
	}
	return most
}
