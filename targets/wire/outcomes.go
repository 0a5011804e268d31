package wire

import "slotbench/internal/load/request"

// classify notes the outcome that the workload gives to a reply. The request must have a form.
func (f *flight) classify(raw []byte) {
	if f.Form.Classify != nil {
		f.Named = f.Form.Classify(raw)
	}
}

// classifyAll is classify for requests of a bundle. The replies follow each other, and all have the given size.
func (b *bundle) classifyAll(items []request.Item, replies []byte, size int) {
	for i := range items {
		if form := b.formOf(&items[i]); form != nil && form.Classify != nil {
			items[i].Named = form.Classify(replies[i*size:][:size])
		}
	}
}
