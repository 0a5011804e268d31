package partupgrade

// These are the fields of version 1 that have sizes, as partfile/FIELDS.md describes them.

import (
	"encoding/json/jsontext"

	"slotbench/internal/keys/partfile"
)

// others holds the fields of an object that stay as they are.
type others = map[string]jsontext.Value

type file struct {
	sums      sums
	templates templates
	top       top
}

type sums struct {
	Read        partfile.List[input]   `json:"read"`
	Keys        partfile.Numbers       `json:"keys"`
	Bytes       partfile.Numbers       `json:"bytes"`
	HasBytes    bool                   `json:"bytes_told,omitzero"`
	ByteSquares partfile.Numbers       `json:"byte_squares"`
	SlotsOnly   bool                   `json:"slots_only,omitzero"`
	Measured    uint64                 `json:"measured_keys,omitzero"`
	Types       partfile.List[total]   `json:"types,omitzero"`
	TTLs        partfile.List[total]   `json:"ttls,omitzero"` // the first never expire
	Idle        *total                 `json:"idle,omitzero"`
	Timed       *total                 `json:"use_known,omitzero"`
	Variance    float64                `json:"bytes_variance,omitzero"`
	TagsBy      string                 `json:"tags_ranked_by"`
	Tags        tags                   `json:"tags"`
	ByBytes     partfile.List[heavy]   `json:"heaviest_by_bytes,omitzero"`
	ByOps       partfile.List[heavy]   `json:"heaviest_by_ops,omitzero"`
	Threads     partfile.List[threads] `json:"threads,omitzero"`
	Streams     partfile.List[stream]  `json:"streams,omitzero"`

	// Version 1 lacks these.
	RoomBytes         uint64 `json:"stream_room_bytes,omitzero"`
	UnaskedBytes      uint64 `json:"streams_unasked_bytes,omitzero"`
	RoughBytes        uint64 `json:"rough_bytes,omitzero"`
	LargestRoughBytes uint64 `json:"largest_rough_bytes,omitzero"`
	TableBytes        uint64 `json:"table_bytes,omitzero"`
	Uncorrected       bool   `json:"collections_uncorrected,omitzero"`

	Others others `json:",embed"`
}

type stream struct {
	Bytes   uint64 `json:"bytes"`
	Pending uint64 `json:"pending"`
	Others  others `json:",embed"`
}

type input struct {
	Format       string `json:"format"`
	Product      string `json:"product,omitzero"`
	Server       string `json:"server,omitzero"`
	Version      int    `json:"rdb_version,omitzero"`
	OtherProduct string `json:"other_product,omitzero"`
	Scanned      struct {
		Product string `json:"product"`
		Version string `json:"version"`
		Cluster bool   `json:"cluster"`
	} `json:"scanned_server,omitzero"`
	Databases partfile.List[database] `json:"databases,omitzero"`
	Servers   partfile.List[server]   `json:"servers,omitzero"`
	Others    others                  `json:",embed"`
}

type database struct {
	DB         int    `json:"db"`
	Keys       uint64 `json:"keys"`
	Bytes      uint64 `json:"bytes,omitzero"`
	TableBytes uint64 `json:"table_bytes,omitzero"` // version 1 lacks it
}

type server struct {
	Compared      bool   `json:"compared,omitzero"`
	Keys          uint64 `json:"keys_bytes,omitzero"`
	Entries       uint64 `json:"entries_bytes,omitzero"` // version 1 lacks it
	Tables        uint64 `json:"tables_bytes,omitzero"`
	Unexplained   int64  `json:"unexplained_bytes,omitzero"`
	Miscounts     bool   `json:"memory_usage_miscounts,omitzero"`
	Base          uint64 `json:"base_bytes,omitzero"`
	Clients       uint64 `json:"clients_bytes,omitzero"`
	Scripts       uint64 `json:"scripts_bytes,omitzero"`
	Lua           uint64 `json:"lua_beyond_used_bytes,omitzero"`
	Fragmentation uint64 `json:"fragmentation_bytes,omitzero"`
	Others        others `json:",embed"`
}

type total struct {
	Type     string `json:"type,omitzero"`
	Encoding string `json:"encoding,omitzero"`
	Keys     uint64 `json:"keys"`
	Bytes    uint64 `json:"bytes"`
	Elements uint64 `json:"elements,omitzero"`
}

type tags struct {
	Sums   [3]partfile.Numbers `json:"sums"` // keys, bytes and operations, but the ranking measure has changed places with the keys
	Others others              `json:",embed"`
}

// heavy is a single key, in the sums or in the section top. Only the latter tells more than its size.
type heavy struct {
	Key        *partfile.Text `json:"key,omitzero"`
	Bytes      *uint64        `json:"bytes,omitzero"`
	TableBytes uint64         `json:"table_bytes,omitzero"` // version 1 lacks it
	Type       string         `json:"type,omitzero"`
	Encoding   string         `json:"encoding,omitzero"`
	Elements   uint64         `json:"elements,omitzero"`
	TTLMillis  *int64         `json:"ttl_ms,omitzero"`
	Others     others         `json:",embed"`
}

type threads struct {
	Loads  partfile.List[[3]uint64] `json:"loads"`
	ByTag  partfile.List[[3]uint64] `json:"loads_by_tag,omitzero"`
	Others others                   `json:",embed"`
}

type top struct {
	By     map[string]partfile.List[heavy] `json:"by"`
	ByType map[string]partfile.List[heavy] `json:"by_type,omitzero"`
	Others others                          `json:",embed"`
}

type templates struct {
	Places partfile.List[place] `json:"places"`
	Other  *leaf                `json:"other,omitzero"`
	Kinds  *patterns            `json:"kinds,omitzero"`
	Others others               `json:",embed"`
}

type place struct {
	Leaf   *leaf  `json:"leaf,omitzero"`
	Others others `json:",embed"`
}

type leaf struct {
	Keys       uint64                    `json:"keys"`
	Bytes      uint64                    `json:"bytes"`
	ModelBytes uint64                    `json:"model_bytes"` // version 1 lacks it
	HasBytes   bool                      `json:"bytes_told,omitzero"`
	TTLs       partfile.Numbers          `json:"ttls,omitzero"`
	TTLBytes   partfile.Numbers          `json:"ttl_bytes,omitzero"`
	Example    partfile.Text             `json:"example,omitzero"`
	ShownBy    [2]uint64                 `json:"example_bytes_crc"`
	Classes    partfile.List[valueClass] `json:"value_classes,omitzero"`
	Others     others                    `json:",embed"`
}

type valueClass struct {
	Type     string    `json:"type"`
	Encoding string    `json:"encoding"`
	Numbers  [9]uint64 `json:"numbers"`
	Others   others    `json:",embed"`
}

// The places in valueClass.Numbers, and the flag for shared integers.
const (
	classFlags     = 0
	classKeys      = 4
	classExpiring  = 5
	classBytes     = 6
	classElements  = 7
	classNameBytes = 8
	sharedFlag     = 1
)

// patterns holds the key patterns of all keys, or those of one database.
type patterns struct {
	DB        *int                    `json:"db,omitzero"`
	Rows      partfile.List[pattern]  `json:"rows,omitzero"`
	Databases partfile.List[patterns] `json:"databases,omitzero"`
	Others    others                  `json:",embed"`
}

type pattern struct {
	Form    partfile.Text    `json:"form"`
	Type    string           `json:"type,omitzero"`
	Life    int              `json:"life,omitzero"`
	Amounts partfile.Numbers `json:"amounts"` // keys, bytes, and further sums
	Largest uint64           `json:"largest,omitzero"`
	Squares float64          `json:"squares,omitzero"`
	Others  others           `json:",embed"`
}

// expiringLife is pattern.Life for keys that expire.
const expiringLife = 1

func (t *templates) leaves() (all []*leaf) {
	for _, p := range t.Places {
		if p.Leaf != nil {
			all = append(all, p.Leaf)
		}
	}
	if t.Other != nil {
		all = append(all, t.Other)
	}
	return all
}
