package prefixtree

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/testkit"
)

func keyIn(db int, name string, bytes uint64) *keyset.Key {
	return &keyset.Key{Text: []byte(name), Count: 1, DB: db, HasDB: true, Bytes: bytes, HasBytes: true}
}

func TestASingleDatabaseIsNotCopied(t *testing.T) {
	c := New("")
	counter := c.NewCounter()
	counter.Add(&keyset.Key{Text: []byte("user:1"), Logged: true, Ops: 1, DB: 5, HasDB: true})
	counter.Add(keyIn(3, "user:1", 10))
	if got := c.Databases(); !slices.Equal(got, []int{3}) || c.databases.bytes > 0 {
		t.Errorf("the databases %v take %d bytes", got, c.databases.bytes)
	}
	counter.Add(&keyset.Key{Text: []byte("user:2"), Count: 1})
	counter.Add(keyIn(4, "user:3", 10))
	if got := c.Databases(); got != nil {
		t.Errorf("got the databases %v, although that of a key is unknown", got)
	}
}

func TestManyDatabasesShareOneLimit(t *testing.T) {
	testkit.Long(t)
	const count, users, carts = 300, 1200, 300
	c, random := New(""), rand.New(rand.NewPCG(1, 2))
	counter := c.NewCounter()
	name := func() string { // without digits, so that each key is a form
		letters := make([]byte, 8)
		for i := range letters {
			letters[i] = byte('g' + random.IntN(20))
		}
		return string(letters)
	}
	for db := range count {
		for range users {
			counter.Add(keyIn(db, "user:"+name(), uint64(100+db)))
		}
		for range carts {
			counter.Add(keyIn(db, "cart:"+name(), 50))
		}
	}
	bytes, estimates := 0, 0
	for _, db := range c.Databases() {
		tree := c.Database(db).Tree()
		bytes += tree.table.bytes()
		if tree.Keys != users+carts || tree.Bytes != uint64(users*(100+db)+carts*50) {
			t.Fatalf("database %d: %d keys with %d bytes", db, tree.Keys, tree.Bytes)
		}
		for _, row := range tree.Rows {
			want := map[string]float64{"user:": users, "cart:": carts}[row.Name[:min(len(row.Name), 5)]]
			margin := tree.Errors(&row.Totals).Keys
			if math.Abs(float64(row.Keys)-want) > margin {
				t.Fatalf("database %d: %s has %d ± %.0f keys, want %.0f", db, row.Name, row.Keys, margin, want)
			}
			if margin > 0 {
				estimates++
			}
		}
	}
	if bytes > maxDatabaseBytes || estimates == 0 {
		t.Errorf("the tables take %d bytes, and %d rows are estimates", bytes, estimates)
	}
}

func FuzzStoredDatabases(f *testing.F) {
	const rows = `"rows":[{"form":"a:*","amounts":[1,2,0,3,0,0,0,0,0]}]`
	f.Add(`{` + rows + `,"databases":[{"db":1}]}`)
	f.Add(`{` + rows + `,"databases":[{"db":1,` + rows + `},{"db":1},{"db":-1}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		var s Section
		c := New("")
		c.NewCounter().Add(keyIn(0, "user:1", 10))
		if json.Unmarshal([]byte(text), &s) != nil || c.AddSection(&s) != nil {
			return
		}
		for _, db := range c.Section().Databases {
			if db.DB < 0 {
				t.Errorf("accepted the database %d", db.DB)
			}
		}
	})
}
