package report

import (
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

// Header holds what every report has. Reports embed it.
type Header struct {
	Source  Source      `json:"source"`
	Notices notice.List `json:"notices"`
	// Inventory says in words which files of a backup were read, and which were left out, and which servers
	// were read for the URL of a replica.
	Inventory []string `json:"inventory,omitempty"`

	// When and by which version the report was made. JSON and CSV have neither, so that
	// the same files give the same bytes.
	Made    time.Time `json:"-"`
	Release string    `json:"-"`
}

// Head implements Report.
func (h *Header) Head() *Header { return h }

// Source says what was read.
type Source struct {
	Target  string    `json:"target"`            // files and URLs, without passwords
	Product string    `json:"product,omitempty"` // of the server
	Version string    `json:"version,omitempty"`
	Time    time.Time `json:"time,omitzero"`    // when the data was taken, if the inputs say so
	Filter  string    `json:"filter,omitempty"` // the flags that selected the keys
}

// SourceOf describes some inputs. If they differ, it has the time of the latest, and
// the version of the last.
func SourceOf(inputs []keyset.Note) (s Source) {
	var names []string
	for _, in := range inputs {
		names = append(names, in.Name)
		if name, version := in.Server(); version != "" {
			s.Product = name
			s.Version = version
		}
		if in.Period.Known() && in.Period.Middle().After(s.Time) {
			s.Time = in.Period.Middle().UTC()
		}
	}
	names = slices.Compact(names)
	if i := slices.Index(names, "-"); i >= 0 {
		names[i] = "standard input"
	}
	if more := len(names) - keyset.MaxInputsListed; more > 0 {
		names = append(names[:keyset.MaxInputsListed], human.Counted(more, "more input"))
	}
	s.Target = strings.Join(names, ", ")
	return s
}

// OtherModel says that a report's model is not that of the product whose keys were read.
var OtherModel = notice.Define("model_of_other_product", notice.Warning)

// Unmodelled returns the title of a product among the inputs that the models of memory
// and eviction do not describe, or "".
func Unmodelled(inputs []keyset.Note) string {
	for i := range inputs {
		if name, _ := inputs[i].Server(); product.Named(name).Unmodelled {
			return product.Named(name).String()
		}
	}
	return ""
}

// addTo gives a document the notices and the origin. The rows of its summary get the source
// and the codes of the notices, and those of all tables the filter.
func (h *Header) addTo(doc *human.Document) {
	doc.Notices = notice.Merge(h.Notices, doc.Notices)
	if len(doc.Sections) > 0 {
		// A short screen leaves out notes, but these are a part of the answer.
		assumed := doc.Notices.Of(AssumedTopology, SlotsGuessed)
		doc.Sections[0].Lead = slices.Concat(doc.Sections[0].Lead, human.Say(h.Inventory...), human.Say(assumed.Texts()...))
		doc.Notices = doc.Notices.Where(func(n notice.Notice) bool { return n.Code != AssumedTopology.Code && n.Code != SlotsGuessed.Code })
	}
	doc.Origin = human.Origin{Subject: h.Source.Target, Time: h.Made, Version: h.Release}
	if h.Source.Version != "" {
		doc.Origin.Subject += " (" + h.Source.Product + " " + h.Source.Version + ")"
	}
	source := Data("time", h.Source.Time).With("target", h.Source.Target).With("product", h.Source.Product).With("version", h.Source.Version)
	filter := h.Source.Filter
	if filter != "" && len(doc.Sections) > 0 {
		doc.Sections[0].Lead = slices.Concat(doc.Sections[0].Lead, human.Say("Filter: "+filter))
	}
	for _, t := range doc.NamedTables() {
		t.Data = lists.Map(t.Data, func(row []human.Field) []human.Field {
			if t.Name == human.Summary {
				row = slices.Concat(source.Fields, row)
				if codes := output.NoticeCodes(doc.Notices); human.FieldNamed(row, codes.Name) == nil {
					row = append(row, codes)
				}
			}
			return slices.Concat(row, Data("filter", filter).Fields)
		})
	}
}

// Doubts returns the warnings that inputs overlap or are incomplete. What is made from such inputs, be it a
// plan, a workload or a growth, passes them on.
func Doubts(all notice.List) []string {
	doubts := all.Of(keyset.Overlap, keyset.MissingKeys, keyset.MissingRequests, keyset.DifferentTimes)
	return lists.Map(doubts.Serious().Texts(), human.Clean)
}
