package message

import "testing"

// This test is not parallel, because it changes a variable of the package.
func TestUpdateCRC_WorksWithoutAVX(t *testing.T) {
	defer func(before bool) { canFold = before }(canFold)
	canFold = false
	TestUpdateCRC_AgreesWithTheStandardLibrary(t)
}
