package retention

import "fmt"

// A diskUse is how full the file system below a path is.
type Disk struct {
	Path    string
	Percent int // in use, rounded up; as df computes it
}

func (u Disk) String() string {
	return fmt.Sprintf("the disk of %s is %d %% full", u.Path, u.Percent)
}

// fullest returns the disk with the largest percentage, and a zero diskUse without any disk.
func Fullest(disks []Disk) (most Disk) {
	for _, u := range disks {
		if u.Percent > most.Percent {
			most = u
		}
	}
	return most
}
