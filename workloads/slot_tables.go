package workloads

import (
	"errors"
	"fmt"
	"slices"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
)

// The slots of one family or of one node can take hundreds of lines, which would bury the fields
// that people edit. So a file may list them at its end, in slot_tables. That is only a layout: Parse
// moves each table into its family or into run.slots, and a Spec is the same either way.

const slotTablesField = "slot_tables"

// slotTable is the field slots of a family, or an entry of run.slots, written apart from it.
type slotTable struct {
	Family string `yaml:"family,omitempty"`
	Node   *int   `yaml:"node,omitempty"`
	Slots  string `yaml:"slots"`
}

// fileEnd is the part of a file that has no field in a Spec.
type fileEnd struct {
	SlotTables []slotTable `yaml:"slot_tables,omitempty"`
}

// Format returns a spec as a workload file that is easy to edit: the operations and settings
// come first, then the families, and the tables of slots last.
func Format(spec *Spec) ([]byte, error) {
	head := *spec
	head.Families = nil
	head.Run.Slots = nil
	families := slices.Clone(spec.Families)
	var end fileEnd
	for i := range families {
		if in := &families[i]; in.Slots != "" {
			end.SlotTables = append(end.SlotTables, slotTable{Family: in.Name, Slots: in.Slots})
			in.Slots = ""
		}
	}
	for node, slots := range spec.Run.Slots {
		end.SlotTables = append(end.SlotTables, slotTable{Node: &node, Slots: slots})
	}
	parts := []any{&head}
	if len(families) > 0 {
		parts = append(parts, map[string][]Family{"families": families})
	}
	if len(end.SlotTables) > 0 {
		parts = append(parts, end)
	}
	var file []byte
	for _, part := range parts {
		text, err := yaml.MarshalWithOptions(part, yaml.UseLiteralStyleIfMultiline(true))
		if err != nil {
			return nil, err
		}
		file = append(file, text...)
	}
	return file, nil
}

// cutSlotTables returns the tables of a file, and its other fields. It does not change the body.
func cutSlotTables(body ast.Node) (tables []slotTable, rest ast.Node, err error) {
	fields, isMapping := body.(*ast.MappingNode)
	if !isMapping {
		return nil, body, nil
	}
	at := slices.IndexFunc(fields.Values, func(field *ast.MappingValueNode) bool {
		return field.Key.GetToken().Value == slotTablesField
	})
	if at < 0 {
		return nil, body, nil
	}
	others := *fields
	others.Values = slices.Delete(slices.Clone(fields.Values), at, at+1)
	var end fileEnd
	err = decode(fields.Values[at], &end)
	return end.SlotTables, &others, err
}

// validateWithTables moves the tables to where they belong, and validates the spec. A fault in
// their slots names the table that they came from.
func (s *Spec) validateWithTables(tables []slotTable) *Faults {
	var misplaced []Fault
	movedFrom := map[string]string{}
	runHasSlots := len(s.Run.Slots) > 0
	nodes := 0
	for i, table := range tables {
		at := fmt.Sprintf("%s[%d]", slotTablesField, i)
		refuse := func(field, format string, args ...any) {
			misplaced = append(misplaced, Fault{Field: at + field, Problem: fmt.Sprintf(format, args...)})
		}
		switch family := s.familyNumber(table.Family); {
		case table.Node != nil && table.Family != "":
			refuse(".node", "stands beside family; give each a table of its own")
		case table.Node != nil && runHasSlots:
			refuse(".node", "run already has slots; give them only once")
		case table.Node != nil:
			if *table.Node != nodes {
				refuse(".node", "is %d; want %d, since the nodes count up from 0", *table.Node, nodes)
			}
			nodes++
			s.Run.Slots = append(s.Run.Slots, table.Slots)
			movedFrom["run.slots"] = slotTablesField
		case family == ownFamily:
			refuse(".family", "there is no family %q; name one of the families, or remove this table", table.Family)
		case s.Families[family].Slots != "":
			refuse(".family", "%q already has slots; give them only once", table.Family)
		case table.Slots == "":
			refuse(".slots", "is missing; list the keys of each slot, or remove this table")
		default:
			s.Families[family].Slots = table.Slots
			movedFrom[fmt.Sprintf("families[%d].slots", family)] = at + ".slots"
		}
	}
	if len(misplaced) > 0 {
		return &Faults{List: misplaced}
	}
	found, invalid := errors.AsType[*Faults](s.Validate())
	if !invalid {
		return nil
	}
	for i, fault := range found.List {
		if field, moved := movedFrom[fault.Field]; moved {
			found.List[i].Field = field
		}
	}
	return found
}
