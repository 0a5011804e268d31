package templates

import (
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/slot"
)

// Miners finds templates in parallel, with a miner for each reading goroutine
// and for each part.
type Miners struct {
	list      []*template.Miner
	Configure func(*template.Miner) // configures each new miner; may be nil
}

// VisitPart adds the templates of a part.
func (m *Miners) VisitPart(f *partfile.File) error {
	if f.Templates == nil {
		return report.NoNamesError(f)
	}
	miner, err := template.FromSection(f.Templates)
	if err == nil {
		m.list = append(m.list, miner)
	}
	return err
}

// CountByNode returns a value for Miners.Configure that counts the load of
// each template by node.
func CountByNode(owners *slot.Topology) func(*template.Miner) {
	return func(m *template.Miner) {
		m.Owners = len(owners.Nodes)
		if m.Owners <= maxTemplateNodes {
			m.Owner = func(crc uint16) int { return owners.Owner(slot.DefaultCount.FromCRC(crc)) }
		}
	}
}

// maxTemplateNodes is the largest number of nodes for which the load of each
// template is counted by node. That takes three numbers per template and node.
const maxTemplateNodes = 256

// Visit returns the visitor for one reading goroutine.
func (m *Miners) Visit() func(*keyset.Key) {
	miner := template.New()
	if m.Configure != nil {
		m.Configure(miner)
	}
	m.list = append(m.list, miner)
	return miner.Add
}

// Templates returns the templates that all miners have found, or nil if there
// are no miners.
func (m *Miners) Templates() []*template.Template {
	if len(m.list) == 0 {
		return nil
	}
	return m.Joined().Templates()
}

// Joined merges all miners into one, which is the only one left afterwards.
func (m *Miners) Joined() *template.Miner {
	for _, other := range m.list[1:] {
		m.list[0].Join(other)
	}
	m.list = m.list[:1]
	return m.list[0]
}
