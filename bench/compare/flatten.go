package compare

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
)

// flatten converts a JSON object into a map from dotted names to values as text, so that any two
// objects can be compared key by key. For example, {"a":{"b":1}} becomes a.b = 1. Null values and
// empty objects produce no entries.
func flatten(raw json.RawMessage) (map[string]string, error) {
	out := map[string]string{}
	if len(bytes.TrimSpace(raw)) == 0 {
		return out, nil
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber() // preserves all digits of large integers
	var v any
	if err := decoder.Decode(&v); err != nil {
		return nil, err
	}
	flattenInto(out, "", v)
	return out, nil
}

func flattenInto(out map[string]string, name string, v any) {
	below := func(part string) string {
		if name == "" {
			return part
		}
		return name + "." + part
	}
	switch v := v.(type) {
	case nil:
	case map[string]any:
		for key, inner := range v {
			flattenInto(out, below(key), inner)
		}
	case []any:
		for i, inner := range v {
			flattenInto(out, below(strconv.Itoa(i)), inner)
		}
	default:
		out[name] = fmt.Sprint(v)
	}
}
