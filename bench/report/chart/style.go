package chart

import (
	_ "embed"
	"fmt"
)

// CSS is the style sheet that a page must include to display the charts. It defines the colors of
// the classes c0 to c11 as custom properties for light and dark themes, which tables can use too.
//
//go:embed chart.css
var CSS string

// ColorCount is the number of classes (c0, c1 and so on) for which CSS defines a color.
const ColorCount = 12

// Class returns the CSS class for the i-th series of a chart. From the fifth on, curves are dashed,
// so that readers need not rely on the colors alone. Once all colors have been used, they repeat with
// thinner lines.
func Class(i int) string {
	switch {
	case i < 4:
		return fmt.Sprintf("c%d", i)
	case i < ColorCount:
		return fmt.Sprintf("c%d dashed", i)
	}
	return fmt.Sprintf("c%d thin", i%ColorCount)
}
