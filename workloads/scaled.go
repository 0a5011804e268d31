package workloads

import (
	"math"
	"strconv"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// scaledFields holds the fields whose numbers may be written as 20k or 1.5M.
// The value is true if the field needs a whole number.
var scaledFields = map[string]bool{"$.keys": true, "$.run.rate": false, "$.run.requests": true}

// scaleNumbers replaces numbers such as 20k with plain ones. It leaves invalid
// numbers unchanged, so that the decoder reports them.
func scaleNumbers(body ast.Node) {
	for _, n := range ast.Filter(ast.MappingValueType, body) {
		field := n.(*ast.MappingValueNode)
		whole, scaled := scaledFields[field.Value.GetPath()]
		text, isText := field.Value.(*ast.StringNode)
		if !scaled || !isText {
			continue
		}
		value, err := ParseNumber(text.Value)
		if err != nil || math.IsInf(value, 0) || math.IsNaN(value) || whole && value != math.Trunc(value) {
			continue
		}
		written := token.New(strconv.FormatFloat(value, 'f', -1, 64), text.Token.Origin, text.Token.Position)
		var number ast.ScalarNode = ast.Float(written)
		if value == math.Trunc(value) && math.Abs(value) < 1<<53 {
			number = ast.Integer(written)
		}
		number.SetPath(text.GetPath())
		field.Value = number
	}
}
