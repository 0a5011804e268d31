package workloads

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

const fileWithoutSlots = `name: shop
keys: 12
operations: [{command: GET}]
families:
  - {name: cart, key: "cart:%[member]d-%[slot]s"}
  - {name: user, key: "user:%d"}
`

func TestSlotTablesAreOnlyALayout(t *testing.T) {
	inline, err := Parse("inline", []byte(strings.Replace(fileWithoutSlots, "name: cart,", `name: cart, slots: "1 2\n@900 3",`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	text, err := Format(inline)
	if err != nil {
		t.Fatal(err)
	}
	const want = `name: shop
keys: 12
operations:
- command: GET
families:
- name: cart
  key: cart:%[member]d-%[slot]s
- name: user
  key: user:%d
slot_tables:
- family: cart
  slots: |-
    1 2
    @900 3
`
	if string(text) != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
	if apart, err := Parse("apart", text); err != nil || !reflect.DeepEqual(apart, inline) {
		t.Errorf("got %+v, %v; want %+v", apart, err, inline)
	}
}

func TestFaultsOfSlotTablesNameTheirLine(t *testing.T) {
	for end, want := range map[string]string{
		"slot_tables:\n- {family: card, slots: 1}":                             `f:8:12: slot_tables[0].family: there is no family "card"`,
		"slot_tables:\n- {family: cart, slots: 1}\n- {family: cart, slots: 2}": `f:9:12: slot_tables[1].family: "cart" already has slots`,
		"slot_tables:\n- {family: cart}":                                       "f:8:4: slot_tables[0].slots: is missing",
		"slot_tables:\n- {family: cart, slots: x}":                             "f:8:25: slot_tables[0].slots: ",
		"slot_tables:\n- {famly: cart, slots: 1}":                              `did you mean "family"?`,
		"slot_tables: {cart: 1}":                                               "slot_tables: is a mapping, want a sequence",
		"slot_table: []":                                                       `did you mean "slot_tables"?`,
	} {
		if _, err := Parse("f", []byte(fileWithoutSlots+end)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot  %v\nwant %s", end, err, want)
		}
	}
}

const fileWithOneFamily = "name: shop\nkeys: 12\noperations: [{command: GET}]\nfamilies: [{name: cart, key: 'cart:%d'}]\n"

func TestTheSlotsOfNodesStandLast(t *testing.T) {
	inline, err := Parse("inline", []byte(fileWithOneFamily+"run: {nodes: 2, slots: ['7', 0-6 8-16383]}\n"))
	if err != nil {
		t.Fatal(err)
	}
	text, err := Format(inline)
	if err != nil {
		t.Fatal(err)
	}
	const end = "slot_tables:\n- node: 0\n  slots: \"7\"\n- node: 1\n  slots: 0-6 8-16383\n"
	if !strings.HasSuffix(string(text), end) || strings.Count(string(text), "16383") != 1 {
		t.Errorf("got\n%s\nwant the slots only at the end", text)
	}
	if apart, err := Parse("apart", text); err != nil || !reflect.DeepEqual(apart, inline) {
		t.Errorf("got %+v, %v; want %+v", apart, err, inline)
	}
	if stored, err := json.Marshal(inline); err != nil || strings.Contains(string(stored), "16383") {
		t.Errorf("records and agents get the slots: %s, %v", stored, err)
	}
}

func TestFaultsInTheSlotsOfNodes(t *testing.T) {
	for end, want := range map[string]string{
		"run: {slots: [0-99]}": "run.slots: is no list of the slots of each node: it leaves 16284 of 16384 slots",
		"slot_tables:\n- {node: 0, slots: 0-16383}\n- {node: 1, slots: 5}":   "slot_tables: is no list of the slots of each node: node 1: slot 5",
		"slot_tables:\n- {node: 1, slots: 0-16383}":                          "slot_tables[0].node: is 1; want 0",
		"slot_tables:\n- {node: 0, family: cart, slots: 1}":                  "slot_tables[0].node: stands beside family",
		"run: {slots: [0-16383]}\nslot_tables:\n- {node: 0, slots: 0-16383}": "run already has slots",
	} {
		if _, err := Parse("f", []byte(fileWithOneFamily+end)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot  %v\nwant %s", end, err, want)
		}
	}
}
