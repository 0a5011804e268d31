package workloads

import "github.com/goccy/go-yaml/ast"

// checkBlankConditions refuses a step whose when is null or empty. The decoder would read that as
// no condition, and the step would always be sent.
func checkBlankConditions(body ast.Node) *Fault {
	for _, group := range ast.Filter(ast.MappingType, body) {
		for _, step := range iterationStepsIn(group) {
			when := fieldIn(step, "when")
			if when != nil && (when.Value.Type() == ast.NullType || when.Value.GetToken().Value == "") {
				return new(faultAt(body, when.Key.GetToken(), "is null or empty; want the name of an outcome. "+
					"For a null reply, give an earlier step outcomes: {miss: null}, and write when: miss. To send the step always, leave when out"))
			}
		}
	}
	return nil
}
